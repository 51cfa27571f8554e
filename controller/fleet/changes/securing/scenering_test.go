package securing

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func TestOnlyAFitNodeTakesAStep(t *testing.T) {
	observing := onNodes("a", func(n *storeupdate.NodeStatus) { n.Mode = "observe" })
	held := onNodes("a", func(n *storeupdate.NodeStatus) { n.Hold = "upgrade" })

	r := inPass(t, nodeconfig.Accept, gateAt(beforeRestart, step.unfitNodes))
	r.gives("not-running", "it is down", stopped("a"))
	r.gives("not-running", "also on the way back", stopped("a"), goingBack)
	r.gives("agent", "it is held", held)
	r.gives("agent", "its agent cannot read the file", onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration = nil }))

	r = inPass(t, nodeconfig.Accept, gateAt(beforePass, step.unfitNodes))
	r.gives("", "a pass begins without a node that is down", stopped("a"))
	r.gives("agent", "but not with one that is held", held)
	r.gives("", "unless it goes back", held, goingBack)

	inPass(t, 1, hasCause(cause.NotManaged, beforeRestart, step.unfitNodes)).gives(true, "another mode", observing)
	r = inPass(t, 1, hasCause(cause.Disconnected, beforeRestart, step.unfitNodes))
	r.gives(true, "its agent is away", away("a"))
	r.gives(false, "it is held", held)

	editing, detail := inPhase("a", agentv1.StepPhase_STEP_PHASE_EDITING), onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Detail = "disk full" })
	noEdits := onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.ManageYaml = false })

	r = inPass(t, nodeconfig.Accept, gateAt(beforeRestart, step.unpreparedNodes))
	r.gives("preparing", "its agent edits", editing)
	r.gives("edit-by-hand", "it may not", editing, noEdits)
	r.gives("preparing", "it has not begun", noEdits)

	r = inPass(t, nodeconfig.Accept, func(s *scene) any { return s.step(beforeRestart, "a").unpreparedNodes()[0].Cause.Detail })
	r.gives("disk full", "the agent says why", editing, detail)
	r.gives("", "it does not", editing)
	r.gives("", "it speaks of an earlier step", detail)
}

func TestAMemberWithoutAnAgentHoldsWhatCouldCutItOff(t *testing.T) {
	stranger := func(s *scene) { s.withoutAgent = []Reason{{Code: "no-agent"}} }

	r := inPass(t, nodeconfig.Encrypt, gateAt(beforePass, step.membersWithoutAgent), stranger)
	r.gives("no-agent", "the way forward")
	r.gives("", "the way back keeps TLS", goingBack)
	rule{t, r.start, gateAt(beforeRestart, step.membersWithoutAgent)}.gives("no-agent", "but restarts no node", goingBack)

	r = inPass(t, nodeconfig.Accept, r.ask, stranger, goingBack)
	r.gives("no-agent", "it gives up TLS")
}

func TestAnUnsettledRingHoldsARestart(t *testing.T) {
	r := inPass(t, nodeconfig.Accept, gateAt(beforeRestart, step.unsettledRing))
	r.gives(memberDown, "a node is down", stopped("c"))
	r.gives("", "the ring can spare it", stopped("c"), ringWith())
	r.gives("ring-leaving", "but it also leaves", stopped("c"), ringWith(), closing("ring-leaving", "c"))

	r = rule{t, inPass(t, nodeconfig.Accept, nil, justRestarted, unanswered("b")).start, r.ask}
	r.gives("checking", "old views list restarted nodes as down", byRack, done("cd"), seenDown("cd"))
	r.gives(memberDown, "new views do", done("c"), seenDown("c"), onLinks("b", func(l *agentv1.LinkCheck) { l.Look = lastRequest }))
	r.gives(memberDown, "they were asked again", done("c"), seenDown("c"), func(s *scene) { s.Progress-- })
	r.gives(memberDown, "another node is down", done("c"), seenDown("e"))
	r.gives(memberDown, "a pod is", pods("c"), done("c"), seenDown("c"))
	r.gives("checking ring-leaving", "a restarted node leaves", done("c"), seenDown("c"), closing("ring-leaving", "c"))

	r = inPass(t, nodeconfig.Accept, gateAt(beforeRestart, step.unplannedOutages), onMembers("a", func(m *member) { m.KeepsQuorum = true }))
	r.gives("outage-unplanned", "the data centre has shrunk", func(s *scene) { s.datacenterSizes["a"] = 2 })
}

