package state_test

import (
	"testing"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/types/known/wrapperspb"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// putIf returns an entry that adds a box unless the box watched has changed after a revision.
func (m *machine) putIf(box, watched string, revision uint64) *raft.Log {
	p := proposal(wrapperspb.String(box), box)
	p.Precondition = &clusterv1.Precondition{Resource: "tenants/default/boxes/" + watched, Revision: revision}
	return m.entry(p)
}

func TestAPreconditionHoldsWhereverABatchEnds(t *testing.T) {
	for _, size := range []int{1, 2, 6} {
		m := open(t, t.TempDir())
		for _, n := range m.pending() {
			m.change(uint32(n), 0, nil)
		}
		read := m.Applied()
		entries := []*raft.Log{m.putIf("ab", "a", read), m.putIf("a", "a", read), m.putIf("late", "a", read),
			m.putIf("current", "a", read+2), m.putIf("unrelated", "b", read), m.putIf("a", "a", read)}
		refused := []bool{false, false, true, false, false, false} // the last is a repeat
		for from := 0; from < len(entries); from += size {
			for i, answer := range m.ApplyBatch(entries[from : from+size]) {
				if _, err := decide(answer); (err != nil) != refused[from+i] || err != nil && !fault.HasReason(err, "etag") {
					t.Errorf("batches of %d, entry %d: %v", size, from+i, err)
				}
			}
		}
		if n := m.count("SELECT count(*) FROM boxes"); n != 4 {
			t.Errorf("batches of %d: %d boxes", size, n)
		}
	}
}
