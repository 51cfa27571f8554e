package securing

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

const wideRacks = "abcdefgh ijk lmn|o p q"

func nextNodes(s *scene) any { return named(s.nextMembers(s.facts)) }

func seeds(nodes string) change {
	return onNodes(nodes, func(n *storeupdate.NodeStatus) { n.Migration.IsSeed = true })
}

func TestHowManyNodesRestartAtOnce(t *testing.T) {
	whole := func(s *scene) { s.Spec.WholeRacks = true }
	narrow := func(s *scene) { s.width = 1 }
	weakRoles := func(s *scene) { s.hasWeakAuth = true }
	logins := func(s *scene) { s.hasLogins = true }

	r := ruleOf(t, Secure, nodeconfig.Accept, wideRacks, nextNodes, byRack, done("a"))
	r.gives("bc", "one node has tried the settings")
	r.gives("cde", "two have", done("b"))
	r.gives("bcde", "whole racks", whole)
	r.gives("cd", "a node needed no restart", onMembers("b", func(m *member) { m.Done = true }))
	r.gives("bc", "a node is only prepared", ready("b"))
	r.gives("b", "not by rack", func(s *scene) { s.Spec.ByRack = false })
	r.gives("b", "then a repair changes no order", func(s *scene) { s.Spec.ByRack = false }, working("b", "repair"),
		func(s *scene) { s.health.Members[1].Works[0].Detail = "Repair with x" })
	r.gives("", "a rack holds the roles, and a node restarts", weakRoles, logins, restarting("b"))
	r.gives("b", "a rack holds two replicas", narrow, whole)
	r.gives("b", "a rack holds the roles", weakRoles, logins)
	r.gives("bc", "which no node reads", weakRoles)
	r.gives("bc", "the roles survive a rack", logins)

	r.gives("c", "beside a restart", restarting("b"))
	r.gives("", "beside an undo", restarting("b"), inPhase("b", agentv1.StepPhase_STEP_PHASE_RESTORING))
	r.gives("", "beside a restart by hand", byHand("b"), inPhase("b", agentv1.StepPhase_STEP_PHASE_RESTARTING))
	r.gives("", "beside a restart in another rack", restarting("i"), func(s *scene) { s.Last = "a" })
	r.gives("j", "the rack that restarts goes on", restarting("i"))
	r.gives("", "its last node restarts", done("ij"), restarting("k"))

	r.gives("bd", "a node is down", ringWith(), stopped("c"))
	r.gives("h", "it gets no free place", ringWith(), done("bcdef"), stopped("g"))
	r.gives("b", "only such nodes are left", done("adefghijklmnopq"), stopped("bc"))
	r.gives("bd", "a node repairs", working("c", "repair"), func(s *scene) { s.health.Members[2].Works[0].Detail = "Repair with x" })
	r.gives("bc", "all repair", working("c", "repair"))
	r.gives("bc", "the wait for repairs has ended", working("c", "repair"), func(s *scene) {
		s.health.Members[2].Works[0].Detail, s.RepairsSince, s.RepairsRack = "Repair with x", s.ago(time.Hour), "dc0/r0"
	})

	r = ruleOf(t, Secure, nodeconfig.Require, wideRacks, func(s *scene) any { return s.goesByRack(s.facts) }, byRack, weakRoles)
	r.gives(false, "the pass adds logins")
	r.gives(true, "it skips them", skipping(StageLogins))
	r.gives(true, "the goal has none", func(s *scene) { s.Secure = nil })

	r = ruleOf(t, Secure, nodeconfig.Accept, wideRacks, func(s *scene) any { return s.widthOf(s.Spec) })
	r.gives(1, "not by rack")
	r.gives(ring.RackWidth, "by rack", byRack)
	r.gives(1, "whole racks that hold two replicas", byRack, whole, narrow)

	r = ruleOf(t, Secure, nodeconfig.Accept, wideRacks, func(s *scene) any { return s.freePlaces(s.facts) }, byRack, done("a"), restarting("b"))
	r.gives(0, "a rollback waits for the restart", turning)
}

func TestASeedOfEachDatacenterStaysUp(t *testing.T) {
	r := ruleOf(t, Secure, nodeconfig.Accept, wideRacks, nextNodes, byRack, done("a"), ringWith(), seeds("bc"))
	r.gives("bd", "both seeds are next")
	r.gives("bc", "a third is up", seeds("i"))
	r.gives("bd", "the third is in another data centre", seeds("o"))
	r.gives("bd", "the third is down", seeds("h"), stopped("h"))
	r.gives("d", "one restarts", restarting("b"))

	r = ruleOf(t, Secure, nodeconfig.Accept, wideRacks, nextNodes, byRack, done("a"), seeds("b"))
	r.gives("b", "the only seed goes alone")
}

