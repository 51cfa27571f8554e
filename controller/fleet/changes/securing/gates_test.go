package securing_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// A hazard must hold the last pass of a ring of three, with a wait that has the text want. n is the node that restarts first.
type hazard struct {
	want   string
	happen func(r *ring, n *node)
}

var hazardsOfEachMoment = map[string]hazard{
	"plaintext client":  {"connects in plaintext", func(_ *ring, n *node) { n.clients = client("") }},
	"JMX client":        {"uses the JMX port", func(_ *ring, n *node) { n.facts.Doors.JmxClients = []string{"10.9.0.1"} }},
	"unlisted clients":  {"cannot list its clients: no login", func(_ *ring, n *node) { n.clientsUnseen = "no login" }},
	"plaintext link":    {"is in plaintext", func(_ *ring, n *node) { n.plainFrom = "10.0.1.2" }},
	"node with problem": {"n1: an anchor", func(_ *ring, n *node) { n.facts.Problem = "an anchor" }},
	"stranger":          {"has no agent", func(r *ring, _ *node) { r.strangers = 1 }},
	"silent agent":      {"waiting for the agents", func(r *ring, _ *node) { r.nodes[2].isSilent = true }},
	"agent away":        {"cannot list its clients: its agent is not connected", func(r *ring, _ *node) { r.disconnect(r.nodes[2]) }},
	"too many clients": {"more clients than its agent reports", func(_ *ring, n *node) {
		n.amend = func() { n.Instance.Clients.Truncated, n.Instance.Clients.Plaintext = true, 10_000 }
	}},
}

var hazardsOfAPass = map[string]hazard{
	"unreadable log": {"cannot check its links", func(_ *ring, n *node) { n.amend = func() { n.facts.Links.Unseen = "no log" } }},
	"rotated log":    {"does not show whether", func(_ *ring, n *node) { n.amend = func() { n.facts.Links.Unknown = 1 } }},
	"no link":        {"has reported no link", func(_ *ring, n *node) { n.amend = func() { n.facts.Links.Encrypted = 0 } }},
}

var hazardsOfARestart = map[string]hazard{
	"repair":      {"repair", func(r *ring, _ *node) { r.nodes[2].works = []*agentv1.Work{{Kind: "repair"}} }},
	"rebuild":     {"stream", func(r *ring, _ *node) { r.nodes[2].works = []*agentv1.Work{{Kind: "stream"}} }},
	"frozen node": {"n1: ", func(r *ring, n *node) { r.must(r.w.Fleet.Freeze(r.t.Context(), n.Node, "test", time.Time{}, "ada")) }},
	"stopped peer": {"as its peers see it", func(r *ring, _ *node) {
		r.nodes[2].amend = func() { r.nodes[2].down = true }
	}},
	"lost node": {"has lost a node since the plan", func(r *ring, _ *node) { r.remove() }},
	"joiner in plaintext": {"would be cut off from n4", func(r *ring, _ *node) {
		behind := r.join(stock.After(nodeconfig.Accept, false))
		behind.facts.Doors, behind.Instance.Rack = r.nodes[0].facts.Doors, "r4"
	}},
}

// beforeLastPass returns a ring whose links are encrypted, and whose run needs one pass.
func beforeLastPass(t *testing.T, inPods bool) *ring {
	r := withOptionalStages(t, stock.After(nodeconfig.Encrypt, false))
	r.spec.Skip = append(r.spec.Skip, nodeconfig.NodesOnly)
	if inPods {
		r.makePods(r.nodes...)
	}
	return r
}

func (r *ring) asksForPatch() bool {
	return slices.ContainsFunc(r.status().Awaits, func(x securing.Reason) bool { return x.Code == "apply-patch" })
}

func TestAHazardHoldsThePass(t *testing.T) {
	for _, hazards := range []map[string]hazard{hazardsOfEachMoment, hazardsOfAPass} {
		for name, h := range hazards {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				r := beforeLastPass(t, false)
				r.start()

				h.happen(r, r.nodes[0])
				r.stuckAt(h.want, "")
				if got := r.status().Passes[0].State; got != "gated" {
					t.Errorf("the pass: got %s, want gated", got)
				}
			})
		}
	}
}

