package gateway

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Gateway is the address under which clients reach a ring. Any number of processes can serve it.
type Gateway struct {
	// Name and Cluster are full names.
	Name, Cluster string
	// Host is a DNS name. Drivers check it in the certificates of the metadata service and of every node.
	Host                  string
	MetadataPort, CQLPort int
	// Datacenter is local to the gateway's clients. It is empty if the cluster had no node when the gateway was created.
	Datacenter string
	CreateTime time.Time
}

// ShortName returns CLUSTER/GATEWAY, as commands take it.
func ShortName(name string) string {
	return resource.Segment(name, "clusters") + "/" + resource.Last(name)
}

// OfCluster returns a cluster's gateways, sorted by name.
func OfCluster(ctx context.Context, q state.Querier, cluster string) ([]Gateway, error) {
	return Kind.Where(ctx, q, `cluster = ?`, cluster)
}

// Anchors returns the roots, in DER, that the certificates of a cluster's nodes and gateways lead to. During a rotation
// they include the old and the new one.
func Anchors(ctx context.Context, q state.Querier, cluster string) ([][]byte, error) {
	return state.Collect(ctx, q, state.Bytes,
		`SELECT a.der FROM clusters c JOIN trust_anchors a USING (trust_domain) WHERE c.name = ? ORDER BY a.sha256`, cluster)
}

// ClientAnchors returns what a client of the cluster must trust: Anchors, and the roots of other CAs that sign for its CQL ports.
func ClientAnchors(ctx context.Context, q state.Querier, cluster string) ([][]byte, error) {
	own, err := Anchors(ctx, q, cluster)
	if err != nil {
		return nil, err
	}
	others, err := orders.Roots(ctx, q, cluster)
	return append(own, others...), err
}

// Issuers returns the unexpired and unrevoked CAs of the cluster's tenant below its anchors, in DER.
func Issuers(ctx context.Context, q state.Querier, cluster string, now time.Time) (out [][]byte, _ error) {
	all, err := authority.ReadIssuers(ctx, q, state.Below("name")+` AND authority IN (SELECT r.authority FROM clusters k
		JOIN trust_anchors a USING (trust_domain) JOIN issuers r ON r.sha256 = a.sha256 WHERE k.name = ?2)`,
		resource.Parent(cluster), cluster)
	for _, i := range all {
		if !i.IsAnchor() && i.State != authority.Revoked && i.Certificate != nil && now.Before(i.Certificate.NotAfter) {
			out = append(out, i.Certificate.Raw)
		}
	}
	return out, err
}
