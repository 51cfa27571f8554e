//go:build unix

package securing

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
	"github.com/cassandra-security-manager/csm/test/model/placement"
)

var (
	every = flag.Int("every", 0, "try all runs and mishaps at one in so many steps")
	walks = flag.Int("walks", 0, "the number of seeded walks")
)

// A run is a ring, and what its operator wants.
type run struct {
	name string
	// sizes has the number of nodes in each data centre.
	sizes []int
	// racks has a letter for the rack of each node of a data centre, and a capital for a node without tokens. The default is abcabc...
	racks string
	// data is the replication of the application's keyspace. The default is up to three replicas in each data centre.
	data placement.Keyspace
	spec securing.Spec
	origin
	// lacksCertificates means that the application cannot show one.
	lacksCertificates bool
	// byHand means that the operator edits the files and restarts the nodes.
	byHand, inPods bool
	seeds          []string
	// isLarge gives restarts and renewals their usual times, and leaves agents alone while they have nothing to do.
	isLarge bool
	// isUnfinalized means that the run begins during an upgrade, with only the floor in force.
	isUnfinalized bool
	// cost is how much longer than others the run takes. A mishap that needs a play for each step gets that many times fewer steps.
	cost int
}

func (r run) size() (nodes int) {
	for _, size := range r.sizes {
		nodes += size
	}
	return nodes
}

// shortQuiet is longer than a wait may last without a condition.
const shortQuiet = 30 * time.Minute

func goal(name string, windows ...string) securing.Spec {
	return securing.Spec{Goal: name, Quiet: shortQuiet, Windows: windows}
}

func byRack(wholeRacks bool) securing.Spec {
	return securing.Spec{Goal: securing.Secure, Quiet: shortQuiet, ByRack: true, WholeRacks: wholeRacks}
}

func withoutCertificates() securing.Spec {
	return securing.Spec{Goal: securing.Secure, Quiet: shortQuiet, Skip: []string{securing.StageClientCertificates}}
}

var runs = []run{
	{name: "one", sizes: []int{1}, spec: goal(securing.Secure)},
	{name: "two", sizes: []int{2}, spec: goal(securing.Secure)},
	{name: "three", sizes: []int{3}, spec: goal(securing.Secure)},
	{name: "six-in-two-datacenters", sizes: []int{3, 3}, spec: goal(securing.Secure), cost: 4},
	{name: "small-datacenters", sizes: []int{2, 1}, spec: goal(securing.Secure), origin: origin{hasLogins: true}},
	{name: "pods", sizes: []int{3}, spec: goal(securing.Secure), inPods: true},
	{name: "by-hand", sizes: []int{2}, spec: goal(securing.Secure), byHand: true},
	{name: "windows", sizes: []int{2}, spec: goal(securing.Secure, "01:00-01:20"), origin: origin{hasLogins: true}},
	{name: "default-waits", sizes: []int{2}, spec: securing.Spec{Goal: securing.Secure, Quiet: 24 * time.Hour}, cost: 8},
	{name: "mutual-tls", sizes: []int{3}, spec: goal(securing.MutualTLS, "01:00-01:20")},
	{name: "logins", sizes: []int{2}, spec: goal(securing.Logins), origin: origin{hasLogins: true}},
	{name: "restart-by-rack", sizes: []int{6}, spec: securing.Spec{Goal: securing.Restart, ByRack: true}},
	{name: "by-rack", sizes: []int{9}, spec: byRack(false), seeds: []string{"n2", "n5"}, cost: 4},
	{name: "whole-racks", sizes: []int{6, 6}, spec: byRack(true), seeds: []string{"n1", "n2", "n7"}, origin: origin{hasLogins: true}, cost: 12},
	{name: "rack-without-data", sizes: []int{4}, racks: "Cabb", spec: goal(securing.Restart)},
	{name: "uneven-racks", sizes: []int{7}, racks: "aaaabcc", spec: securing.Spec{Goal: securing.Restart, ByRack: true}},
	{name: "more-replicas-than-racks", sizes: []int{7}, racks: "aabbccc", data: byDatacenter(4), spec: goal(securing.Restart)},
	{name: "more-replicas-than-nodes", sizes: []int{3, 2}, data: byDatacenter(3, 3), spec: goal(securing.Restart)},
	{name: "simple-strategy", sizes: []int{6}, data: simple(3), spec: goal(securing.Restart)},
	{name: "transient-replicas", sizes: []int{3, 3}, data: transient(), spec: goal(securing.Restart)},
	{name: "unfinalized", sizes: []int{2}, spec: goal(securing.Secure), isUnfinalized: true},

	// Half-secured rings.
	{name: "passwords", sizes: []int{3}, spec: goal(securing.Secure), origin: origin{hasLogins: true, isTranslated: true}},
	{name: "no-certificates", sizes: []int{3}, spec: withoutCertificates(), lacksCertificates: true,
		origin: origin{hasLogins: true, hasRoleReplicas: true, clients: []string{"required"}, closesCQL: true}},
	{name: "change-of-goal", sizes: []int{2}, spec: goal(securing.Secure), lacksCertificates: true},
	{name: "links-between-datacenters", sizes: []int{2, 1}, spec: goal(securing.Secure), origin: origin{links: "dc", isTranslated: true}},
	{name: "links-between-racks", sizes: []int{3}, racks: "aab", spec: goal(securing.Secure),
		origin: origin{links: "rack", clients: []string{"optional"}}},
	{name: "all-links", sizes: []int{2}, spec: goal(securing.Secure), origin: origin{links: "all", clients: []string{"required"}, closesCQL: true}},
	{name: "nodes-that-differ", sizes: []int{3}, spec: goal(securing.Secure), origin: origin{hasLogins: true, clients: []string{"optional", "off"}}},
}

