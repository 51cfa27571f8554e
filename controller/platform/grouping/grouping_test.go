package grouping

import (
	"context"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// leader refuses what was authorised before an index, and fails all other commands with the reason "applied".
type leader struct{ accessChanged uint64 }

func (l leader) Propose(_ context.Context, p state.Proposal) (state.Result, error) {
	if p.AuthorizedAt != 0 && p.AuthorizedAt < l.accessChanged {
		return state.Result{}, fault.New(fault.Unavailable, state.AccessOutdated, "outdated")
	}

	reply := &clusterv1.GroupOutcomes{}
	for range p.Command.(*clusterv1.RunGroup).Envelopes {
		reply.Outcomes = append(reply.Outcomes, &clusterv1.Outcome{Fault: &clusterv1.Fault{Reason: "applied"}})
	}
	return state.Result{Reply: reply}, nil
}

func TestAGroupIsAsOutdatedAsItsOldestPartAndFailsNoConfirmedOne(t *testing.T) {
	for _, c := range []struct {
		accessChanged uint64
		want          []string
	}{
		{5, []string{"applied", "applied", "applied", "applied"}},
		{6, []string{"applied", state.AccessOutdated, state.AccessOutdated, "applied"}},
	} {
		var writes []*write
		for _, index := range []uint64{0, 9, 5, 0} {
			writes = append(writes, &write{authorizedAt: index, done: make(chan struct{})})
		}

		New(leader{c.accessChanged}, nil).send(writes)
		for i, w := range writes {
			if got := fault.From(w.err).Reason; got != c.want[i] {
				t.Errorf("access changed at %d, write %d: got %s, want %s", c.accessChanged, i, got, c.want[i])
			}
		}
	}
}
