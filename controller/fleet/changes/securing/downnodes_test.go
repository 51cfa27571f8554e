package securing_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// stop takes these nodes down, and lets all agents notice.
func (r *ring) stop(numbers ...int) {
	for _, number := range numbers {
		r.nodes[number-1].down = true
	}
	for _, n := range r.nodes {
		n.Instance.Ring = nil
	}
	r.turn()
}

func TestANodeThatIsDownHoldsOnlyTheRestartsThatWouldCostAQuorum(t *testing.T) {
	const twoDatacenters = "a1 a1 a2 a3 b1 b2 b3"
	cases := tier.Sample(t,
		"its rack and the other data centre go on",
		"no racks",
		"a strategy that CSM does not know",
		"the data is in the other data centre")
	for name, c := range map[string]struct {
		places  string
		down    []int
		prepare func(*ring)
		want    string
	}{
		"its rack and the other data centre go on": {twoDatacenters, []int{1}, nil, "n2 n5 n6 n7"},
		"its host is off":                          {twoDatacenters, []int{1}, func(r *ring) { r.disconnect(r.nodes[0]) }, "n2 n5 n6 n7"},
		"two of one rack":                          {twoDatacenters, []int{1, 2}, nil, "n5 n6 n7"},
		"two racks":                                {twoDatacenters, []int{1, 3}, nil, ""},
		"no racks":                                 {"a1 a1 a1 b1 b1 b1", []int{1}, nil, "n4 n5 n6"},
		"QUORUM needs both data centres":           {twoDatacenters, []int{1}, func(r *ring) { r.keyspaces["shop"] = "a:2 b:2" }, "n2"},
		"replicas ignore racks":                    {twoDatacenters, []int{1}, func(r *ring) { r.keyspaces["shop"] = "3" }, ""},
		"a strategy that CSM does not know":        {twoDatacenters, []int{1}, func(r *ring) { r.keyspaces["shop"] = "Other" }, ""},
		"the data is in the other data centre":     {"a1 a2 a3 b1 b2 b3", []int{1, 2}, func(r *ring) { r.keyspaces["shop"] = "b:3" }, "n4 n5 n6"},
		"a rack without data":                      {"a2 a2 a1 a3", []int{1}, func(r *ring) { r.makeCoordinator(4) }, "n4"},
		"no agent has read the keyspaces":          {twoDatacenters, []int{1}, func(r *ring) { r.keyspaces = nil }, ""},
	} {
		cases.Run(name, func(t *testing.T) {
			t.Parallel()
			r := inRacks(t, stock, c.places)
			if r.stop(c.down...); c.prepare != nil {
				c.prepare(r)
				r.stop()
			}

			if got, want := r.plan().Impact.Restarts, "until you start n1"; !strings.Contains(got, want) {
				t.Errorf("the plan: got %q, want %q in it", got, want)
			}
			r.start()
			r.stuckAt("is down", c.want)
		})
	}
}

// After a restore, a node may still be draining for a restart of the lost run. A new run would halt at once.
func TestANodeThatIsDownBlocksThePlanWhileItsProcessHasOtherSettingsThanItsFile(t *testing.T) {
	r := inRacks(t, stock, "a1 a2 a3 a3")
	r.nodes[0].file = stock.After(nodeconfig.Accept, false)
	r.stop(1)

	if got := r.plan().Blockers; len(got) != 1 || !strings.HasSuffix(got[0].Node, "/n1") {
		t.Fatalf("got the blockers %+v, want one for n1", got)
	}

	r.nodes[0].running = r.nodes[0].file // it is starting
	r.turn()
	r.start()
	if got := r.status().State; got != securing.Running {
		t.Errorf("the run: got %s, want running", got)
	}
}

func TestANodeThatItsRestartHasCutOffHoldsAllOthers(t *testing.T) {
	r := inRacks(t, stock, "a1 a1 a2 a3 b1 b2 b3")
	r.start()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n1"})
	r.turn()
	r.turn()
	r.nodes[0].cutOff = true
	r.stuckAt("n1 is down", "n1")
}

func TestANodeThatIsDownGetsTheSettingsOfEachPassBeforeTheNextBegins(t *testing.T) {
	r := inRacks(t, stock.After(nodeconfig.Accept, false), "a1 a2 a3 a3")
	last := r.nodes[3]
	r.spec.Goal = securing.MutualTLS
	r.start()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n3"})
	r.stop(4)

	r.stuckAt("n4 is down", "n1 n2 n3 n3")
	if want := stock.After(nodeconfig.Require, false); !nodeconfig.Same(&last.file, &want) {
		t.Errorf("the file of n4: got %+v, want %+v", last.file, want)
	}
}

func TestANodeThatIsDownHoldsTheNextPassUntilItIsPrepared(t *testing.T) {
	r := inRacks(t, stock.After(nodeconfig.Accept, false), "a1 a2 a3 a3")
	r.spec.Goal = securing.MutualTLS
	r.start()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n3"})
	r.nodes[3].file, r.nodes[3].facts.Phase = r.nodes[3].running, agentv1.StepPhase_STEP_PHASE_EDITING
	r.stop(4)
	r.disconnect(r.nodes[3])

	r.stuckOn(cause.Cause{Code: cause.Disconnected, Node: "n4"}, "n1 n2 n3")
}

func TestTheHandshakesAndTheRolesWaitForANodeThatIsDown(t *testing.T) {
	for goal, want := range map[string]string{securing.MutualTLS: "each pair of nodes", securing.Secure: "the repair of system_auth"} {
		t.Run(goal, func(t *testing.T) {
			t.Parallel()
			r := inRacks(t, stock, "a1 a2 a3 a3")
			r.spec.Goal = goal
			r.start()
			r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n4"})
			r.stop(3)
			r.stuckAt(want, "n1 n2 n3 n4")
		})
	}
}

func TestAQuietPeriodGoesOnBesideANodeThatIsDownUnlessThatIsTheCanary(t *testing.T) {
	for down, want := range map[int]string{2: "watching the clients", 1: "n1 cannot list its clients"} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			r := inRacks(t, stock.After(nodeconfig.Require, false), "a1 a2 a3")
			r.spec.Goal, r.spec.Quiet = securing.Secure, time.Hour
			r.start()
			r.answer()
			r.stuckOn(cause.Cause{Code: cause.QuietPeriod}, "n1")

			r.nodes[down-1].clientsUnseen = "Cassandra takes no clients"
			r.stop(down)
			r.stuckAt(want, "")
			if r.nodes[1].file.HasLogins() {
				t.Error("n2 got logins during the quiet period")
			}
		})
	}
}
