package registry_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/joining"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// tells makes a node report its probes of other members and its own running operations.
func (m *member) tells(seq uint64, probes map[int]string, works ...string) {
	m.w.t.Helper()
	m.w.log.Clock.Advance(time.Second)
	h := &agentv1.HealthFacts{Time: timestamppb.New(m.w.log.Clock.Now()), Look: seq, Source: "cql", SingleReplica: []string{"one"}}
	for n := 1; n < 10; n++ {
		wrong, probed := probes[n]
		if !probed {
			continue
		}
		id, _ := hostID(n)
		p := &agentv1.RangeProbe{HostId: id, Table: "system_distributed.view_build_status"}
		for _, c := range []string{"LOCAL_QUORUM", "QUORUM", "ALL"} {
			a := &agentv1.ProbeAnswer{Consistency: c, Ok: c != wrong && (c != "ALL" || wrong == "")}
			if !a.Ok {
				a.Error = "unavailable: Cannot achieve consistency level " + c
			}
			p.Answers = append(p.Answers, a)
		}
		h.Probes = append(h.Probes, p)
	}
	for _, w := range works {
		h.Works = append(h.Works, &agentv1.Work{Kind: w, Detail: "of ks"})
	}
	m.instance.Health = h
	m.must(m.connect())
}

func (w *world) health() ring.RingHealth {
	w.t.Helper()
	h, err := w.Health(ctx, cluster)
	if err != nil {
		w.t.Fatal(err)
	}
	return h
}

func codesOf(rs []ring.HealthReason) (out []string) {
	for _, r := range rs {
		out = append(out, r.Code)
	}
	return out
}

func threeHealthy(t *testing.T) (*world, map[string]*member, uint64) {
	w := newWorld(t)
	nodes := w.ring("n1", "n2", "n3")
	seq, err := w.AskHealth(ctx, cluster, ann)
	if err != nil || seq == 0 {
		t.Fatal(seq, err)
	}
	for i, n := range []string{"n1", "n2", "n3"} {
		nodes[n].look(i+1, 1, 2, 3)
		probes := map[int]string{1: "", 2: "", 3: ""}
		delete(probes, i+1)
		nodes[n].tells(seq, probes)
	}
	return w, nodes, seq
}

func TestANodeMayBeTouchedWhenTwoOthersFindTheWholeRingWell(t *testing.T) {
	t.Parallel()
	w, _, seq := threeHealthy(t)
	h := w.health()
	for _, n := range []string{"n1", "n2", "n3"} {
		if why := h.Weigh(ring.Need{HealthSeq: seq, Probe: true}).Holds(cluster + "/nodes/" + n); len(why) > 0 {
			t.Errorf("%s is held: %v", n, why)
		}
	}
	if m := h.Members[0]; len(m.Witnesses) != 2 || m.Witnesses[0].Probe == nil || m.HostID == "" || m.Address != "10.0.0.1" {
		t.Errorf("%+v", m)
	}
	if !slices.Equal(h.SingleReplica, []string{"one"}) {
		t.Errorf("keyspaces of one replica: %v", h.SingleReplica)
	}
	if _, err := w.Health(ctx, "tenants/default/clusters/none"); !fault.Is(err, fault.NotFound) {
		t.Errorf("a cluster that is not there: %v", err)
	}
	if _, err := w.AskHealth(ctx, "tenants/default/clusters/none", ann); !fault.Is(err, fault.NotFound) {
		t.Errorf("a question to a cluster that is not there: %v", err)
	}
}

