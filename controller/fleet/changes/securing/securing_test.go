package securing_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

var mutual = plaintext.After(nodeconfig.Require, false)

func client(tls string) []*agentv1.SeenClient {
	return []*agentv1.SeenClient{{Address: []byte{10, 9, 0, 1}, User: "billing", Driver: "java", DriverVersion: "4.17", Tls: tls, Connections: 1}}
}

func TestEachGateHoldsItsPassAndTheWayBackEndsAtTheOrigin(t *testing.T) {
	r := newRing(t, 3, plaintext)
	n2, n3 := r.nodes[1], r.nodes[2]
	r.spec.Quiet, n2.handshakeError = time.Minute, "unknown ca"
	r.start()
	r.stuckOn(cause.Cause{Code: cause.HandshakeFailed, Node: "n2", Others: "n3 (10.0.1.3)", Detail: "unknown ca"}, "n1 n2 n3")

	n2.handshakeError, n2.clients = "", client("")
	r.until(`client 10.9.0.1 (user "billing", driver "java 4.17") connects in plaintext`)
	n3.plainFrom, n2.clients = "10.0.1.1", nil
	r.stuckAt("client 10.9.0.1", "n1 n2 n3") // it has gone, but was seen in the quiet period
	r.w.Log.Clock.Advance(2 * time.Minute)
	r.stuckOn(cause.Cause{Code: cause.PlaintextLink, Node: "n3", Others: "n1 (10.0.1.1)"}, "")

	r.must(r.set(securing.Resume, nil, []string{"n3"}))
	r.until(securing.Done)
	r.restarted("n3 n1 n2 n3")
	r.allRun(mutual)

	n2.clients = client("TLSv1.3")
	r.must(r.set(securing.Back, nil, nil))
	r.stuckOn(cause.Cause{Code: cause.TLSClient}, "n1 n2 n3 n1 n2 n3")
	r.must(r.set(securing.Resume, []string{"10.9.0.0/16"}, nil))
	r.until(securing.RolledBack)
	r.restarted("n1 n2 n3")
	r.allRun(plaintext)
	if n, err := r.w.Fleet.GetNode(t.Context(), n2.Node); err != nil || len(n.Stores) > 0 {
		t.Errorf("a plaintext node still has stores: %+v, %v", n.Stores, err)
	}
}

func TestTheQuietPeriodCountsOnlyWatchedTime(t *testing.T) {
	r := newRing(t, 1, plaintext.After(nodeconfig.Encrypt, false))
	r.spec.Quiet, r.nodes[0].clientsUnseen = 12*time.Minute, "no login"
	r.start()
	r.stuckOn(cause.Cause{Code: cause.ClientsUnlisted, Node: "n1", Detail: "no login"}, "")
	r.nodes[0].clientsUnseen = ""
	r.untilCause(cause.Cause{Code: cause.QuietPeriod})
	r.w.Log.Clock.Advance(time.Hour) // the controllers were away
	r.stuckOn(cause.Cause{Code: cause.QuietPeriod, Name: "12m", Detail: "pass 1"}, "")
	for range 3 {
		r.w.Log.Clock.Advance(5 * time.Minute)
		r.turn()
		r.turn()
	}
	r.until(securing.Done)
	r.restarted("n1")
}

func TestTLSClientsMustBeConfirmedForCertificatesAndAgainForLogins(t *testing.T) {
	origin := mutual
	origin.Client.ClientAuth = "false"
	r := newRing(t, 1, origin)
	r.spec.Goal, r.nodes[0].clients = securing.Logins, client("TLSv1.3")
	if p := r.plan(); len(p.Passes) != 2 || p.Passes[0].Number != 3 || len(p.Passes[0].Nodes[0].Changes) != 1 {
		t.Fatalf("%+v", p)
	}
	r.start()
	for _, restarts := range []string{"", "n1"} {
		r.stuckOn(cause.Cause{Code: cause.TLSClient}, restarts)
		r.must(r.set(securing.Resume, []string{"10.9.0.1"}, nil))
		r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n1"})
	}
	r.until(securing.Done)
	r.allRun(plaintext.After(nodeconfig.Logins, false))
}