func mishapsOf(r run) []mishap {
	if r.isUnfinalized {
		return append(slices.Clone(mishaps), finalize)
	}
	return mishaps
}

// listSteps plays a run without a mishap, and returns its situations.
func listSteps(t *testing.T, r run) (steps []string) {
	w := newWorld(t, startController(t, r), r)
	w.play(func() { steps = append(steps, w.situation) })

	t.Logf("%d steps in %d turns", len(steps), w.turns)
	return steps
}

// quickCases are the mishaps of each run that the quick tier tries, at every quickStride-th step.
var quickCases = map[string][]string{
	"one":        {"join", "replace", "abort", "edit-and-failed-hook"},
	"by-hand":    {"broken-start", "rollback"},
	"mutual-tls": {"late-client", "remove"},

	"restart-by-rack": {"long-outage", "stuck-hints"},

	"rack-without-data": {"long-outage"},
	"simple-strategy":   {"long-outage"},

	"three":          {"lost-decision", "decision-after-crash"},
	"passwords":      {"renewal"},
	"change-of-goal": {"pause"},
}

const quickStride = 14

func isQuick() bool { return !tier.IsFull() && *every == 0 }

func TestEveryMishapAtEveryStep(t *testing.T) {
	for _, r := range runs {
		if isQuick() && quickCases[r.name] == nil {
			continue
		}

		t.Run(r.name, func(t *testing.T) {
			t.Parallel()
			steps := listSteps(t, r)

			for _, m := range mishapsOf(r) {
				if !isQuick() || slices.Contains(quickCases[r.name], m.name) {
					t.Run(m.name, func(t *testing.T) {
						t.Parallel()
						sweep(t, r, m, steps)
					})
				}
			}
		})
	}
}

// sample returns the steps that the tier tries, and always the same ones.
func sample(steps []string, r run, m mishap) []string {
	stride := max(*every, 1)
	if isQuick() {
		stride = quickStride
	}
	if *every != 1 && !m.repeats {
		stride *= max(r.cost, 1)
	}

	offset := len(m.name) + len(r.name)
	return slices.DeleteFunc(slices.Clone(steps), func(step string) bool { return (slices.Index(steps, step)+offset)%stride != 0 })
}

// sweep plays the run again until the mishap has struck at each of the steps. A play that fails does not end the others.
func sweep(t *testing.T, r run, m mishap, all []string) {
	var csm *resttest.World
	steps := sample(all, r, m)

	for len(steps) > 0 {
		if csm == nil || m.name == finalize.name {
			csm = startController(t, r)
		}

		first := steps[0]
		hasPassed := t.Run(fmt.Sprint("step-", slices.Index(all, first)), func(t *testing.T) {
			w, struck := newWorld(t, csm, r), false
			w.play(func() {
				mayStrike := !struck || m.repeats && len(w.events) == 0
				if at := slices.Index(steps, w.situation); at >= 0 && mayStrike {
					steps, struck = slices.Delete(steps, at, at+1), true
					w.strike(m)
				}
			})

			if slices.Contains(steps, first) {
				t.Fatalf("the run has not come to the step %q again", first)
			}
		})

		steps = slices.DeleteFunc(steps, func(step string) bool { return step == first })
		if !hasPassed {
			csm = nil
		}
	}
}

// A walk has up to maxMishaps, one in about stepsPerMishap steps.
const maxMishaps, stepsPerMishap = 5, 8

func walkedRuns() []run {
	return slices.DeleteFunc(slices.Clone(runs), func(r run) bool { return r.cost > 4 })
}

func TestSeededWalksCombineMishaps(t *testing.T) {
	if *isRecording {
		recordWalks(t)
		return
	}

	count := 300
	if !tier.IsFull() {
		count = 3
	}

	for seed := range cmp.Or(*walks, count) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			r := walkedRuns()[seed%len(walkedRuns())]

			newWorld(t, startController(t, r), r).walk(rand.New(rand.NewPCG(uint64(seed), 0)), mishapsOf(r))
		})
	}
}

func (w *world) walk(random *rand.Rand, all []mishap) {
	w.logf("the run %s", w.name)
	left := maxMishaps

	w.play(func() {
		if left > 0 && w.hasLeader && random.IntN(stepsPerMishap) == 0 {
			left--
			w.strike(all[random.IntN(len(all))])
		}
	})
}