func TestWhatHoldsANode(t *testing.T) {
	t.Parallel()
	n1 := cluster + "/nodes/n1"
	down := func(m *member, who int) {
		for _, x := range m.instance.Ring.Members {
			if x.HostId[15] == byte(who) {
				x.Up = false
			}
		}
		m.must(m.connect())
	}
	for name, c := range map[string]struct {
		do   func(w *world, nodes map[string]*member, seq uint64)
		need func(seq uint64) ring.Need
		want string
		text string
	}{
		"another member is down in one pair of eyes": {do: func(w *world, nodes map[string]*member, seq uint64) {
			down(nodes["n2"], 3)
		}, want: "replica-down", text: "prod/n3 is down according to prod/n2"},
		"a member that no view of n2 holds": {do: func(w *world, nodes map[string]*member, seq uint64) {
			nodes["n2"].sees(2, 1, 2)
		}, want: "member-unseen"},
		"an unenrolled member joins": {do: func(w *world, nodes map[string]*member, seq uint64) {
			for i, n := range []string{"n1", "n2", "n3"} {
				nodes[n].look(i+1, 1, 2, 3, 4)
				nodes[n].instance.Ring.Members[3].State = agentv1.RingState_RING_STATE_JOINING
				nodes[n].must(nodes[n].connect())
			}
		}, want: "ring-moving", text: "10.0.0.4 (not enrolled) is not normal: prod/n1 says joining"},
		"a range cannot be read at QUORUM": {do: func(w *world, nodes map[string]*member, seq uint64) {
			nodes["n3"].tells(seq, map[int]string{1: "QUORUM", 2: ""})
		}, want: "quorum-failed", text: "prod/n3 at QUORUM"},
		"a range cannot be read at LOCAL_QUORUM, of another member": {do: func(w *world, nodes map[string]*member, seq uint64) {
			nodes["n3"].tells(seq, map[int]string{1: "", 2: "LOCAL_QUORUM"})
		}, want: "quorum-failed", text: "a range of prod/n2"},
		"another node streams": {do: func(w *world, nodes map[string]*member, seq uint64) {
			nodes["n2"].tells(seq, map[int]string{1: "", 3: ""}, "stream")
		}, want: "busy", text: "prod/n2 is busy: stream of ks"},
		"one answer is older than the question": {do: func(w *world, nodes map[string]*member, seq uint64) {},
			need: func(seq uint64) ring.Need { return ring.Need{HealthSeq: seq + 1} }, want: "health-unknown"},
		"answers of long ago": {do: func(w *world, nodes map[string]*member, seq uint64) {}, need: func(uint64) ring.Need {
			return ring.Need{After: time.Now().AddDate(50, 0, 0)}
		}, want: "health-unknown"},
		"a witness is away": {do: func(w *world, nodes map[string]*member, seq uint64) {
			m := nodes["n2"]
			m.must(w.Disconnected(ctx, m.uid, m.incarnation, fmt.Sprint(m.stream)))
		}, want: "health-unknown"},
		"no agent could read, and it is asked for": {do: func(w *world, nodes map[string]*member, seq uint64) {
			nodes["n2"].tells(seq, nil)
			nodes["n3"].tells(seq, nil)
		}, need: func(seq uint64) ring.Need { return ring.Need{HealthSeq: seq, Probe: true} }, want: "health-unprobed"},
	} {
		t.Run(name, func(t *testing.T) {
			w, nodes, seq := threeHealthy(t)
			c.do(w, nodes, seq)
			need := ring.Need{HealthSeq: seq}
			if c.need != nil {
				need = c.need(seq)
			}
			why := w.health().Weigh(need).Holds(n1)
			if !slices.Contains(codesOf(why), c.want) {
				t.Fatalf("%v, want %s", why, c.want)
			}
			for _, r := range why {
				if r.Code == c.want && strings.Contains(r.Cause.Message(), c.text) {
					return
				}
			}
			t.Errorf("%v does not say %q", why, c.text)
		})
	}
}

func TestWhoIsDownAndBorneNeedNotTell(t *testing.T) {
	t.Parallel()
	w, nodes, _ := threeHealthy(t)
	seq, err := w.AskHealth(ctx, cluster, ann)
	if err != nil {
		t.Fatal(err)
	}
	nodes["n1"].tells(seq, map[int]string{2: ""})
	nodes["n2"].tells(seq, map[int]string{1: ""}) // n3 stops answering
	h := w.health()
	if why := h.Weigh(ring.Need{HealthSeq: seq}).Holds(cluster + "/nodes/n1"); !slices.Contains(codesOf(why), "health-unknown") {
		t.Errorf("one of two others has told, and: %v", why)
	}
	need := ring.Need{HealthSeq: seq, Without: []string{h.Members[2].HostID}}
	if why := h.Weigh(need).Holds(cluster + "/nodes/n1"); len(why) > 0 {
		t.Errorf("the only other one that is up has told, and: %v", why)
	}
	if why := h.Weigh(need).Holds(cluster + "/nodes/n3"); !slices.Contains(codesOf(why), "health-unknown") {
		t.Errorf("a member that is down has told nothing itself, and: %v", why)
	}
}