func TestARestartNeedsNewAnswersWithoutAnObjection(t *testing.T) {
	r := inPass(t, nodeconfig.Accept, gateAt(beforeRestart, step.unhealthyRing))
	r.gives("", "all have answered")
	r.gives("checking", "one has not", unanswered("c"))
	r.gives("busy", "another has objected", unanswered("c"), working("d", "stream"))
	r.gives("checking", "no request was made", func(s *scene) { s.HealthSeq = 0 })
	r.gives("checking", "no witness has answered", func(s *scene) { s.HealthSeq++ })

	r = inPass(t, nodeconfig.Encrypt, gateAt(beforePass, step.oldAnswers), unanswered("c"))
	r.gives("checking", "the links are about to change")
	r.gives("checking", "the answers are old", askedAgo(time.Hour), onLinks("c", func(l *agentv1.LinkCheck) { l.Look = lastRequest }))
	r.gives("checking", "the way back", goingBack)
	r.gives("", "the links stay", from(stockSettings.After(nodeconfig.Require, false)))
	inPass(t, nodeconfig.Accept, r.ask).gives("", "the links only gain a way", unanswered("c"))
	rule{t, r.start, gateAt(beforeEdit, step.oldAnswers)}.gives("", "an edit that concerns no client")

	r = inPass(t, nodeconfig.Require, gateAt(beforeEdit, step.oldAnswers), unanswered("c"))
	r.gives("checking", "an edit that concerns clients")
	r.gives("", "their lists need not be new", outsideWindow)

	r = inPass(t, nodeconfig.Accept, func(s *scene) any { return codes(s.step(beforeRestart, "a").judge()) }, unanswered("c"))
	r.gives("preparing", "the ring is asked last")
	r.gives("frozen preparing", "all other reasons show at once", func(s *scene) { s.frozen["a"] = "frozen" })
	r.gives("checking", "nothing else holds", ready("a"))
}

func TestTheRingIsAskedOnlyWhenThatCanHelp(t *testing.T) {
	asks := func(reasons ...Reason) func(*scene) any {
		return func(s *scene) any {
			waits := s.step(beforeEdit, "a").refreshInWindow(append([]Reason{}, reasons...))
			return fmt.Sprint(s.HealthSeq != lastRequest, " ", codes(waits))
		}
	}

	r := inPass(t, nodeconfig.Accept, asks(Reason{Code: "busy"}), askedAgo(50*time.Second))
	r.gives("true busy", "a new answer may end the wait")
	r.gives("false busy", "the last is very recent", askedAgo(time.Second))
	r.gives("false busy", "it is not answered", unanswered("c"))
	r.gives("true busy", "for a long time", unanswered("c"), askedAgo(time.Minute))
	r.gives("false busy", "a node restarts", restarting("c"))
	r.gives("true busy", "another may join it", byRack, done("e"), restarting("b"))
	r.gives("true busy", "a person restarts one", byHand("c"), inPhase("c", agentv1.StepPhase_STEP_PHASE_RESTARTING))
	rule{t, r.start, asks(Reason{Code: "frozen"})}.gives("false frozen", "no answer can")

	r = inPass(t, nodeconfig.Require, asks(checkingReason, Reason{Code: "window"}), askedAgo(time.Hour), outsideWindow)
	r.gives("false window", "outside a window")
	r.gives("false window", "no client matters", allowing(allClients))
	r.gives("true checking window", "a quiet period goes on", done("b"))

	large := func(s *scene) { s.nodes = make([]storeupdate.NodeStatus, 500) }
	r = inPass(t, 1, func(s *scene) any { return s.healthInterval() }, large)
	r.gives(2*time.Minute, "a large ring")
}

