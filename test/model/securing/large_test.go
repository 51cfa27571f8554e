//go:build unix

package securing

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// The pace of a large ring. Each restart and each segment of a repair takes up to a third more or less.
const (
	largeRestart = 3 * time.Minute
	largeSegment = 2 * time.Minute
	largeReload  = 5 * time.Second
	// nodesPerSegment says how many repairs run at once.
	nodesPerSegment = 100
	// operatorEvery is how many turns pass between two looks of the operator.
	operatorEvery = 30
	largeLimit    = 48 * time.Hour
)

// A span is the time in which a node was down for a restart.
type span struct{ began, ended time.Time }

// BenchmarkSecuring is the part "securing" of `make bench`. docs/bench.md has its method.
func BenchmarkSecuring(b *testing.B) {
	for _, pace := range []string{"by-rack", "whole-racks"} {
		for _, nodes := range []int{100, 1000} {
			b.Run(fmt.Sprint(pace, "/", nodes), func(b *testing.B) {
				w := newLargeWorld(b, nodes, pace == "whole-racks")
				took := w.secureBusyRing()

				b.ReportMetric(float64(countRounds(w.spans)), "rounds")
				b.ReportMetric(took.Hours(), "hours")
				b.ReportMetric(w.controllerTime.Seconds(), "processor-s")
				if pace == "by-rack" {
					b.ReportMetric(w.renewAll().Minutes(), "renewal-min")
				}
			})
		}
	}
}

func TestABusyRingOfThreeDatacentersIsSecuredInFewRounds(t *testing.T) {
	tier.Full(t)
	t.Parallel()

	for name, c := range map[string]struct {
		isRepairPaused bool
		roundsPerRack  int
	}{
		"without repairs": {isRepairPaused: true, roundsPerRack: 1},
		"with repairs":    {roundsPerRack: 2}, // a node that is in a repair follows its rack
	} {
		t.Run(name, func(t *testing.T) {
			w := newLargeWorld(t, 54, true)
			w.isRepairPaused = c.isRepairPaused
			w.secureBusyRing()

			// Each of the three passes has nine racks, and needs three more rounds to widen.
			if got, most := countRounds(w.spans), 3*(9*c.roundsPerRack+3); got > most {
				t.Errorf("restarts that follow one another: got %d, want at most %d", got, most)
			}
			w.renewAll()
		})
	}
}

func newLargeWorld(t testing.TB, nodes int, wholeRacks bool) *world {
	spec := goal(securing.Secure)
	spec.ByRack, spec.WholeRacks = true, wholeRacks

	r := run{name: "large", sizes: []int{nodes - 2*(nodes/3), nodes / 3, nodes / 3}, spec: spec, isLarge: true}
	first := 1
	for _, size := range r.sizes { // two seeds in each data centre, in two racks
		r.seeds, first = append(r.seeds, fmt.Sprint("n", first), fmt.Sprint("n", first+1)), first+size
	}

	w := newWorld(t, startController(t, r), r)
	w.random = rand.New(rand.NewPCG(1, 0))
	return w
}

func (w *world) vary(mean time.Duration) time.Duration {
	return time.Duration(float64(mean) * (2 + 2*w.random.Float64()) / 3)
}

// secureBusyRing returns how long the run took. One node goes down when the second pass reaches its data centre.
func (w *world) secureBusyRing() time.Duration {
	began, victim := w.now(), w.hosts[len(w.hosts)/2]
	w.controllerTime = 0

	isDue := func() bool {
		last := w.lastRestarted
		isReached := last != nil && last.datacenter == victim.datacenter && last.running != nil && last.running.Internode.Mode == "all"
		return isReached && victim.running != nil && victim.agent.target.GetMigration().GetRestartUntil() == nil
	}

	for hasFallen := false; !w.isDone; {
		w.takeLargeTurn(func() error { return w.migrations.Watch(w.ctx) })
		if w.turns%operatorEvery == 0 {
			w.operate()
			w.noteProgress()
		}
		if !hasFallen && isDue() {
			hasFallen = true
			w.keepDown(victim)
		}

		if w.status.State == securing.Halted || w.now().Sub(began) > largeLimit {
			w.failf("after %s: got the state %s (%s), want done", w.now().Sub(began), w.status.State, w.status.Note)
		}
	}

	if lacks := victim.running.Lacks([]string{nodeconfig.LoginsRequired}); len(lacks) > 0 {
		w.failf("the node that was down lacks %v", lacks)
	}
	return w.now().Sub(began)
}