func TestWhatNobodyCouldReadHoldsNothingUnlessAskedFor(t *testing.T) {
	t.Parallel()
	w, nodes, seq := threeHealthy(t)
	for _, n := range nodes {
		n.tells(seq, nil)
	}
	nodes["n2"].tells(seq, map[int]string{1: "ALL"}) // one replica did not answer: gossip reports which one is down
	if why := w.health().Weigh(ring.Need{HealthSeq: seq}).Holds(cluster + "/nodes/n1"); len(why) > 0 {
		t.Errorf("held: %v", why)
	}
}

// enrolledOnly joins a node whose Cassandra has never started.
func (w *world) enrolledOnly(node string) {
	w.t.Helper()
	s := w.spec(w.token(node, joining.TokenSpec{Names: nodenames.Names{DNS: []string{node + ".example"}, IPs: []string{"10.0.0.99"}}}),
		"key of "+node)
	s.Peer = "10.0.0.99"
	if _, err := w.Join(ctx, s); err != nil {
		w.t.Fatal(err)
	}
}

func TestANodeThatNeverStartedHoldsNobody(t *testing.T) {
	t.Parallel()
	w, _, seq := threeHealthy(t)
	w.enrolledOnly("n4")
	if why := w.health().Weigh(ring.Need{HealthSeq: seq, Probe: true}).Holds(cluster + "/nodes/n1"); len(why) > 0 {
		t.Errorf("held: %v", why)
	}
	w = newWorld(t)
	n := w.joined("n1")
	n.look(1, 1)
	n.tells(0, nil)
	w.enrolledOnly("n2")
	if why := w.health().Weigh(ring.Need{Probe: true}).Holds(n.name); len(why) > 0 {
		t.Errorf("the only member is held: %v", why)
	}
}

func TestARingOfOneHasNoOtherEyes(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	n := w.joined("n1")
	n.look(1, 1)
	n.tells(0, nil)
	if why := w.health().Weigh(ring.Need{Probe: true}).Holds(n.name); len(why) > 0 {
		t.Errorf("held: %v", why)
	}
	if why := w.health().Weigh(ring.Need{}).Holds(cluster + "/nodes/n9"); !slices.Equal(codesOf(why), []string{"health-unknown"}) {
		t.Errorf("a node that is not there: %v", why)
	}
}

func TestAnAnswerCannotBeToAQuestionThatWasNotAsked(t *testing.T) {
	t.Parallel()
	w, nodes, seq := threeHealthy(t)
	nodes["n2"].tells(seq+1000, map[int]string{1: "", 3: ""})
	next, err := w.AskHealth(ctx, cluster, ann)
	if err != nil || next <= seq {
		t.Fatal(next, err)
	}
	if why := w.health().Weigh(ring.Need{HealthSeq: next}).Holds(cluster + "/nodes/n1"); !slices.Contains(codesOf(why), "health-unknown") {
		t.Errorf("an agent answered ahead of the question: %v", why)
	}
	tgt, _, err := w.Target(ctx, cluster+"/nodes/n1")
	if err != nil || tgt.Look != next {
		t.Errorf("the agent is asked %d, want %d, %v", tgt.GetLook(), next, err)
	}
}

// A ring that has shrunk is still healthy. A decommissioned node blocks no other, whether or not an operator removed
// it.
func TestWhoHasLeftTheRingHoldsNobody(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	nodes := w.ring("n1", "n2", "n3", "n4")
	tell := func(members ...int) {
		for i, n := range []string{"n1", "n2", "n3", "n4"}[:len(members)] {
			nodes[n].look(i+1, members...)
			nodes[n].tells(0, nil)
		}
	}
	held := func(node string) []string {
		return codesOf(w.health().Weigh(ring.Need{}).Holds(cluster + "/nodes/" + node))
	}
	tell(1, 2, 3, 4)
	if why := held("n1"); len(why) > 0 {
		t.Fatalf("four healthy nodes: %v", why)
	}
	tell(1, 2, 3) // nodetool decommission on n4, whose Cassandra then stops
	nodes["n4"].instance.Running = false
	nodes["n4"].must(nodes["n4"].connect())
	if why := held("n1"); len(why) > 0 {
		t.Errorf("three see a ring of three, and: %v", why)
	}
	nodes["n3"].look(3, 1, 2, 3, 4)
	nodes["n3"].must(nodes["n3"].connect())
	if why := held("n1"); !slices.Equal(why, []string{"member-unseen"}) {
		t.Errorf("one still sees it: %v", why)
	}
	tell(1, 2) // n3 leaves too
	if why := held("n1"); !slices.Contains(why, "member-unseen") {
		t.Errorf("n3 still sees itself: %v", why)
	}
	nodes["n3"].instance.Running = false
	nodes["n3"].must(nodes["n3"].connect())
	n2 := nodes["n2"]
	n2.must(w.Disconnected(ctx, n2.uid, n2.incarnation, fmt.Sprint(n2.stream)))
	if why := held("n1"); !slices.Contains(why, "member-unseen") {
		t.Errorf("the only one that misses n3 may be cut off itself: %v", why)
	}
	n2.must(n2.connect())
	for _, n := range []string{"n3", "n4"} {
		if err := w.Revoke(ctx, cluster+"/nodes/"+n, "decommissioned", ann); err != nil {
			t.Fatal(err)
		}
	}
	if why := held("n1"); len(why) > 0 {
		t.Errorf("a person has removed both, and: %v", why)
	}
}

