package lookup

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// A Theft is the newest revocation for key compromise among the certificates of one incarnation of a node.
type Theft struct {
	Node        string
	Incarnation uint64
	Time        time.Time
}

// Thefts returns the thefts of unexpired certificates below a name, such as that of a cluster.
func Thefts(ctx context.Context, q state.Querier, below string, now time.Time) ([]Theft, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (t Theft, err error) {
		var revoked int64
		err = r.Scan(&t.Node, &t.Incarnation, &revoked)
		t.Time = state.Time(revoked)
		return t, err
	}, `SELECT node, incarnation, max(revoke_time) FROM certificates WHERE `+state.Below("node")+` AND node <> ''
		AND state = 'revoked' AND state <> 'active' AND reason = ?2 AND not_after > ?3 GROUP BY node, incarnation ORDER BY node, incarnation`,
		below, uint32(ledger.KeyCompromise), now.UnixMilli())
}

// A NodeLeaf is a certificate that was issued to a node.
type NodeLeaf struct {
	SHA256           []byte
	Issuer           string
	Incarnation      uint64
	Issued, NotAfter time.Time
}

// LeavesOfNode returns the unexpired certificates of a node, revoked or not, the oldest first.
func LeavesOfNode(ctx context.Context, q state.Querier, node string, now time.Time) ([]NodeLeaf, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (l NodeLeaf, err error) {
		var issued, notAfter int64
		err = r.Scan(&l.SHA256, &l.Issuer, &l.Incarnation, &issued, &notAfter)
		l.Issued, l.NotAfter = state.Time(issued), state.Time(notAfter)
		return l, err
	}, `SELECT sha256, issuer, incarnation, create_time, not_after FROM certificates
		WHERE node = ? AND node <> '' AND +not_after > ? ORDER BY seq`, node, now.UnixMilli())
}
