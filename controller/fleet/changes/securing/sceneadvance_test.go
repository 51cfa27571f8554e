package securing

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// decided asks for the state, the level, the nodes that may restart, and the waits after one decision.
func decided(s *scene) any {
	waits := s.advance(s.facts)
	mayRestart := s.those(func(m *member) bool { return m.Until != 0 })
	return strings.TrimSpace(fmt.Sprintf("%s %d [%s] %s", s.State, s.Level, mayRestart, codes(waits)))
}

func inState(state string) change { return func(s *scene) { s.State, s.Note = state, "first" } }

func inOneRack(s *scene) {
	onNodes(named(s.members), func(n *storeupdate.NodeStatus) { n.Rack = "r0" })(s)
}

func TestARunRestartsOnlyWhileAllIsWell(t *testing.T) {
	failed := all(inPhase("a", agentv1.StepPhase_STEP_PHASE_FAILED), permitted("a"))
	expired := func(s *scene) { s.member("a").Until = s.ago(time.Minute) }

	r := ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", decided, ready("abc"))
	r.gives("running 1 [a] restarting", "all is well")
	r.gives("aborted 1 []", "it has ended", inState(Aborted), func(s *scene) { s.Ended = 1 })
	r.gives("aborted 1 []", "each member was replaced", func(s *scene) { s.members = nil })
	r.gives("halted 1 [] halted", "it is halted", inState(Halted))
	r.gives("halted 1 [] halted", "a node fails", failed)
	r.gives("running 1 [] frozen", "the next node is frozen", func(s *scene) { s.frozen["a"] = "frozen" })
	r.gives("running 1 [] restart-by-hand", "it has no hook", byHand("a"))
	r.gives("running 1 [] preparing", "its report is of an earlier step", onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Step = 3 }))

	r.gives("running 1 [a] restarting", "a node has a permission", permitted("a"))
	r.gives("running 1 [a] restarting", "it restarts for longer than that", restarting("a"), expired)
	r.gives("running 1 [a] restarting", "its agent may have begun unseen", permitted("a"), expired, away("a"))
	r.gives("running 1 [] frozen", "it has missed the permission", permitted("a"), expired, func(s *scene) { s.frozen["a"] = "frozen" })
	r.gives("running 1 [a] restarting", "it still has time", permitted("a"), func(s *scene) { s.frozen["a"] = "frozen" })

	r.gives("running 1 [bc] restarting restarting", "a rack has a free place", byRack, done("a"), restarting("b"), inOneRack)
	r.gives("running 1 [c] restarting", "the last node restarts", byRack, done("ab"), restarting("c"))
	r.gives("running 1 [a] restarting", "no gate is asked while no place is free", restarting("a"), outsideWindow)

	r.gives("halted 1 [] halted", "a file is put back", done("a"), fileAt("a", 0))
	r.gives("halted 1 [] halted", "a node has started with an old file", done("a"), runsAt("a", 0), fileAt("a", 1))
	r.gives("running 1 [b] restarting", "its running settings are unknown", done("a"), onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Running = nil }))

	r = ruleOf(t, MutualTLS, nodeconfig.Accept, "ab c d", func(s *scene) any {
		s.advance(s.facts)
		return fmt.Sprint(s.those(func(m *member) bool { return m.Until != 0 }), " ", s.Last, " ", s.HealthSeq != lastRequest)
	}, ready("abcd"), byRack)
	r.gives("a a false", "a permission begins the turn of a rack")
	r.gives("  true", "the ring is asked while a person restarts", byHand("a"), askedAgo(time.Minute))
	r.gives("b b false", "but not while a hook does", done("a"), askedAgo(time.Minute))

	r = ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", func(s *scene) any {
		s.noteReports(s.facts)
		return s.State + " " + s.Note
	}, failed)
	r.gives("halted first", "the first cause stays", inState(Halted))
	r.gives("running ", "a rollback has answered the failure", turning)
	r.gives("running ", "the failure is from before the node's step", onMembers("a", func(m *member) { m.Step = 0 }),
		onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Step = 0 }))
}