func TestAHazardThatComesAfterThePassHasBegunHoldsTheRestartOrPatch(t *testing.T) {
	cases := tier.Sample(t,
		"JMX client, pods false",
		"JMX client, pods true",
		"frozen node, pods false",
		"frozen node, pods true",
		"joiner in plaintext, pods false",
		"joiner in plaintext, pods true",
		"lost node, pods true",
		"plaintext client, pods true",
		"plaintext link, pods true",
		"rebuild, pods true",
		"repair, pods true",
		"stopped peer, pods true",
		"stranger, pods true")
	for _, hazards := range []map[string]hazard{hazardsOfEachMoment, hazardsOfARestart} {
		for name, h := range hazards {
			for _, inPods := range []bool{false, true} {
				cases.Run(fmt.Sprintf("%s, pods %t", name, inPods), func(t *testing.T) {
					t.Parallel()
					r := beforeLastPass(t, inPods)
					r.openWindowIn(0)
					closes := r.Clock.Now().Truncate(time.Hour).Add(time.Hour)
					r.w.Log.Clock.Advance(closes.Sub(r.Clock.Now()) - time.Second) // the window closes as the pass begins
					r.start()
					r.turn()
					if got := r.status().Passes[0].State; got != "running" || r.asksForPatch() {
						t.Fatalf("the pass: got %s and the waits %+v, want it running without a patch", got, r.status().Awaits)
					}

					r.stuckOn(cause.Cause{Code: cause.OutsideWindows}, "")
					h.happen(r, r.nodes[0])
					r.w.Log.Clock.Advance(23 * time.Hour)
					if r.stuckAt(h.want, ""); r.asksForPatch() {
						t.Error("got a request for the patch, want none")
					}
				})
			}
		}
	}
}

func TestALateClientHoldsTheOtherNodesAndTheirFiles(t *testing.T) {
	for _, size := range []int{3, 14} { // the larger ring has witnesses
		r := newRing(t, size, plaintext.After(nodeconfig.Encrypt, false))
		r.start()
		r.untilRestarts(1)
		r.turn()

		last := r.nodes[len(r.nodes)-1]
		last.clients = client("")
		last.Instance.Clients.Seen = last.clients // an agent that watches reports it unasked
		r.stuckAt("connects in plaintext", "n1")
		if !last.file.Client.Optional {
			t.Errorf("%d nodes: the file of %s refuses plaintext before its turn", size, last.name)
		}

		r.must(r.set(securing.Resume, []string{"10.8.0.0/16"}, nil))
		r.stuckAt("connects in plaintext", "")
		r.must(r.set(securing.Resume, []string{"10.9.0.1"}, nil))
		r.untilRestarts(1)
	}
}

func TestAPlaintextLinkWithinThePassEndsByItsRemedy(t *testing.T) {
	r := newRing(t, 3, plaintext.After(nodeconfig.Encrypt, false))
	r.start()
	r.untilRestarts(1)

	r.nodes[1].plainFrom = "10.0.1.3"
	r.stuckOn(cause.Cause{Code: cause.PlaintextLink, Node: "n2", Others: "n3 (10.0.1.3)"}, "n1")
	r.must(r.set(securing.Resume, nil, []string{"n2"}))
	r.until(securing.Done)
	r.restarted("n2 n3")
}

func TestEveryNodeMustHaveTriedItsHandshakesAfterTheFirstPass(t *testing.T) {
	r := newRing(t, 2, plaintext.After(nodeconfig.Accept, false))
	n2 := r.nodes[1]
	n2.amend = func() { n2.facts.Links.HandshakePeer = "" }
	r.start()
	r.stuckOn(cause.Cause{Code: cause.HandshakeMissing, Node: "n2"}, "")

	n2.isSilent, n2.facts.Links.HandshakePeer = true, "10.0.1.1" // an old answer
	r.must(r.set(securing.Resume, []string{"10.9.0.9"}, nil))
	r.stuckOn(cause.Cause{Code: cause.Checking}, "")
	if got := r.status().Passes[0].State; got != "gated" {
		t.Errorf("the pass: got %s, want gated", got)
	}
}

func TestARollingRestartNeedsANewAnswerOfEachAgent(t *testing.T) {
	r := newRing(t, 4, plaintext)
	r.spec.Goal, r.nodes[3].isSilent = securing.Restart, true
	r.start()
	r.stuckOn(cause.Cause{Code: cause.Checking}, "")

	r.nodes[3].isSilent, r.nodes[0].facts.Hook = false, false
	r.stuckOn(cause.Cause{Code: cause.RestartByHand, Node: "n1"}, "")
	r.w.Log.Clock.Advance(time.Hour) // the controllers were away
	if got := r.status().Awaits; len(got) != 1 || got[0].Code != "checking" {
		t.Errorf("after an hour: got %+v, want a new check", got)
	}
}