func TestEachPairOfNodesCanLinkBeforeTheLinksChange(t *testing.T) {
	failing := onLinks("c", func(l *agentv1.LinkCheck) { l.HandshakeError = "refused" })
	untried := onLinks("a", func(l *agentv1.LinkCheck) { l.HandshakePeer, l.Encrypted = "", 0 })

	r := inPass(t, nodeconfig.Encrypt, gateAt(beforePass, step.failedHandshakes))
	r.gives("", "all have passed")
	r.gives("handshake-failed", "one has failed", failing)
	r.gives("not-running", "a node is down", stopped("c"))
	r.gives("", "the way back", failing, goingBack)
	r.gives("", "the links stay", failing, encrypted)
	inPass(t, nodeconfig.Require, r.ask).gives("", "a later pass", failing)
	ruleOf(t, MutualTLS, nodeconfig.Encrypt, "a", r.ask).gives("", "one node has no peer", untried)

	r = inPass(t, nodeconfig.Require, gateAt(beforePass, step.unknownLinks))
	r.gives("", "all are known")
	r.gives("links-unknown", "a node has seen none", untried)
	r.gives("", "it is down", untried, stopped("a"))
	r.gives("", "the links stay", untried, encrypted)
	inPass(t, nodeconfig.Encrypt, r.ask).gives("", "an earlier pass", untried)
	ruleOf(t, MutualTLS, nodeconfig.Require, "a", r.ask).gives("", "one node has no link", untried)

	fallback := onLinks("a", func(l *agentv1.LinkCheck) { l.PlaintextPeers = []string{"b"} })
	r = inPass(t, nodeconfig.Require, gateAt(beforeRestart, step.plaintextLinks), fallback)
	r.gives("plaintext-link", "a link has fallen back")
	r.gives("", "the restart is meant to end it", onMembers("a", func(m *member) { m.Force = true }))
	r.gives("", "the node is down", stopped("a"))
	inPass(t, nodeconfig.Encrypt, r.ask).gives("", "an earlier pass", fallback)
	ruleOf(t, Secure, nodeconfig.Require, "a", r.ask).gives("", "securing one node", fallback)
	ruleOf(t, MutualTLS, nodeconfig.Require, "a", r.ask).gives("plaintext-link", "a migration of one node", fallback)

	rule{t, r.start, hasCause(cause.RestartNode, beforeRestart, step.plaintextLinks)}.gives(true, "CSM restarts a host")
	rule{t, r.start, hasCause(cause.RestartNode, beforePatch, step.plaintextLinks)}.gives(false, "but no pod")
}

func TestWhichSettingsCannotLink(t *testing.T) {
	type links = nodeconfig.Internode
	plain, accepting := links{Mode: "none"}, links{Mode: "none", Optional: true}
	dialling, requiring := links{Mode: "all", Optional: true}, links{Mode: "all"}
	withOwnCA := func(l links) links { l.Peers = nodeconfig.OnlyPeerCA; return l }

	for _, c := range []struct {
		a, b links
		want bool
	}{
		{plain, plain, true}, {plain, accepting, true}, {accepting, dialling, true}, {dialling, requiring, true}, {requiring, requiring, true},
		{plain, dialling, false}, {accepting, requiring, false},
		{accepting, withOwnCA(accepting), true}, {accepting, withOwnCA(dialling), false}, {requiring, withOwnCA(requiring), false},
	} {
		there, _ := whyNoLink(c.a, c.b)
		back, _ := whyNoLink(c.b, c.a)
		if (there == "") != c.want || (back == "") != c.want {
			t.Errorf("%+v and %+v: got the obstacles %q and %q, want a link: %t", c.a, c.b, there, back, c.want)
		}
	}
}