func TestWhichNodesCountAsRestarting(t *testing.T) {
	phase := agentv1.StepPhase_STEP_PHASE_RESTARTING

	r := inPass(t, nodeconfig.Accept, func(s *scene) any { return named(s.restartingMembers(s.facts)) }, inPhase("a", phase))
	r.gives("a", "it reports a restart")
	r.gives("", "it has stopped without a permission", stopped("a"))
	r.gives("a", "a person restarts it", stopped("a"), byHand("a"))
	r.gives("a", "it undoes its edit", stopped("a"), inPhase("a", agentv1.StepPhase_STEP_PHASE_RESTORING))

	r = inPass(t, nodeconfig.Accept, func(s *scene) any { return s.restartReasons(s.facts)[0].Cause.Code }, restarting("a"))
	r.gives(cause.RestartUnseen, "its agent needs a person", away("a"))

	r = inPass(t, nodeconfig.Accept, func(s *scene) any {
		s.noteReports(s.facts)
		return s.Last
	}, restarting("a"), inPhase("c", agentv1.StepPhase_STEP_PHASE_DONE))
	r.gives("a", "the turn stays with the last permission")
	r.gives("c", "it follows a restart by hand", byHand("c"))
}

func TestWhatComesBetweenTwoPasses(t *testing.T) {
	lacksRoles := func(s *scene) { s.Secure.RolesWritten = false }
	asked := func(s *scene) { s.Handshake = true }

	r := ruleOf(t, Secure, nodeconfig.Accept, "a b c", decided, done("abc"))
	r.gives("running 1 [] checking", "the agents try handshakes")
	r.gives("running 2 [] preparing", "they have", asked)
	r.gives("running 1 [] checking", "they were only watching", asked, func(s *scene) { s.Watching = true })
	r.gives("running 1 [] "+PasswordsNeeded, "the roles", lacksRoles)
	r.gives("running 1 [] not-running", "their repair needs each node", lacksRoles, stopped("c"))
	r.gives("running 1 [] "+PasswordsNeeded, "without a repair", lacksRoles, stopped("c"), skipping(StageReplication))

	r = ruleOf(t, Secure, nodeconfig.Accept, "a b c", func(s *scene) any {
		s.advance(s.facts)
		return s.HealthSeq != lastRequest
	}, done("abc"), lacksRoles, askedAgo(time.Hour))
	r.gives(true, "the ring is asked while the roles wait")
	r.gives(false, "but not outside a window", outsideWindow)

	r = ruleOf(t, MutualTLS, nodeconfig.Encrypt, "a b c", func(s *scene) any {
		s.advance(s.facts)
		return fmt.Sprint(s.Level, s.Excused)
	}, done("ab"), ready("c"), allowing(allClients))
	r.gives("3 [all]", "the next pass leaves a node behind, and keeps the consent", stopped("c"))

	r = ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", func(s *scene) any {
		s.leavePass(s.facts)
		return s.Level
	}, done("abc"))
	r.gives(1, "a file that is ahead skips no gate", fileAt("a", nodeconfig.Require))

	r = ruleOf(t, MutualTLS, nodeconfig.Encrypt, "a b c", func(s *scene) any {
		s.beginPass(s.facts, nodeconfig.Encrypt)
		return s.those(func(m *member) bool { return m.Done })
	})
	r.gives("a", "only a node whose file and process have the settings is done", runsAt("ab", 2), fileAt("b", 1), fileAt("c", 2))
}

func TestARollbackBeginsWhereTheNodesAre(t *testing.T) {
	ask := func(s *scene) any {
		s.advance(s.facts)
		return s.Level
	}

	r := ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", ask, runsAt("abc", nodeconfig.Encrypt), allowing(allClients))
	r.gives(1, "they are ahead of a restored state", turning)

	r = ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", func(s *scene) any { return s.isOvertaken(s.facts) }, runsAt("a", nodeconfig.Require))
	r.gives(true, "a pod has got an earlier patch", goingBack)
	r.gives(false, "the rollback has not begun", turning)
	r.gives(false, "the run goes forward")
	r.gives(false, "it has yet to go back", goingBack, runsAt("a", nodeconfig.Encrypt))

	r = ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", ask, runsAt("abc", nodeconfig.Require), goingBack, allowing(allClients))
	r.gives(2, "it turns again")
}

