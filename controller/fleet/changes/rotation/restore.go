package rotation

import (
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// ForgetWaves makes the cluster's rotation start new waves for the members that need them. Call it only in Apply.
func ForgetWaves(a *state.Apply, cluster string) error {
	r, ok, err := runningRotation(a.Context(), a.Querier(), cluster)
	if err != nil || !ok {
		return err
	}
	if _, err := a.Exec(`UPDATE rotations SET rollout = '', revision = ? WHERE name = ?`, a.Index, r.name); err != nil {
		return err
	}
	return addEvent(a, r, "the system was restored: waiting for `csm backup resume`")
}

// KeepNewCA lets the new CA sign a store's next leaf if the rotation is reissuing. The store may have got its leaf from
// that CA after the backup, and must not go back. Call it only in Apply.
func KeepNewCA(a *state.Apply, cluster, node, store string) error {
	r, ok, err := runningRotation(a.Context(), a.Querier(), cluster)
	if err != nil || !ok || r.phase != phases.Reissue {
		return err
	}
	return storeupdate.SetAuthority(a, node, store, r.after)
}

// FollowRetire records that a ring has moved to the authority successor and retired some anchors, after the backup. The gates
// held in the lost period, so a running rotation skips to the phase that removes anchors. Call it only in Apply.
func FollowRetire(a *state.Apply, cluster, successor string, retired [][]byte) error {
	ctx, q := a.Context(), a.Querier()
	t, err := trust.TrustOf(ctx, q, cluster)
	if err != nil {
		return err
	}
	next, err := authority.InState(ctx, q, successor)
	if err != nil {
		return err
	}
	if _, err := trust.AddAnchors(a, cluster, next.Roots(a.Now)); err != nil {
		return err
	}
	if err := trust.WithdrawAnchors(a, t.TrustDomain, retired); err != nil {
		return err
	}
	if err := trust.SetClusterAuthority(a, cluster, successor); err != nil {
		return err
	}
	if err := pinAuthority(a, cluster, ""); err != nil {
		return err
	}
	r, ok, err := runningRotation(ctx, q, cluster)
	if err != nil || !ok {
		return err
	}
	phase := phases.Done // a later rotation has replaced both of its CAs
	switch successor {
	case r.after:
		phase = phases.Retire
	case r.before:
		phase = phases.Withdrawing
	}
	return enterPhase(a, r, phase, "the ring has moved to "+shortName(successor)+" after the backup")
}