func TestARackHasItsTurn(t *testing.T) {
	r := inPass(t, nodeconfig.Accept, func(s *scene) any { return s.changesRack(s.facts, s.some("c")) }, byRack, done("a"))
	r.gives(true, "after another rack")
	r.gives(false, "after its own", done("d"))
	r.gives(false, "as the first", func(s *scene) { s.Last = "" })
	r.gives(false, "not by rack", func(s *scene) { s.Spec.ByRack = false })

	r = inPass(t, nodeconfig.Accept, func(s *scene) any {
		s.restartNext(s.facts)
		return s.HealthSeq != lastRequest
	}, byRack, done("ab"), ready("cd"), askedAgo(time.Second))
	r.gives(true, "the next rack asks for hints", func(s *scene) { s.Progress = s.ago(0) })
	r.gives(false, "only once")
	r.gives(false, "not within a rack", done("c"), func(s *scene) { s.Progress = s.ago(0) })
}

func TestWhichNodesNeedNotBeUpForARestart(t *testing.T) {
	excused := func(s *scene) any {
		return strings.Join(slices.Sorted(maps.Keys(s.excusedFor(s.facts, s.some("c")))), "")
	}

	r := ruleOf(t, Secure, nodeconfig.Accept, "abcd efg hij", excused, ringWith())
	r.gives("e", "the ring can spare it", stopped("e"))
	r.gives("e", "its agent is away", away("e"))
	r.gives("", "it renews", closing("other-moves", "e"))
	r.gives("", "it is a pod", pods("e"), stopped("e"))
	r.gives("", "it has no agent", seenDown("z"))
	r.gives("", "the ring is unknown", stopped("e"), func(s *scene) { s.topology = ring.Topology{} })

	r.gives("", "its restart may have cut it off", done("e"), seenDown("e"))
	r.gives("e", "it has stopped since", done("e"), stopped("e"))
	r.gives("e", "its agent has left since", done("e"), away("e"))
	r.gives("e", "another has restarted since", done("ef"), seenDown("e"))
	r.gives("", "in the same turn of its rack", byRack, done("ef"), seenDown("e"))
	r.gives("e", "in another rack's", byRack, done("eh"), seenDown("e"))
	r.gives("e", "it has not restarted with its rack", byRack, done("f"), seenDown("e"))

	r.gives("abd", "the rack of the restart", byRack, done("ab"))
	r.gives("", "not after the first restart of a pass", byRack, done("a"))
	r.gives("", "not in a pass that goes one by one", done("ab"))
	r.gives("", "not in another rack's turn", byRack, done("ef"))

	r = inPass(t, nodeconfig.Accept, func(s *scene) any { return s.hasJustRestarted(s.facts, "z") }, done("a"))
	r.gives(false, "a member without an agent")

	r = inPass(t, nodeconfig.Accept, func(s *scene) any { return s.hasJustRestarted(s.facts, "a") }, byRack, done("a"))
	r.gives(false, "a node without a rack, before any restart", onNodes("a", func(n *storeupdate.NodeStatus) { n.Datacenter, n.Rack = "", "" }),
		func(s *scene) { s.Last = "" })
}

func TestANodeThatIsDownRestartsLast(t *testing.T) {
	r := inPass(t, nodeconfig.Accept, nextNodes, ringWith())
	r.gives("b", "the first is down", stopped("a"))
	r.gives("b", "it holds all others", stopped("a"), func(s *scene) { s.topology = ring.Topology{} })

	r = inPass(t, nodeconfig.Accept, func(s *scene) any { return s.isHeldByMissing(s.facts, "a") })
	r.gives(true, "the ring may need it", stopped("c"))
	r.gives(false, "the ring can spare it", stopped("c"), ringWith())
	r.gives(false, "it is coming back from its restart", done("c"), seenDown("c"))
}