func TestPodsGetOnePatchForEachPass(t *testing.T) {
	r := ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", decided, pods("abc"))
	r.gives("running 1 [] apply-patch", "all gates are open")
	r.gives("running 1 [] frozen", "one is closed", func(s *scene) { s.frozen["a"] = "frozen" })
	r.gives("running 0 [] frozen", "also on the way back", goingBack, runsAt("abc", 1), func(s *scene) { s.Level, s.frozen["a"] = 0, "frozen" })
	r.gives("running 1 [] pods-restart", "one has the patch", fileAt("a", 1))
	r.gives("done 3 []", "all run with the last", runsAt("abc", nodeconfig.Require), func(s *scene) { s.Level = nodeconfig.Require })
	r.gives("running 1 [a] restarting", "a host restarts first", byRack, onNodes("ac", func(n *storeupdate.NodeStatus) { n.Migration.Doors = nil }),
		done("c"), restarting("a"))
	r.gives("running 1 [] apply-patch", "one never needed it", onMembers("a", func(m *member) { m.Origin = m.Origin.After(1, false) }), done("a"))
	r.gives("running 1 [] apply-patch", "a host has the settings", onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Doors = nil }), done("a"))
	r.gives("running 1 [] preparing", "a restart without a change is a step", onMembers("a", func(m *member) { m.Force = true }))

	r = ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", func(s *scene) any { return s.hasNewPod(s.facts, s.member("a")) }, pods("a"), runsAt("a", 1))
	r.gives(true, "it runs with the patch")
	r.gives(false, "it is counted already", done("a"))
	r.gives(false, "it has stopped", stopped("a"))
	r.gives(false, "its process is the old one", runsAt("a", 0), fileAt("a", 1))
	r.gives(false, "its file is the old one", fileAt("a", 0))
	r.gives(false, "the run is turning", turning)

	r = ruleOf(t, Secure, nodeconfig.Require, "a b c", nextNodes, pods("c"))
	r.gives("", "hosts wait for the logins of pods")
	r.gives("a", "but for nothing else", skipping(StageLogins))
}

func TestAPodThatMayHaveJustStartedIsNoBlocker(t *testing.T) {
	turned := func(code string) func(*scene) any {
		return func(s *scene) any { return s.waitForNewPod(Reason{Code: code, Node: "a"}).Code }
	}
	noVersion := onNodes("a", func(n *storeupdate.NodeStatus) { n.Version = "" })

	r := inPass(t, 0, turned("not-running"), stopped("a"))
	r.gives("checking", "a pod", pods("a"))
	r.gives("not-running", "a host")
	r.gives("not-running", "a member without an agent", func(s *scene) { delete(s.byName, "a") })

	r = inPass(t, 0, turned("version"), pods("a"))
	r.gives("checking", "its release is unknown", noVersion)
	r.gives("version", "it is known")
	r.gives("version", "it has stopped", noVersion, stopped("a"))
}

func TestAPatchOfALaterPassIsNoticed(t *testing.T) {
	lead := func(s *scene) any { return s.leadOf(s.facts, s.member("a"), s.laterPasses()) }

	r := ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", lead)
	r.gives(2, "two passes ahead", fileAt("a", nodeconfig.Require))
	r.gives(0, "the later passes change nothing for it", onMembers("a", func(m *member) { m.Origin = m.Origin.After(3, false) }), fileAt("a", 1))
	r.gives(1, "one pass further back", goingBack, fileAt("a", 0))
	r.gives(0, "the rollback has not begun", turning, fileAt("a", 0))

	ruleOf(t, Restart, 0, "a b c", func(s *scene) any { return s.laterPasses() }).gives("[]", "a restart has no patch")
}

