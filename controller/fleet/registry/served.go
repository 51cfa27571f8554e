package registry

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// ServedAuthorities returns, for each node of a cluster, the authorities of the certificates that handshakes have proven.
func (f *Fleet) ServedAuthorities(ctx context.Context, cluster string) (map[string][]string, error) {
	byNode := map[string][]string{}
	_, err := state.Select(ctx, f.read, func(r state.Scanner) (node string, err error) {
		var authority string
		err = r.Scan(&node, &authority)
		byNode[node] = append(byNode[node], authority)
		return node, err
	}, `SELECT n.name, i.authority FROM nodes n JOIN stores s ON s.node = n.name JOIN certificates c ON c.sha256 = s.proven_sha256
		JOIN issuers i ON i.name = c.issuer WHERE n.cluster = ?`, cluster)
	return byNode, err
}

// ClusterExpiry is something that a cluster or its clients depend on, beside the certificates of its nodes.
type ClusterExpiry struct {
	Kind     string    `json:"kind" enum:"root,intermediate,issuing,peer,bundle,gateway,certificate" doc:"certificate: of an application of the tenant, which the CQL ports accept"`
	Name     string    `json:"name" example:"tenants/default/bundles/orders"`
	Subject  string    `json:"subject,omitempty" doc:"of a certificate, or the host of a gateway"`
	NotAfter time.Time `json:"notAfter"`
	PEM      string    `json:"pem,omitempty" doc:"the certificate of a peer CA, which is the anchor of the internode ports"`
}