func TestWhichNodesEditTheirFilesEarly(t *testing.T) {
	prepared := func(s *scene) any {
		s.step(beforeEdit, "b").prepare()
		return s.those(func(m *member) bool { return m.Step == s.index })
	}

	r := ruleOf(t, Secure, nodeconfig.Accept, "a b c d", prepared)
	r.gives("b", "no node has tried the settings")
	r.gives("bcd", "one has", done("a"))
	r.gives("abcd", "the way back is known to work", goingBack, func(s *scene) { s.Level = nodeconfig.Encrypt; runsAt("abcd", nodeconfig.Encrypt)(s) })
	r.gives("bc", "a pod follows its manifest", done("a"), pods("d"))

	r = ruleOf(t, Secure, nodeconfig.Require, "a b c|d e f", prepared, done("a"), func(s *scene) {
		s.Secure.Canaries, s.Secure.Cleared = []string{"dc0"}, []string{"dc0"}
	})
	r.gives("b", "settings that can cut off clients")
	r.gives("b", "only logins are new", encrypted, done("a"))
	r.gives("bc", "a node that is down", stopped("c"))
	r.gives("b", "a node that only a peer sees down", seenDown("c"))
	r.gives("b", "a node whose agent is away", away("c"))
	r.gives("b", "a client would be cut off", stopped("c"), client("b", ring.Client{}))
	r.gives("b", "its data centre has no canary", stopped("d"))
	r.gives("bd", "and needs none", stopped("d"), skipping(StageLogins))
	r.gives("bd", "all clients are allowed", stopped("d"), allowing(allClients))
}

func TestWhenTheNextPassLeavesANodeBehind(t *testing.T) {
	r := ruleOf(t, Secure, nodeconfig.Encrypt, "a b c", func(s *scene) any { return s.mayLeaveBehind(s.facts) }, done("ab"), ready("c"))
	r.gives(true, "it will start with the settings of this pass", stopped("c"))
	r.gives(false, "it runs")
	r.gives(false, "its stores are missing", stopped("c"), inPhase("c", agentv1.StepPhase_STEP_PHASE_EDITING))
	r.gives(false, "its file is old", stopped("c"), fileAt("c", nodeconfig.Accept))
	r.gives(false, "no node has tried the settings", stopped("c"), onMembers("ab", func(m *member) { m.Step = 0 }))
	r.gives(false, "the roles come next", stopped("c"), func(s *scene) { s.Secure.RolesWritten = false })

	for level, when := range map[int]string{nodeconfig.Accept: "handshakes come next", nodeconfig.Require: "it is the last pass"} {
		ruleOf(t, Secure, level, "a b c", r.ask, done("ab"), ready("c")).gives(false, when, stopped("c"))
	}
}

func TestARestartWaitsForRepairsForALimitedTime(t *testing.T) {
	waitingSince := func(d time.Duration, rack string) change {
		return func(s *scene) { s.RepairsSince, s.RepairsRack, s.Progress = s.ago(d), rack, s.ago(time.Hour) }
	}
	progress := func(s *scene) { s.Progress = s.ago(0) }

	r := inPass(t, nodeconfig.Accept, gateAt(beforeRestart, step.runningRepairs), working("c", "repair"))
	r.gives("busy", "a repair runs")
	r.gives("", "the wait has ended", waitingSince(maxRepairWait, ""))
	r.gives("busy", "it was another node's", waitingSince(maxRepairWait, ""), progress)
	r.gives("", "a rack waits once", byRack, waitingSince(maxRepairWait, "dc0/r0"), progress)
	r.gives("busy", "each rack does", byRack, waitingSince(maxRepairWait, "dc0/r1"))
	r.gives("busy", "and again in the next window", byRack, func(s *scene) { s.RepairsRack = "dc0/r0" })

	r = inPass(t, nodeconfig.Accept, gateAt(beforePatch, step.runningRepairs), working("c", "repair"))
	r.gives("busy", "a patch has its own wait", byRack, waitingSince(maxRepairWait, "dc0/r0"), progress)

	noted := func(x Reason) func(*scene) any {
		return func(s *scene) any {
			s.step(beforeRestart, "a").noteRepairWait([]Reason{x})
			if s.RepairsSince == 0 {
				return "none"
			}
			return s.now.Sub(time.UnixMilli(s.RepairsSince)).String() + s.RepairsRack
		}
	}
	end := time.Unix(1, 0)

	r = inPass(t, nodeconfig.Accept, noted(Reason{Code: "busy", Until: end}))
	r.gives("0s", "the wait begins")
	r.gives("0sdc0/r0", "for a rack", byRack)
	r.gives("1m0s", "it goes on", waitingSince(time.Minute, ""))
	r.gives("none", "the window closes", waitingSince(time.Minute, ""), outsideWindow)
	inPass(t, nodeconfig.Accept, noted(Reason{Code: "busy"})).gives("none", "a stream is no repair")
	inPass(t, nodeconfig.Accept, noted(Reason{Code: "hints", Until: end})).gives("none", "nor are hints")
}