func TestARestartCutsOffNoPeer(t *testing.T) {
	lost := gateAt(beforeRestart, step.lostLinks)
	unknown := onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Running = nil })

	r := ruleOf(t, MutualTLS, nodeconfig.Encrypt, "a b c", lost)
	r.gives("", "all accept TLS")
	r.gives("peer-cut-off", "one does not", runsAt("c", 0))
	r.gives("", "it will start with TLS", runsAt("c", 0), fileAt("c", 1), stopped("c"))
	r.gives("", "it is cut off already", runsAt("c", 0), runsAt("a", 3))
	r.gives("peer-cut-off", "which is unknown", runsAt("c", 0), unknown)
	r.gives("", "the node does not lose itself", runsAt("a", 0))
	r.gives("", "a peer is away on the way forward", away("c"))

	back := func(level int) rule {
		return ruleOf(t, MutualTLS, level, "a b c", lost, goingBack, runsAt("abc", level+1), away("c"))
	}
	back(nodeconfig.Encrypt).gives("", "the way back keeps TLS")
	back(nodeconfig.Accept).gives("peer-unknown", "it stops dialling with TLS")
	back(0).gives("peer-unknown", "it stops accepting TLS")
	back(0).gives("", "it never did", runsAt("a", 0), onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Running.VerifyEndpoints = true }))

	r = ruleOf(t, MutualTLS, nodeconfig.Encrypt, "a b c", gateAt(beforePass, step.lostLinks), runsAt("c", 0), runsAt("a", 3))
	r.gives("peer-cut-off", "nodes with other settings are judged apart")

	ruleOf(t, MutualTLS, nodeconfig.Accept, "a b", lost).gives("peer-cut-off", "unknown settings are no plaintext", unknown, runsAt("b", 3))

	r = ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", func(s *scene) any { return len(s.linkChanges(s.facts, s.members, s.Level)) })
	r.gives(1, "all change alike")
	r.gives(2, "one gets other settings", onMembers("c", func(m *member) { m.Origin.Internode.VerifyEndpoints = true }))

	edited := onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.File.Internode = "all" })
	r = ruleOf(t, Restart, 1, "a b", lost)
	r.gives("peer-cut-off", "a plain restart loads an edit", edited)
	r.gives("", "its file is unreadable", onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.File = nil }))

	undo := hasCause(cause.LinksEdited, beforeRestart, step.lostLinks)
	rule{t, r.start, undo}.gives(true, "the edit is to blame", edited)
	rule{t, r.start, undo}.gives(false, "the peer's agent is", away("b"), onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Running.Internode = "all" }))
	ruleOf(t, MutualTLS, nodeconfig.Encrypt, "a b", undo).gives(false, "the peer's settings are", runsAt("b", 0))
}

const (
	largeRing      = "abcd efgh ijkl"
	witnessRequest = lastRequest + 1
)

func watching(s *scene) { s.Watching = true }

// witnessing lets these nodes answer a request to witnesses.
func witnessing(nodes string) change {
	return func(s *scene) {
		s.WitnessSeq, s.WitnessAsked = witnessRequest, s.ago(0)
		onMembers(nodes, func(m *member) { m.HealthSeq = witnessRequest })(s)
		onLinks(nodes, func(l *agentv1.LinkCheck) { l.Look = witnessRequest })(s)

		for i := range s.health.Members {
			h := &s.health.Members[i]
			if strings.Contains(nodes, h.Node) {
				h.HealthSeq = witnessRequest
			}
			for j, w := range h.Witnesses {
				if strings.Contains(nodes, w.Node) {
					h.Witnesses[j].HealthSeq = witnessRequest
				}
			}
		}
	}
}

