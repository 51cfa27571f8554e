package rotation_test

import (
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

func TestARingLeavesARevokedRootAndCannotReturn(t *testing.T) {
	t.Parallel()
	w := urgent(t, rotation.Rollouts{}, true)
	ca, err := w.authorities.Get(ctx, old)
	w.must(err)
	sum := sha256.Sum256(ca.Anchor().Raw)
	_, err = w.log.Propose(ctx, state.Proposal{Actor: ann,
		Command: &clusterv1.RevokeCertificate{Name: ledger.Name(ca.Tenant, sum[:]), Reason: uint32(ledger.KeyCompromise)}})
	w.must(err)
	start := func(to string) (string, error) {
		p, err := w.rotations.Plan(ctx, w.wanted(to))
		if err != nil {
			return "", err
		}
		r, err := w.rotations.Start(ctx, w.wanted(to), p.Hash, 0, "revoked", ann, "links")
		return r.Name, err
	}
	name, err := start(young)
	w.must(err)
	w.run(40)
	phaseIs(t, w.get(name), phases.Done)
	if _, err := start(old); err == nil || !strings.Contains(err.Error(), "revoked") {
		t.Errorf("a rotation to the revoked CA: %v", err)
	}
}