func TestAWeakenedNodeThatHasLostItsRingRestartsFirst(t *testing.T) {
	secured := stockSettings.After(nodeconfig.Require, false)
	loads := func(nodes string, x settings) change {
		return onNodes(nodes, func(n *storeupdate.NodeStatus) { n.Migration.File, n.Migration.Running = x.Proto(), x.Proto() })
	}
	weakened := onMembers("c", func(m *member) { m.Weakened = true })
	optional, ownCA := secured, secured
	optional.Internode.Optional, ownCA.Internode.Peers = true, nodeconfig.OnlyPeerCA

	r := ruleOf(t, MutualTLS, 0, "a b c", func(s *scene) any { return s.isCutOff(s.facts, s.member("c")) },
		from(secured), weakened, loads("c", stockSettings))
	r.gives(true, "it dials in plaintext")
	r.gives(true, "it trusts another CA", loads("c", secured), onMembers("c", func(m *member) { m.Origin = ownCA }))
	r.gives(false, "it only accepts plaintext", loads("c", optional))
	r.gives(false, "its peers accept plaintext", loads("ab", optional))
	r.gives(false, "their settings are unknown", away("ab"))
	r.gives(false, "its own are unknown", away("c"))
	r.gives(false, "it was not weakened at the start", onMembers("c", func(m *member) { m.Weakened = false }))
	r.gives(false, "it is mended", onMembers("c", func(m *member) { m.Done = true }))
	r.gives(false, "in a later pass", func(s *scene) { s.Level = 1 })
	r.gives(false, "on the way back", goingBack)

	r = ruleOf(t, MutualTLS, 0, "a b c", func(s *scene) any { return codes(s.step(beforeRestart, "c").judge()) },
		from(secured), weakened, loads("c", stockSettings), ready("c"), seenDown("a"), unanswered("b"))
	r.gives("", "the ring cannot be healthy before")
	r.gives("frozen", "a freeze still holds it", func(s *scene) { s.frozen["c"] = "frozen" })
	r.gives(memberDown, "any other restart waits for the ring", onMembers("c", func(m *member) { m.Weakened = false }))

	r = ruleOf(t, MutualTLS, 0, "a b c", nextNodes, from(secured), weakened, loads("c", stockSettings))
	r.gives("c", "it goes first")
	r.gives("a", "unless its manifest mends it", pods("c"))

	r = ruleOf(t, MutualTLS, 0, "a b c", func(s *scene) any { return s.firstPass() }, weakened)
	r.gives(0, "a pass mends it")
	r.gives(1, "the way back does not weaken it again", goingBack)

	requiring := func(names ...string) change { return func(s *scene) { s.required, s.facts.model = names, secured } }
	mended := func(s *scene) any {
		onMembers(named(s.members), func(m *member) { m.Done = true })(s)
		s.markWeakened(s.facts)
		return fmt.Sprint(s.those(func(m *member) bool { return m.Weakened }), " ", s.needsPasses())
	}
	tls := requiring(nodeconfig.InternodeTLS)

	r = ruleOf(t, MutualTLS, 0, "a b c", mended, from(secured))
	r.gives("c false", "one node has lost TLS", tls, loads("c", stockSettings))
	r.gives("c false", "its file was repaired after its start", tls, loads("c", stockSettings), fileAt("c", 0))
	r.gives("c false", "only its file has", tls, loads("c", stockSettings), onNodes("c", func(n *storeupdate.NodeStatus) { n.Migration.Running = secured.Proto() }))
	r.gives(" false", "its file is unreadable", tls, onNodes("c", func(n *storeupdate.NodeStatus) { n.Migration.File = nil }))
	r.gives(" true", "the ring would split", tls, loads("abc", stockSettings))
	r.gives("abc false", "no link is concerned", requiring(nodeconfig.ClientTLS), loads("abc", stockSettings))
	r.gives(" true", "the ring has lost its peer CA", requiring(nodeconfig.NodesOnly))
	r.gives(" false", "it has not", requiring(nodeconfig.NodesOnly), loads("abc", ownCA))
	ruleOf(t, MutualTLS, 0, "a", mended, tls).gives("a false", "one node has no ring to lose")

	r = ruleOf(t, MutualTLS, 0, "a b c", func(s *scene) any {
		p := planRestoring(PlannedNode{}, s.member("c"), s.node("c"))
		return fmt.Sprint(len(p.Changes) > 0, len(p.Loads) > 0)
	}, from(secured))
	r.gives("true true", "the plan names what it restores", loads("c", stockSettings))

	weaker := gateAt(beforeRestart, step.weakerFiles)
	r = ruleOf(t, Restart, 1, "a b c", weaker, from(secured), loads("a", stockSettings))
	r.gives("would-weaken", "an edit since the plan")
	r.gives("would-weaken", "an edit before the plan, of a required protection", from(stockSettings), tls)
	r.gives("", "an unreadable file", onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.File = nil }))

	r = ruleOf(t, MutualTLS, 1, "a b c", weaker, from(secured), loads("a", stockSettings))
	r.gives("", "a migration writes the file itself")
	r.gives("would-weaken", "a required protection", tls)
	r.gives("", "a rollback", tls, goingBack)
	inPass(t, 1, weaker, tls).gives("", "securing")
}

