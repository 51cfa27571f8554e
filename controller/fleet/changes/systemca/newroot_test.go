package systemca_test

import (
	"encoding/hex"
	"slices"
	"testing"

	fleetphases "github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

var keyLost = systemca.NewRoot{KeyLost: true}

// startCommand returns a command that brings a root with a software key, under the hash of another plan.
func (w *world) startCommand(planned systemca.NewRoot, made authority.SuccessionOptions) *clusterv1.StartSystemRotation {
	w.t.Helper()
	p, err := w.Plan(ctx, planned)
	w.must(err)
	hash, err := hex.DecodeString(p.Hash)
	w.must(err)
	s, err := w.authorities.Succeed(ctx, made, "test")
	w.must(err)
	return &clusterv1.StartSystemRotation{Root: s.Root, NewWithOld: s.NewWithOld, OldWithNew: s.OldWithNew, PlanHash: hash, Reason: "test"}
}

func TestAPlanCoversTheChoicesForTheKey(t *testing.T) {
	w := newWorld(t)
	w.refused(w.propose(w.startCommand(systemca.NewRoot{KeyProtection: "hsm"}, authority.SuccessionOptions{})), "plan-hash")
	w.refused(w.propose(w.startCommand(systemca.NewRoot{}, authority.SuccessionOptions{KeyLost: true})), "plan-hash")
}

func TestARotationWithoutTheOldKeyCannotGoBack(t *testing.T) {
	w := newWorld(t)
	p, err := w.Plan(ctx, keyLost)
	w.must(err)
	r, err := w.Start(ctx, keyLost, p.Hash, "lost", "test")
	w.must(err)

	w.want(w.reissue(r), fleetphases.Reissued)
	_, err = w.Control(ctx, r.Name, "rollback", "test", "test")
	w.refused(err, "key-lost")
}

func TestWithoutTheOldKeyAnAbsentAgentBlocksTheReissue(t *testing.T) {
	for _, lost := range []bool{false, true} {
		v := systemca.View{Phase: fleetphases.Distribute, KeyLost: lost, Identities: []systemca.Identity{{Kind: systemca.Agent, Name: "n1"}}}
		reasons := systemca.All().Ask(systemca.StepReissue, v)

		if got := slices.ContainsFunc(reasons, func(r systemca.Reason) bool { return r.Code == "agent-trusts" }); got != lost {
			t.Errorf("key lost %v: got blocked %v, want %v", lost, got, lost)
		}
	}
}