func TestAPermissionToRestartEndsWithAPauseButNotWithItsAgent(t *testing.T) {
	r := newRing(t, 3, plaintext)
	r.start()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n1"})
	r.must(r.set(securing.Pause, nil, nil))
	r.stuckAt("paused", "")

	r.disconnect(r.nodes[0])
	r.must(r.set(securing.Resume, nil, nil))
	r.w.Log.Clock.Advance(time.Hour)
	r.stuckOn(cause.Cause{Code: cause.RestartUnseen, Node: "n1"}, "")

	if got, err := r.Waits(t.Context()); err != nil || len(got) != 1 {
		t.Errorf("conditions: got %v and %v, want one that calls a person", got, err)
	}
}

func TestAPausedRunPreparesNoFurtherNode(t *testing.T) {
	r := newRing(t, 2, plaintext)
	r.start()
	r.untilRestarts(1)

	r.must(r.set(securing.Pause, nil, nil))
	r.stuckAt("paused", "n1")
	if got := r.nodes[1].file; got != plaintext {
		t.Errorf("the file of n2: got %+v, want it unchanged", got)
	}
}

func TestAWindowHidesNoStoppedNode(t *testing.T) {
	r := newRing(t, 3, plaintext)
	r.openWindowIn(2 * time.Hour)
	r.start()
	r.stuckOn(cause.Cause{Code: cause.OutsideWindows}, "")

	r.nodes[0].down = true
	r.w.Log.Clock.Advance(time.Hour)
	r.turn()
	if got, err := r.Waits(t.Context()); err != nil || !strings.Contains(fmt.Sprint(got), "Cassandra is stopped on prod/n1") {
		t.Errorf("conditions: got %v and %v, want the stopped node", got, err)
	}
}

func TestLinksThatNoRestartMayCut(t *testing.T) {
	at := func(pass int, peers nodeconfig.PeerTrust) nodeconfig.Settings {
		s := plaintext.After(pass, false)
		s.Internode.Peers = peers
		return s
	}

	for want, tt := range map[string]struct{ origin, peer nodeconfig.Settings }{
		"accepts no TLS":    {at(nodeconfig.Accept, 0), plaintext},
		"trusts another CA": {at(nodeconfig.Accept, 0), at(nodeconfig.Accept, nodeconfig.OnlyPeerCA)},
	} {
		r := newRing(t, 2, tt.origin)
		r.start()
		r.untilCause(cause.Cause{Code: cause.Preparing, Node: "n1"})

		r.nodes[1].running = tt.peer
		r.stuckAt("which "+want, "")
	}
}

func TestTheWayBackWaitsForWhatItCannotSee(t *testing.T) {
	for want, happen := range map[string]func(*ring){
		"has no agent":             func(r *ring) { r.strangers = 1 },
		"TLS settings are unknown": func(r *ring) { r.disconnect(r.nodes[1]) },
		"waiting for the agents":   func(r *ring) { r.nodes[1].isSilent = true },
	} {
		r := abortedBeforePass3(t)
		happen(r)
		r.must(r.set(securing.Back, nil, nil))

		r.stuckAt(want, "")
		if got := r.nodes[0].file.Internode.Mode; got != "all" {
			t.Errorf("%s: got the mode %s in the file of n1, want all", want, got)
		}
	}
}

func TestNoNodeGivesUpTLSWhileAPeerDialsWithIt(t *testing.T) {
	r := newRing(t, 2, plaintext)
	r.nodes[0].handshakeError = "unknown ca"
	r.start()
	r.stuckOn(cause.Cause{Code: cause.HandshakeFailed}, "n1 n2")

	r.must(r.set(securing.Back, nil, nil))
	r.untilCause(cause.Cause{Code: cause.Preparing, Node: "n1"})
	r.nodes[1].running = plaintext.After(nodeconfig.Encrypt, false)
	r.nodes[1].running.Client = plaintext.Client // an edit by hand: the rollback would undo the settings of a pass first
	r.stuckAt("which dials with TLS", "")
}