func TestARunKeepsThePromiseOfItsPlan(t *testing.T) {
	promising := func(named ...string) change { return func(s *scene) { s.Promise = &promise{Named: named} } }
	small := func(s *scene) { s.datacenterSizes = nil }
	rolesFirst := func(s *scene) { s.hasLogins, s.Secure.RolesWritten, s.Secure.ThroughAgents = true, false, true }
	needsKeyspaces := func(s *scene) { s.Promise = &promise{NeedsKeyspaces: true} }
	keepsLogins := func(s *scene) { s.KeepsLogins = true }

	r := inPass(t, 0, func(s *scene) any { return s.newPromise(s.facts) })
	r.gives("<nil>", "the ring is unknown")
	r.gives("&{[] false}", "nothing is lost", ringWith())
	r.gives("&{[] true}", "the agents will get a login", rolesFirst, onNodes("abcdefghi", func(n *storeupdate.NodeStatus) { n.Migration.CanRelay = true }))

	r = inPass(t, 1, gateAt(beforeRestart, step.unnamedOutages), ringWith("shop"))
	r.gives("outage-unplanned", "a new keyspace", promising())
	r.gives("", "the plan has named it", func(s *scene) { s.Promise = s.newPromise(s.facts) })
	r.gives("", "it has promised nothing")
	r.gives("", "the way back", promising(), goingBack)
	r.gives("", "a small data centre", promising(), small)

	r = inPass(t, 1, gateAt(beforeRestart, step.unreadKeyspaces), needsKeyspaces)
	r.gives("outage-unknown", "no agent has read them")
	r.gives("", "one has", ringWith())
	r.gives("", "the plan knew them", promising())
	r.gives("", "the way back", goingBack)
	r.gives("", "a small data centre", small)
	r.gives("", "the agents have no login yet", rolesFirst)

	r = inPass(t, nodeconfig.Require, gateAt(beforeRestart, step.lostLogins), ringWith("system_auth"), keepsLogins)
	r.gives("outage-unplanned", "the roles have one replica")
	r.gives("", "they have enough", ringWith())
	r.gives("", "the plan has named that", func(s *scene) { s.KeepsLogins = false })
	r.gives("", "no node reads them", skipping(StageLogins))
	r.gives("", "a small data centre", small)

	r = inPass(t, nodeconfig.Require, func(s *scene) any { return fmt.Sprint(s.giveUpPromise(s.facts), s.Promise != nil, s.KeepsLogins) }, keepsLogins)
	r.gives("true false true", "data comes first", promising(), ringWith("shop", "system_auth"))
	r.gives("true false true", "so does an unknown loss", needsKeyspaces)
	r.gives("true true false", "logins", promising(), ringWith("system_auth"))

	names := func(n PlannedNode) func(*scene) any {
		return func(s *scene) any {
			return s.namesLoginOutage(s.facts, []PlannedPass{{Number: nodeconfig.Require, Nodes: []PlannedNode{n}}})
		}
	}
	r = inPass(t, 0, names(PlannedNode{Node: "a"}), ringWith("system_auth"), skipping(StageReplication))
	r.gives(true, "a restart loses the roles")
	r.gives(false, "it does not", ringWith())
	r.gives(false, "only in a small data centre", small)
	rule{t, r.start, names(PlannedNode{Node: "a", NoRestart: true})}.gives(false, "the node does not restart")
}