// noteProgress shows with -v what the run waits for.
func (w *world) noteProgress() {
	if !testing.Verbose() {
		return
	}

	codes := map[string]int{}
	for _, x := range w.status.Awaits {
		codes[x.Code]++
	}
	fmt.Printf("%s: %d restarts in %d rounds, %.1f s of the controller, waits %v\n", w.now().Format(time.TimeOnly), len(w.spans),
		countRounds(w.spans), w.controllerTime.Seconds(), codes)
}

// takeLargeTurn lets the leader decide in each turn, as its loop does.
func (w *world) takeLargeTurn(decide func() error) {
	w.turns++
	w.csm.Log.Clock.Advance(turnTakes)
	w.runEvents()
	w.keepRepairing()
	w.deliverHints()

	for _, h := range w.hosts {
		w.runCassandra(h)
		if !w.isAtRest(h) {
			w.runAgent(h)
		}
	}

	w.onController(decide)
	w.judgeLinks()
}

// keepRepairing starts segments as Reaper does: on one replica in each rack, and only if all of them are up.
func (w *world) keepRepairing() {
	w.endRepairs(func(r repair) bool { return !w.now().Before(r.ends) })
	if w.isRepairPaused || len(w.repairs) >= max(len(w.hosts)/nodesPerSegment, 1) {
		return
	}

	r, first := repair{ends: w.now().Add(w.vary(largeSegment))}, 0
	for _, size := range w.sizes {
		at := first + w.random.IntN(size-2)
		r.members, first = append(r.members, w.hosts[at:at+3]...), first+size
	}

	if !slices.ContainsFunc(r.members, func(h *host) bool { return h.running == nil }) {
		w.random.Shuffle(len(r.members), func(i, j int) { r.members[i], r.members[j] = r.members[j], r.members[i] })
		w.repairs = append(w.repairs, r)
	}
}

// renewAll returns how long a rollout takes, with the default pauses and the width of a rotation.
func (w *world) renewAll() time.Duration {
	rollouts := rollout.New(w.csm.Log.Store, w.csm.Log, w.csm.Log.Clock)
	spec := rollout.DefaultSpec(w.cluster, rollout.Renew)
	spec.Width = max(16, len(w.hosts)/32)

	plan, err := rollouts.Plan(w.ctx, spec)
	w.must(err)
	hash, err := hex.DecodeString(plan.Hash)
	w.must(err)
	name, err := rollouts.Start(w.ctx, spec, hash, "bench", w.actor)
	w.must(err)

	for began := w.now(); ; {
		w.takeLargeTurn(func() error { return rollouts.Watch(w.ctx) })

		status, err := rollouts.Get(w.ctx, name)
		w.must(err)
		if status.State == rollout.Done {
			return w.now().Sub(began)
		}
		if status.State != rollout.Running || w.now().Sub(began) > 3*time.Hour {
			w.failf("the renewal: got %+v, want done", status)
		}
	}
}

// countRounds returns the length of the longest chain of restarts of which each began after the previous one had ended.
func countRounds(spans []span) (rounds int) {
	var last time.Time
	for _, s := range slices.SortedFunc(slices.Values(spans), func(a, b span) int { return cmp.Compare(a.ended.UnixNano(), b.ended.UnixNano()) }) {
		if !s.began.Before(last) {
			rounds, last = rounds+1, s.ended
		}
	}
	return rounds
}

// onController runs what a controller does for the run, and counts the processor time.
func (w *world) onController(do func() error) {
	before := w.processorTime()
	err := do()
	w.controllerTime += w.processorTime() - before

	if err != nil {
		w.t.Helper()
		w.must(err)
	}
}

func (w *world) processorTime() time.Duration {
	var usage syscall.Rusage
	w.must(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