func TestAFailedNodeHaltsAndTheWayBackRestartsOnlyWhatChanged(t *testing.T) {
	r := newRing(t, 3, plaintext)
	r.nodes[0].fails = true
	r.start()
	r.stuckAt("n1 failed: the hook failed", "n1")
	r.allRun(plaintext) // the others wait for the first node

	r.nodes[0].fails, r.nodes[1].fails = false, true
	r.must(r.set(securing.Resume, nil, nil))
	r.stuckAt("n2 failed", "n1 n2")
	r.must(r.set(securing.Back, nil, nil))
	r.until(securing.RolledBack)
	r.restarted("n1")
	r.allRun(plaintext)
}

func TestAFileThatIsPutBackHaltsAndIsWrittenAgainWithoutARestart(t *testing.T) {
	r := newRing(t, 2, plaintext)
	r.start()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n2"})
	r.turn()
	r.nodes[0].file = plaintext
	r.stuckAt("the TLS settings of n1 were changed outside of the migration", "n1 n2")
	r.must(r.set(securing.Resume, nil, nil))
	r.until(securing.Done)
	r.restarted("n1 n2 n1 n2")
}

func TestNoNodeRestartsWhileAMemberIsDownHasNoAgentOrAllIsPaused(t *testing.T) {
	r := newRing(t, 3, plaintext)
	r.start()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n1"})
	r.turn()
	r.nodes[2].down = true
	r.stuckAt("n3 is down", "n1")
	r.nodes[2].down, r.strangers = false, 1
	r.stuckOn(cause.Cause{Code: cause.AgentLacking, Node: "10.0.1.4"}, "")
	r.must(r.set(securing.Pause, nil, nil))
	r.strangers = 0
	r.join(plaintext)
	r.stuckAt("paused", "")
	r.must(r.set(securing.Resume, nil, nil))
	r.until(securing.Done)
	r.restarted("n4 n2 n3 n1 n4 n2 n3 n1 n4 n2 n3")
	r.allRun(mutual)
}

func TestGoingBackWaitsForTheRestartThatHasBegun(t *testing.T) {
	r := newRing(t, 2, plaintext)
	r.start()
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n2"})
	r.turn()
	r.must(r.set(securing.Back, nil, nil))
	if m := r.status(); len(m.Awaits) != 1 || m.Awaits[0].Code != "restarting" {
		t.Fatalf("%+v", m.Awaits)
	}
	r.until(securing.RolledBack)
	r.restarted("n1 n2 n1 n2")
	r.allRun(plaintext)
}

func TestARackRestartsTogetherOnlyIfThatIsSafe(t *testing.T) {
	r := newRing(t, 2, mutual)
	r.spec.Goal, r.spec.ByRack = securing.Restart, true
	if b := r.plan().Blockers; len(b) != 1 || b[0].Code != "rack-unsafe" {
		t.Fatalf("%+v", b)
	}
	r = newRing(t, 6, mutual)
	r.spec.Goal, r.spec.ByRack = securing.Restart, true
	r.start()
	r.until(securing.Done)
	r.restarted("n1 n4 n2+n5 n3+n6")
}

func TestWithoutAHookTheOperatorIsToldWhichNodeIsNext(t *testing.T) {
	r := newRing(t, 2, plaintext)
	r.nodes[0].facts.Hook = false
	r.start()
	r.stuckOn(cause.Cause{Code: cause.RestartByHand, Node: "n1"}, "")
	r.nodes[0].facts.Phase = agentv1.StepPhase_STEP_PHASE_RESTARTING
	r.untilCause(cause.Cause{Code: cause.Restarting, Node: "n2"})
}

func TestAPlanNamesWhatBlocksIt(t *testing.T) {
	r := newRing(t, 3, plaintext)
	hash := make([]byte, 32)
	if _, err := r.Start(t.Context(), r.spec, hash, "test", "ada"); !fault.HasReason(err, "plan-stale") {
		t.Errorf("a wrong hash: %v", err)
	}
	r.spec.Goal = securing.Logins
	r.nodes[0].facts.Problem, r.nodes[1].file, r.nodes[2].Instance.CassandraVersion = "an anchor", mutual, "5.0.6"
	r.turn()
	blockers := r.plan().Blockers
	for i, want := range []string{"n1: an anchor", "n2: cassandra.yaml was changed after Cassandra started", "n3: logins by certificate need"} {
		if len(blockers) != 3 || !strings.HasPrefix(blockers[i].Message, want) {
			t.Fatalf("no %q in %+v", want, blockers)
		}
	}
	if _, err := r.Start(t.Context(), r.spec, hash, "test", "ada"); !fault.HasReason(err, "migration-blocked") {
		t.Errorf("a blocked plan: %v", err)
	}
}