func TestTheEditIsWhatTheAgentWouldWrite(t *testing.T) {
	keys := func(s *scene) any {
		var keys []string
		for _, c := range changesOn(s.node("a"), []nodeconfig.KeyChange{{Section: nodeconfig.InternodeSection, Key: "keystore", To: "new"},
			{Section: nodeconfig.EnvFile, Key: nodeconfig.JMXClosed}, {Section: nodeconfig.EnvFile, Key: "other"}, {Key: nodeconfig.JMXClosed}}) {
			keys = append(keys, c.Key)
		}
		return len(keys)
	}
	outbound := onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Doors.HasOutboundKeystore = true })
	noFile := onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.File = nil })

	r := inPass(t, nodeconfig.Require, keys)
	r.gives(4, "a plain node")
	r.gives(3, "JMX is local already", onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Doors.JmxNeedsNoLine = true }))
	r.gives(5, "an outbound keystore follows", outbound)
	r.gives(4, "the agent removes an unused one", outbound, fileAt("a", 0))
	r.gives(4, "an unreadable file", outbound, noFile)

	r = inPass(t, nodeconfig.Require, func(s *scene) any { return len(s.missingChanges(s.member("a"), s.node("a"))) > 0 })
	r.gives(true, "an old file")
	r.gives(false, "an unreadable file", noFile)
}

func TestADriftNamesTheFlagThatTheControllersKnow(t *testing.T) {
	r := ruleOf(t, MutualTLS, nodeconfig.Accept, "a b c", func(s *scene) any {
		s.noteReports(s.facts)
		return strings.Contains(s.Note, "--out-dir")
	}, done("a"), fileAt("a", 0))
	r.gives(true, "after the upgrade")
	r.gives(false, "with controllers of 1.2", before13)
}

func TestANodeWhoseStepHasFailedRestartsFirst(t *testing.T) {
	failed := onNodes("c", func(n *storeupdate.NodeStatus) { n.Migration.AwaitsRetry = true })

	r := inPass(t, nodeconfig.Accept, func(s *scene) any { return s.those(func(m *member) bool { return s.mayBeBroken(s.facts, m) }) })
	r.gives("c", "it runs", failed)
	r.gives("", "it is down, and so counts as missing", failed, stopped("c"))
	r.gives("", "the way back", failed, goingBack)
	r.gives("", "with controllers of 1.2", failed, before13)

	inPass(t, nodeconfig.Accept, func(s *scene) any { return named(s.nextMembers(s.facts)) }).gives("c", "before the canary", failed)
}

func TestARunWithoutAPromiseNeedsNoKeyspaces(t *testing.T) {
	inPass(t, nodeconfig.Accept, func(s *scene) any { return s.whyUnchecked(s.facts, s.member("a")) }).gives("", "none is known")
}

func TestARollbackSeesThatASingleNodeHasGotAPeer(t *testing.T) {
	r := ruleOf(t, Secure, nodeconfig.Require, "a b", func(s *scene) any {
		s.Secure.Alone = true
		s.beginRollback(s.facts)
		return s.Secure.Alone
	})
	r.gives(false, "while a node restarts", restarting("a"))
}

func TestThePlanWarnsThatItEndsAnAdoption(t *testing.T) {
	r := inPass(t, 0, func(s *scene) any {
		var a advice
		draftOf(s, nil).warnOfPeerCA(&a)
		return len(a.warnings)
	})
	r.gives(0, "no adoption")
	r.gives(1, "an adoption that can still go back", func(s *scene) { s.Secure.EndsAdoption = true })
}

func TestOnlyAStageWithRolesDelaysTheFiles(t *testing.T) {
	p := SecureProgress{Stages: []SecureStage{{State: "pending"}, {State: "done", WritesRoles: true}}}
	if p.hasRolesToWrite() {
		t.Error("got roles to write, want none")
	}
}
