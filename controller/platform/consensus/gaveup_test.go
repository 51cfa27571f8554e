package consensus

import (
	"testing"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAnUnknownOutcomeHasAWholeRemedy(t *testing.T) {
	last := missed(notApplied, "overloaded", "the leader's queue is full")
	err := new(Node).gaveUp(t.Context(), last, true, &clusterv1.Envelope{Id: "a"})

	const want = "wait a few seconds; then ask again with the same id: it runs at most once"
	if got := fault.From(err).Remedy; got != want {
		t.Errorf("remedy: got %q, want %q", got, want)
	}
}
