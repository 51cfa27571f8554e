package securing_test

import (
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// restartingRing is large enough to have witnesses. Its first node has restarted.
func restartingRing(t *testing.T, prepare func(*ring)) *ring {
	r := newRing(t, 14, plaintext)
	r.spec.Goal = securing.Restart
	prepare(r)

	r.start()
	r.untilRestarts(1)
	return r
}

func (r *ring) untilRestarts(count int) {
	r.t.Helper()
	for range 60 {
		if len(r.restarts) >= count {
			return
		}
		r.turn()
	}
	r.t.Fatalf("got the restarts %v, want %d: %+v", r.restarts, count, r.status().Awaits)
}

// askedSince returns the nodes that have answered a later request than look.
func (r *ring) askedSince(seq uint64) (names []string) {
	for _, n := range r.nodes {
		if n.look > seq {
			names = append(names, n.name)
		}
	}
	return names
}

func (r *ring) newestSeq() (seq uint64) {
	for _, n := range r.nodes {
		seq = max(seq, n.look)
	}
	return seq
}

func TestARestartAsksAFewWitnessesAndTheAgentsThatCannotWatch(t *testing.T) {
	t.Parallel()
	r := restartingRing(t, func(r *ring) { r.nodes[8].cannotWatch = true })
	seq := r.newestSeq()

	r.untilRestarts(2)
	asked := r.askedSince(seq)
	for _, want := range append([]string{"n9"}, r.restarts...) {
		if !slices.Contains(asked, want) {
			t.Errorf("got the witnesses %v, want %s among them", asked, want)
		}
	}
	if got, limit := len(asked), 7; got > limit {
		t.Errorf("got %d witnesses, want at most %d", got, limit)
	}
}

func TestARepairThatAnUnaskedNodeReportsHoldsTheNextRestart(t *testing.T) {
	t.Parallel()
	r := restartingRing(t, func(*ring) {})
	first := r.restarts[0]

	busy := r.nodes[8]
	busy.works = []*agentv1.Work{{Kind: "repair"}}
	busy.Instance.Health.Works = busy.works
	r.stuckAt("repair", first)

	busy.works = nil // its agent says so when it is asked again
	r.untilRestarts(1)
}

func TestARestartNeedsAnAnswerOfEachWitness(t *testing.T) {
	t.Parallel()
	r := restartingRing(t, func(r *ring) { r.nodes[8].cannotWatch = true })

	r.nodes[8].isSilent = true
	r.stuckOn(cause.Cause{Code: cause.Checking}, r.restarts[0])
}

func TestTheFirstRestartOfAPassNeedsAnAnswerOfEachNode(t *testing.T) {
	t.Parallel()
	r := newRing(t, 14, plaintext)
	r.spec.Goal, r.nodes[8].isSilent = securing.Restart, true

	r.start()
	r.stuckOn(cause.Cause{Code: cause.Checking}, "")
}

func TestAnObjectionStandsUntilItsNodeIsAskedAgain(t *testing.T) {
	t.Parallel()
	r := restartingRing(t, func(*ring) {})
	r.turn()

	busy := r.nodes[8] // it reports after the witnesses were chosen
	busy.works = []*agentv1.Work{{Kind: "stream"}}
	busy.Instance.Health.Works = busy.works
	r.stuckAt("stream", r.restarts[0])
}