// A coordinator-only node (join_ring: false) is in no view, not even its own.
func TestANodeWithoutTokensMayBeTouched(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	nodes := w.ring("n1", "n2", "n3", "n4")
	seq, err := w.AskHealth(ctx, cluster, ann)
	if err != nil {
		t.Fatal(err)
	}
	for i, name := range []string{"n1", "n2", "n3", "n4"} {
		nodes[name].look(i+1, 1, 2, 3)
		probes := map[int]string{1: "", 2: "", 3: ""}
		delete(probes, i+1)
		if name == "n4" {
			nodes[name].instance.HostId = ""
		}
		nodes[name].tells(seq, probes)
	}
	n := nodes["n4"]
	for _, node := range []string{"n1", "n4"} {
		if why := w.health().Weigh(ring.Need{HealthSeq: seq, Probe: true}).Holds(cluster + "/nodes/" + node); len(why) > 0 {
			t.Errorf("%s is held: %v", node, why)
		}
	}
	n.tells(seq, nil, "stream")
	if why := codesOf(w.health().Weigh(ring.Need{HealthSeq: seq}).Holds(n.name)); !slices.Equal(why, []string{"busy"}) {
		t.Errorf("it is at work itself: %v", why)
	}
}

// A wave waits for health reports, so a report must wake the leader at once, not a second later.
func TestAnAnswerToTheNewestQuestionWakesWhoWaits(t *testing.T) {
	t.Parallel()
	w, nodes, seq := threeHealthy(t)
	answers := w.log.Store.Watch(ring.HealthSignal)
	defer answers.Close()
	woken := func() bool {
		select {
		case <-answers.C():
			return true
		default:
			return false
		}
	}
	nodes["n1"].tells(seq-1, nil)
	if woken() {
		t.Error("an answer to an old question wakes")
	}
	nodes["n1"].tells(seq, nil)
	if !woken() {
		t.Error("no message says of the answer")
	}
}

func TestReportsLeaveOutARemovedNodeOnceItHasLeftTheRing(t *testing.T) {
	t.Parallel()
	w, nodes, _ := threeHealthy(t)
	expectNodes := func(want int) {
		t.Helper()
		facts, err := w.Facts(ctx, cluster)
		if members := len(w.health().Members); err != nil || len(facts) != want || members != want {
			t.Fatalf("got facts of %d nodes and %d members (%v), want %d", len(facts), members, err, want)
		}
	}

	nodes["n3"].must(w.Revoke(ctx, cluster+"/nodes/n3", "decommissioned", ann))
	expectNodes(3)

	for i, name := range []string{"n1", "n2"} {
		nodes[name].look(i+1, 1, 2)
		nodes[name].must(nodes[name].connect())
	}
	expectNodes(2)
}

func TestARepairHoldsNoReloadAndStaysVisible(t *testing.T) {
	w, nodes, seq := threeHealthy(t)
	repairing := nodes["n2"]
	repairing.tells(seq, map[int]string{1: "", 3: ""}, "repair")

	h := w.health()
	for _, n := range nodes {
		if got := h.Weigh(ring.Need{HealthSeq: seq}).Holds(n.name); len(got) > 0 {
			t.Errorf("%s: got %v, want nothing that holds it", n.name, got)
		}
	}
	if got, want := h.RepairWith(repairing.name, seq), "prod/n2 reports repair of ks"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
