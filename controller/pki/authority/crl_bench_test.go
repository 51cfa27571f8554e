package authority_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// manyRevocations is a module that fills the table of revocations in one command: a hundred thousand real ones take
// half a minute. It borrows a command that nothing else in these tests handles.
func manyRevocations() state.Module {
	return state.Module{Name: "many", Commands: func(r *state.Registry) {
		state.Handle(r, func(a *state.Apply, c *clusterv1.RecordHSMUses) (*clusterv1.Empty, error) {
			_, err := a.Exec(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?)
				INSERT INTO revocations (issuer, serial, serial_low, revoke_time, reason, not_after, revision)
				SELECT ?, unhex(printf('%.24x%.16x', 1234567890123 * i, i)), i, ?, i % 6, ?, ? FROM n`,
				c.Uses[0].TookUs, c.Uses[0].Token, a.Now.UnixMilli(), a.Now.AddDate(1, 0, 0).UnixMilli(), int64(a.Index))
			return &clusterv1.Empty{}, err
		})
	}}
}

func revokeMany(t testing.TB, w *world, issuer string, n int64) {
	t.Helper()
	_, err := w.log.Propose(ctx,
		state.Proposal{Actor: "t", Command: &clusterv1.RecordHSMUses{Uses: []*clusterv1.HSMUse{{Token: issuer, TookUs: n}}}})
	must(t, err)
}

// BenchmarkAListOfAHundredThousandRevocations reads, encodes and signs it again each time.
func BenchmarkAListOfAHundredThousandRevocations(b *testing.B) {
	w := newWorld(b, manyRevocations())
	root := w.root(b)
	revokeMany(b, w, root.Issuers[0].Name, 100_000)
	for b.Loop() {
		w.log.Clock.Advance(4 * 24 * 3600e9)
		l, err := w.CRL(ctx, root.Issuers[0].PublicID, 0)
		must(b, err)
		b.ReportMetric(float64(len(l.DER)), "bytes")
	}
}