func TestALargeRingAsksWitnessesBeforeEachRestart(t *testing.T) {
	silent := func(node string) change { return onLinks(node, func(l *agentv1.LinkCheck) { l.Look = lastRequest }) }

	r := ruleOf(t, Secure, nodeconfig.Accept, largeRing, gateAt(beforeRestart, step.unhealthyRing), watching)
	r.gives("", "they have answered", witnessing("abc"))
	r.gives("checking", "none was asked")
	r.gives("checking", "the node itself was not", witnessing("abc"), onMembers("a", func(m *member) { m.HealthSeq = 0 }))
	r.gives("checking", "long ago", witnessing("abc"), func(s *scene) { s.WitnessAsked = s.ago(time.Hour) })
	r.gives("checking", "one has not answered", witnessing("abcd"), silent("d"))
	r.gives("busy", "and another objects", witnessing("abcd"), silent("d"), working("e", "stream"))
	r.gives("", "it cannot answer", witnessing("abcd"), silent("d"), away("d"))
	r.gives("", "it has missed an earlier request", witnessing("abcd"), silent("d"), func(s *scene) { s.member("d").HealthSeq += 2 })
	r.gives("checking", "the ring does not watch", witnessing("abc"), func(s *scene) { s.Watching = false })
	r.gives("", "any witness serves within a rack", byRack, done("bc"), witnessing("d"))
	rule{t, r.start, gateAt(beforePatch, step.unhealthyRing)}.gives("", "so does a patch")

	r = ruleOf(t, Secure, nodeconfig.Accept, largeRing, func(s *scene) any {
		s.noteRestart(s.facts, s.member("b"))
		return fmt.Sprint(s.HealthSeq, s.WitnessSeq, " ", s.those(func(m *member) bool { return m.Recent }))
	}, done("ab"), onMembers("a", func(m *member) { m.Recent = true }))
	r.gives("9 0 a", "a restart outdates the ring's answers")
	r.gives("5 0 b", "or those of the witnesses", watching, witnessing("abc"))
	r.gives("5 0 ab", "no witness has seen the previous one", watching)
	r.gives("5 6 a", "a rack keeps its witnesses", watching, witnessing("abc"), byRack)

	asked := func(next string) func(*scene) any {
		return func(s *scene) any {
			s.step(beforeRestart, next).askWitnesses()
			return s.those(func(m *member) bool { return m.HealthSeq == s.index })
		}
	}
	reads := func(member, witness int) change {
		return func(s *scene) { s.health.Members[member].Witnesses[witness].Probe = &ring.RangeProbe{} }
	}
	unwatching := onLinks("j", func(l *agentv1.LinkCheck) { l.Watches = false })

	r = rule{t, ruleOf(t, Secure, nodeconfig.Accept, largeRing, nil).start, asked("a")}
	r.gives("abc", "the node and two neighbours")
	r.gives("ade", "which can answer", stopped("b"), away("c"))
	r.gives("a", "none can", stopped("bcdefghijkl"))
	r.gives("abcefg", "the previous node", onMembers("e", func(m *member) { m.Recent = true }))
	r.gives("abcl", "the readers of its ranges", reads(0, 10), reads(4, 9))
	r.gives("abcj", "an agent that does not watch", unwatching)
	r.gives("abc", "and is away", unwatching, away("j"))
	r.gives("abc", "an objector without an agent", func(s *scene) {
		s.health.Members = append(s.health.Members, ring.MemberHealth{Node: "z", Works: []ring.Work{{}}})
	})
	rule{t, r.start, func(s *scene) any { return s.withNeighbours(s.facts, 0) }}.gives("[a]", "it is not its own neighbour", stopped("bcdefghijkl"))
	rule{t, r.start, asked("cd")}.gives("cde", "one node stands for its rack", byRack, done("ab"))
}

