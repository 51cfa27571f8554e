package securing_test

import (
	"encoding/hex"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// abortedBeforePass3 returns a ring of two whose migration has ended at level 2.
func abortedBeforePass3(t *testing.T) *ring {
	r := newRing(t, 2, plaintext)
	r.nodes[0].clients = client("")
	r.start()
	r.stuckAt("connects in plaintext", "n1 n2 n1 n2")
	r.must(r.set(securing.Abort, nil, nil))
	return r
}

func (n *node) run(s nodeconfig.Settings) { n.file, n.running = s, s }

func TestTheWayBackBeginsAtTheLevelThatTheNodesRun(t *testing.T) {
	r := abortedBeforePass3(t)
	r.nodes[1].run(mutual) // not reported yet, as after a restore
	r.must(r.set(securing.Back, nil, nil))
	r.until(securing.RolledBack)
	r.restarted("n2 n1 n2 n1 n2")
	r.allRun(plaintext)
}

func TestNoNodeGoesBackWhileAPeerRefusesPlaintext(t *testing.T) {
	r := abortedBeforePass3(t)
	n1, n2 := r.nodes[0], r.nodes[1]
	lenient, strict := n2.running, n2.running
	strict.Internode.Optional = false
	n2.run(strict)
	r.must(r.set(securing.Back, nil, nil))
	r.stuckOn(cause.Cause{Code: cause.PeerCutOff, Node: "n2", Others: "n1", Detail: "refuses plaintext"}, "")
	if n1.file != lenient {
		t.Errorf("the file of n1 was changed to %+v", n1.file)
	}

	n2.run(lenient)
	r.untilCause(cause.Cause{Code: cause.Preparing, Node: "n1"})
	n2.running = strict // after the gate
	r.stuckOn(cause.Cause{Code: cause.PeerCutOff, Node: "n2", Others: "n1"}, "")
	n2.running = lenient
	r.until(securing.RolledBack)
	r.allRun(plaintext)
}

func TestABlockerOfALaterPassStopsTheStart(t *testing.T) {
	r := newRing(t, 2, plaintext)
	n1, n2 := r.nodes[0].Instance, r.nodes[1].Instance
	n1.Internode, n2.Internode = &agentv1.TLSSection{Mode: "none"}, &agentv1.TLSSection{Mode: "none", RsaOnly: true}
	n1.Findings = []*agentv1.Finding{{Code: "migration-blocker", Severity: "info", Message: "no folder"}}
	r.turn()
	p := r.plan()
	if b := p.Blockers; len(b) != 2 || b[0].Message != "n1: no folder" || b[1].Code != "peer-needs-rsa" {
		t.Fatalf("%+v", b)
	}
	hash, _ := hex.DecodeString(p.Hash)
	if _, err := r.Start(t.Context(), r.spec, hash, "test", "ada"); !fault.HasReason(err, "migration-blocked") {
		t.Errorf("the start: %v", err)
	}
	n1.Findings, n1.Internode.RsaOnly = nil, true
	r.turn()
	r.start()
}

func TestAnAddressThatTheNamesLackBlocksThePlan(t *testing.T) {
	r := newRing(t, 1, plaintext)
	r.nodes[0].Instance.RpcAddress, r.nodes[0].Instance.BroadcastRpcAddress = "0.0.0.0", "192.0.2.7"
	r.turn()
	const remedy = "run `csm node set-names prod/n1 --ip 10.0.0.1,192.0.2.7 --dns n1.example -T default`"
	if b := r.plan().Blockers; len(b) != 1 || b[0].Remedy != remedy {
		t.Errorf("%+v", b)
	}
}
