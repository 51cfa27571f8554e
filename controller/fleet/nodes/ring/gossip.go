package ring

import (
	"context"
	"net/netip"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// CountGossip returns the number of a cluster's active nodes and, for each address, how many of them see a member there. It
// ignores the node besides. If hostID is not empty, the member must also have that host ID, unless the address is a
// loopback address.
func CountGossip(ctx context.Context, q state.Querier, cluster, besides, hostID string,
	addresses []string) (enrolled int, seenBy map[string]int, err error) {
	if err := q.QueryRowContext(ctx,
		`SELECT count(*) FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation WHERE n.cluster = ? AND n.name <> ? AND g.state = 'active'`,
		cluster, besides).Scan(&enrolled); err != nil {
		return 0, nil, err
	}
	views, err := Views(ctx, q, cluster)
	if err != nil {
		return 0, nil, err
	}
	seenBy = map[string]int{}
	for _, s := range addresses {
		a, err := netip.ParseAddr(s)
		if err != nil {
			continue
		}
		see, _ := Witnesses(views, besides, func(m Peer) bool {
			return m.Address == a.Unmap() && (hostID == "" || m.HostID == hostID || a.IsLoopback())
		})
		seenBy[s] = len(see)
	}
	return enrolled, seenBy, nil
}
