package gateway

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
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

// Name returns the full name of a gateway. cluster is a full name.
func Name(cluster, id string) string { return cluster + "/gateways/" + id }

// ShortName returns CLUSTER/GATEWAY, as commands take it.
func ShortName(name string) string {
	return resource.Segment(name, "clusters") + "/" + resource.Last(name)
}

// Get returns a gateway by its full name, or NotFound.
func Get(ctx context.Context, q state.Querier, name string) (Gateway, error) {
	found, err := read(ctx, q, `name = ?`, name)
	if err != nil {
		return Gateway{}, err
	}
	if len(found) == 0 {
		return Gateway{}, noGateway(name)
	}
	return found[0], nil
}

// OfCluster returns a cluster's gateways, sorted by name.
func OfCluster(ctx context.Context, q state.Querier, cluster string) ([]Gateway, error) {
	return read(ctx, q, `cluster = ?`, cluster)
}

// All returns the gateways of all tenants, sorted by name.
func All(ctx context.Context, q state.Querier) ([]Gateway, error) { return read(ctx, q, `true`) }

func read(ctx context.Context, q state.Querier, where string, args ...any) ([]Gateway, error) {
	if inForce, err := state.InForce(ctx, q, schemaGateways); err != nil || !inForce {
		return nil, err
	}
	return state.Collect(ctx, q, func(r state.Scanner) (g Gateway, err error) {
		var created int64
		err = r.Scan(&g.Name, &g.Cluster, &g.Host, &g.MetadataPort, &g.CQLPort, &g.Datacenter, &created)
		g.CreateTime = state.Time(created)
		return g, err
	}, `SELECT name, cluster, host, metadata_port, cql_port, datacenter, create_ms FROM gateways WHERE `+where+` ORDER BY name`, args...)
}

// Anchors returns the roots, in DER, that the certificates of a cluster's nodes and gateways lead to. During a rotation
// they include the old and the new one.
func Anchors(ctx context.Context, q state.Querier, cluster string) ([][]byte, error) {
	return state.Collect(ctx, q, state.Bytes,
		`SELECT a.der FROM clusters c JOIN trust_anchors a USING (trust_domain) WHERE c.name = ? ORDER BY a.sha256`, cluster)
}

func noGateway(name string) error {
	return fault.New(fault.NotFound, "no-gateway", "there is no gateway %.200q", ShortName(name)).
		Do("`csm gateway list` shows them, and `csm gateway create` adds one")
}