func TestWhomAWaitingRestartAsksAgain(t *testing.T) {
	asks := func(reasons ...Reason) func(*scene) any {
		return func(s *scene) any {
			s.step(beforeRestart, "a").refreshForRestart(reasons)
			return map[[2]bool]string{{true, false}: "all", {false, true}: "witnesses"}[[2]bool{s.HealthSeq == s.index, s.WitnessSeq == s.index}]
		}
	}
	witnessesAgo := func(d time.Duration) change { return func(s *scene) { s.WitnessAsked = s.ago(d) } }
	start := ruleOf(t, Secure, nodeconfig.Accept, largeRing, nil, watching, witnessing("abc"), witnessesAgo(50*time.Second)).start
	waitingFor := func(x Reason) rule { return rule{t, start, asks(x)} }
	end := time.Unix(1, 0)

	r := waitingFor(Reason{Code: "busy"})
	r.gives("witnesses", "a new answer may help")
	r.gives("", "the last is very recent", witnessesAgo(0))
	r.gives("witnesses", "but for another node", witnessesAgo(0), onMembers("a", func(m *member) { m.HealthSeq = 0 }))
	r.gives("all", "the ring does not watch yet", func(s *scene) { s.Watching = false })
	r.gives("all", "or not all of it", unanswered("k"), askedAgo(time.Hour))
	r.gives("", "outside a window", outsideWindow)
	ruleOf(t, Secure, nodeconfig.Accept, "a b c", r.ask).gives("", "a small ring has just answered")

	waitingFor(Reason{Code: "busy", Until: end}).gives("", "the agents report the end of a repair")
	waitingFor(Reason{Code: "hints", Until: end}).gives("", "and that of hints")

	r = rule{t, start, asks(Reason{Code: memberDown, Node: "k"})}
	r.gives("all", "old views list a running node as down", seenDown("k"), askedAgo(time.Hour))
	r.gives("witnesses", "new views do", seenDown("k"))
	r.gives("witnesses", "it has stopped", stopped("k"), askedAgo(time.Hour))
	r.gives("witnesses", "it has just restarted", done("k"), seenDown("k"), askedAgo(time.Hour))
	r.gives("witnesses", "it is a pod", pods("k"), seenDown("k"), askedAgo(time.Hour))
	waitingFor(Reason{Code: "busy", Node: "k"}).gives("witnesses", "another reason holds", seenDown("k"), askedAgo(time.Hour))
}

func TestARunSleepsOnlyIfNothingCanHappen(t *testing.T) {
	sleeps := func(reasons ...Reason) func(*scene) any {
		return func(s *scene) any {
			s.step(beforeRestart, "a").refreshForRestart(reasons)
			return s.Asleep
		}
	}
	window, start := Reason{Code: "window"}, inPass(t, nodeconfig.Accept, nil, outsideWindow).start

	r := rule{t, start, sleeps(window)}
	r.gives(true, "it waits for a window")
	r.gives(false, "a person may restart the node", byHand("a"))
	r.gives(false, "another still restarts", restarting("c"))
	rule{t, start, sleeps(window, Reason{Code: "preparing"})}.gives(false, "the node prepares too")
	rule{t, start, sleeps(Reason{Code: "preparing"})}.gives(false, "it only prepares")

	awaited := func(s *scene) any {
		s.advance(s.facts)
		return s.Awaited
	}
	r = ruleOf(t, MutualTLS, nodeconfig.Accept, largeRing, awaited, watching, witnessing("abc"), ready("a"))
	r.gives("[a]", "a restart begins in a large ring")
	ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", awaited).gives("[]", "a small ring", restarting("a"))

	r = inPass(t, nodeconfig.Accept, func(s *scene) any { return s.hasNews(s.node("a"), s.now) }, restarting("a"))
	r.gives(false, "the awaited node restarts")
	r.gives(true, "it is back", done("a"))
	r.gives(true, "its agent has left", away("a"))
	r.gives(true, "it is removed", func(s *scene) { delete(s.byName, "a") })
	r.gives(false, "it may still begin", ready("a"), func(s *scene) { s.AwaitedUntil = s.ago(-time.Minute) })
	r.gives(true, "it has missed its permission", ready("a"))
}
