package fleet

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/record"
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
	Kind     string    `json:"kind" enum:"root,intermediate,issuing,peer,bundle"`
	Name     string    `json:"name" example:"tenants/default/bundles/orders"`
	NotAfter time.Time `json:"notAfter"`
}

// selectExpiries follows the chains of the nodes' certificates, and adds the trusted roots and the bundles that still work.
const selectExpiries = `WITH RECURSIVE used(name) AS (
	SELECT c.issuer FROM nodes n JOIN agents a ON a.uid = n.uid AND a.incarnation = n.incarnation AND a.state <> ?2
		JOIN stores s ON s.node = n.name JOIN certificates c ON c.sha256 = s.leaf_sha256 WHERE n.cluster = ?1
	UNION SELECT i.name FROM issuers i JOIN trust_anchors t ON t.sha256 = i.sha256 JOIN clusters c USING (trust_domain) WHERE c.name = ?1
	UNION SELECT i.parent FROM issuers i JOIN used USING (name))
SELECT kind, name, not_after FROM issuers JOIN used USING (name)
UNION ALL SELECT 'bundle', b.name, max(v.not_after_ms) FROM bundles b JOIN bundle_versions v ON v.bundle = b.name
	WHERE b.cluster = ?1 AND v.state = 'active' GROUP BY b.name
ORDER BY 3, 2`

// Expiries returns the CAs and bundles of a cluster, the first to expire first.
func (f *Fleet) Expiries(ctx context.Context, cluster string) ([]ClusterExpiry, error) {
	all, err := state.Select(ctx, f.read, func(r state.Scanner) (e ClusterExpiry, err error) {
		var notAfter int64
		err = r.Scan(&e.Kind, &e.Name, &notAfter)
		e.NotAfter = state.Time(notAfter)
		return e, err
	}, selectExpiries, cluster, record.Revoked)
	if err != nil {
		return nil, fmt.Errorf("read what expires in %s: %w", cluster, err)
	}
	return all, nil
}
