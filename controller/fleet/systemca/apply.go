package systemca

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

// applyStart recomputes the plan, compares it with the one that the operator reviewed, and adds the new root.
func (m machine) applyStart(a *state.Apply, c *clusterv1.StartSystemRotation) (*clusterv1.SystemRotationReply, error) {
	if c.Reason == "" {
		return nil, fault.NoReason()
	}
	chosen, err := newRootOf(a, c)
	if err != nil {
		return nil, err
	}
	p, err := buildPlan(a.Context(), a.Querier(), a.Now, chosen)
	if err != nil {
		return nil, err
	}
	if len(p.Blockers) > 0 {
		return nil, gateError(p.Blockers)
	}
	if p.Hash != hex.EncodeToString(c.PlanHash) {
		return nil, errStalePlan("controllers or administrators are others now")
	}
	if err := checkNewRoot(p.issuer, c, chosen.KeyLost); err != nil {
		return nil, err
	}
	r := row{name: fmt.Sprintf("%s/rotations/r%d", authority.SystemName, a.Index), phase: phases.Distribute,
		before: p.issuer.Name, after: c.GetRoot().GetName(),
		newWithOld: append([]byte{}, c.NewWithOld...), oldWithNew: append([]byte{}, c.OldWithNew...), // nil would be NULL
		planHash: c.PlanHash, reason: c.Reason}
	if err := authority.AddSystemRoot(a, c.Root); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`DELETE FROM identity_sightings`); err != nil { // earlier sightings do not count
		return nil, err
	}
	if err := insertRow(a, r); err != nil {
		return nil, err
	}
	if chosen.KeyLost {
		if err := addEvent(a, r, "the old root's key is lost"); err != nil {
			return nil, err
		}
	}
	return &clusterv1.SystemRotationReply{Name: r.name, Action: "start"}, addEvent(a, r,
		fmt.Sprintf("started (%s to %s): %s", shortName(r.before), shortName(r.after), c.Reason))
}

// checkNewRoot checks that the new root differs from the old one in name and key, and that the cross-certificates are
// valid.
func checkNewRoot(before *authority.Issuer, c *clusterv1.StartSystemRotation, keyLost bool) error {
	next, err := certificate.Parse(c.GetRoot().GetCertificate())
	if err != nil {
		return err
	}
	if certificate.SameKey(next.PublicKey, before.Certificate.PublicKey) || bytes.Equal(next.RawSubject, before.Certificate.RawSubject) {
		return fault.New(fault.Invalid, "bad-root", "the root that comes has the name or the key of the one before")
	}
	if keyLost {
		return nil
	}
	if err := authority.CheckCross(c.NewWithOld, next, before.Certificate); err != nil {
		return err
	}
	return authority.CheckCross(c.OldWithNew, before.Certificate, next)
}

// applyAdvance carries out the result of Decide. It is safe to propose at any time: it only does what is due.
func (m machine) applyAdvance(a *state.Apply, c *clusterv1.AdvanceSystemRotation) (*clusterv1.SystemRotationReply, error) {
	r, err := getRow(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	v, err := loadView(a.Context(), a.Querier(), a.Now, r)
	if err != nil {
		return nil, err
	}
	d := m.gates.Decide(v)
	switch d.Action {
	case Turn:
		err = giveTurn(a, r, d.Turn)
	case Enter:
		err = m.prepareAndEnter(a, r, d.Next)
	}
	return &clusterv1.SystemRotationReply{Name: r.name, Action: string(d.Action)}, err
}

func giveTurn(a *state.Apply, r row, who string) error {
	if _, err := a.Exec(`UPDATE system_rotations SET turn = ?, revision = ? WHERE name = ?`, who, int64(a.Index), r.name); err != nil {
		return err
	}
	if who == Agents {
		return addEvent(a, r, "every controller is proved: the agents renew")
	}
	return addEvent(a, r, shortName(who)+" takes its new identity")
}

// prepareAndEnter switches the roots as the new phase requires, then records the phase. The caller has checked all gates.
func (m machine) prepareAndEnter(a *state.Apply, r row, to phases.Phase) (err error) {
	switch to {
	case phases.Reissue:
		err = r.switchRoots(a, r.after, r.before, authority.Trusted)
	case phases.Withdrawing:
		err = r.switchRoots(a, r.before, r.after, authority.Retired)
	}
	if err != nil {
		return err
	}
	return enterPhase(a, r, to, fmt.Sprintf("every gate of %s holds: %s begins", r.phase, to))
}

// applyControl pauses, resumes or rolls back a rotation.
func (m machine) applyControl(a *state.Apply, c *clusterv1.ControlSystemRotation) (*clusterv1.Empty, error) {
	r, err := getRow(a.Context(), a.Querier(), c.Name)
	switch {
	case err != nil:
		return nil, err
	case r.phase.Ended():
		return nil, errEnded(r)
	}
	if len(c.Exceptions) > 0 && c.Verb != "resume" {
		return nil, fault.New(fault.Invalid, "bad-exceptions", "somebody is named with resume or retire").
			Do("`csm rotation resume --system --except NAME --reason ...`")
	}
	switch c.Verb {
	case "pause":
		return &clusterv1.Empty{}, setPaused(a, r, 1, "paused: "+c.Reason)
	case "resume":
		v, err := loadView(a.Context(), a.Querier(), a.Now, r)
		if err == nil {
			err = recordExceptions(a, r, v, c.Exceptions, c.Reason)
		}
		if err != nil {
			return nil, err
		}
		return &clusterv1.Empty{}, setPaused(a, r, 0, "resumed")
	case "rollback":
		return &clusterv1.Empty{}, rollback(a, r, c.Reason)
	}
	return nil, fault.New(fault.Invalid, "bad-verb", "%.16q is nothing that a rotation can do", c.Verb).Do("use pause, resume or rollback")
}

func setPaused(a *state.Apply, r row, on int, message string) error {
	if _, err := a.Exec(`UPDATE system_rotations SET paused = ?, revision = ? WHERE name = ?`, on, int64(a.Index), r.name); err != nil {
		return err
	}
	return addEvent(a, r, message)
}

// rollback makes the old root sign again; the new root is withdrawn later. It is refused after the retire, because some
// verifiers may have dropped the old root.
func rollback(a *state.Apply, r row, reason string) error {
	switch {
	case r.phase == phases.Retire:
		return fault.New(fault.Refused, "retired", "the root before is withdrawn already").
			Do("go on to the end; another change is another rotation")
	case r.phase.Undo():
		return fault.New(fault.Conflict, "undoing", "the rotation is on its way back already")
	case r.keyLost() && r.phase != phases.Distribute:
		return fault.New(fault.Refused, "key-lost", "the old root's key is lost, so it cannot sign identities again").
			Do("finish the rotation: `csm rotation explain --system` shows what it waits for")
	case reason == "":
		return fault.NoReason()
	}
	if err := r.switchRoots(a, r.before, r.after, authority.Trusted); err != nil {
		return err
	}
	if err := checkRootSigns(a); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE system_rotations SET paused = 0 WHERE name = ?`, r.name); err != nil {
		return err
	}
	return enterPhase(a, r, phases.Undoing, "turned round: "+reason)
}

// applyRetire withdraws the old root. An operator requests it, with the hash of the reviewed retire plan.
func (m machine) applyRetire(a *state.Apply, c *clusterv1.RetireSystemRotation) (*clusterv1.Empty, error) {
	r, err := getRow(a.Context(), a.Querier(), c.Name)
	switch {
	case err != nil:
		return nil, err
	case r.phase.Ended():
		return nil, errEnded(r)
	case r.phase != phases.Reissued:
		return nil, fault.New(fault.Refused, "rotation-phase",
			"the rotation is in phase %s: the root before goes only when every identity is proved without it", r.phase).
			Do("see `csm rotation explain --system`")
	case c.Reason == "":
		return nil, fault.NoReason()
	}
	v, err := loadView(a.Context(), a.Querier(), a.Now, r)
	if err != nil {
		return nil, err
	}
	if retirePlan(r, v, m.gates).Hash != hex.EncodeToString(c.PlanHash) {
		return nil, errStalePlan("identities are others now")
	}
	if err := recordExceptions(a, r, v, c.Exceptions, c.Reason); err != nil {
		return nil, err
	}
	if v, err = loadView(a.Context(), a.Querier(), a.Now, r); err != nil {
		return nil, err
	}
	if reasons := m.gates.Ask(StepRetire, v); len(reasons) > 0 {
		return nil, gateError(v.worded(reasons))
	}
	if err := r.switchRoots(a, r.after, r.before, authority.Retired); err != nil {
		return nil, err
	}
	event := "retired by hand: "
	if a.Envelope.GetActor() == systemActor {
		event = "retired: "
	}
	return &clusterv1.Empty{}, enterPhase(a, r, phases.Retire, event+c.Reason)
}

// recordExceptions records the identities that the rotation no longer waits for, named as in the gates' reasons. A controller
// cannot be excepted; it must be removed.
func recordExceptions(a *state.Apply, r row, v View, names []string, reason string) error {
	if len(names) > 0 && reason == "" {
		return fault.NoReason()
	}
	for _, n := range names {
		i := slices.IndexFunc(v.Identities, func(x Identity) bool { return x.Name == n })
		switch {
		case i < 0:
			return fault.New(fault.NotFound, "no-identity", "there is no agent and no administrator %.200q", n).
				Do("take the names from `csm rotation explain --system`")
		case v.Identities[i].Kind == Controller:
			return fault.New(fault.Refused, "controller-named", "%s is a controller: the quorum is never cut", shortName(n)).
				Do("start it; one that is gone for good: `csm system remove %s`", shortName(n))
		}
		if _, err := a.Exec(`INSERT INTO system_rotation_exceptions (rotation, identity, reason, actor) VALUES (?,?,?,?) ON CONFLICT DO NOTHING`,
			r.name, v.Identities[i].id, reason, a.Envelope.GetActor()); err != nil {
			return err
		}
		if err := addEvent(a, r, "not waited for any more: "+n+": "+reason); err != nil {
			return err
		}
	}
	return nil
}

func errEnded(r row) error {
	return fault.New(fault.Conflict, "ended", "the rotation %s has ended: %s", shortName(r.name), r.phase).
		Do("see `csm rotation list --system`")
}

func errStalePlan(why string) error {
	return fault.New(fault.Stale, "plan-hash", "the plan is not what would be done now: %s", why).
		Do("look at it again with `csm rotation plan --system`, or `retire --system --dry-run`")
}

// applySaw records sightings while a rotation runs. The ledger determines the owner and the issuer of each leaf. A
// controller may report its own identity only if it is the only controller.
func applySaw(a *state.Apply, c *clusterv1.SawIdentities) (*clusterv1.Empty, error) {
	if _, ok, err := runningRotation(a.Context(), a.Querier()); err != nil || !ok {
		return &clusterv1.Empty{}, err
	}
	all, err := members.List(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	others := slices.ContainsFunc(all, func(m members.Member) bool { return m.Trusted() && m.Name != c.By }) // joiners cannot report yet
	for _, s := range c.Seen {
		id, err := identity.Parse(s.Identity)
		if err != nil {
			return nil, err
		}
		if id.Kind == identity.Controller && id.Path == c.By && others {
			return nil, fault.New(fault.Refused, "own-witness", "%s is no witness of itself", c.By)
		}
		if len(s.LeafSha256) != 32 {
			return nil, fault.New(fault.Invalid, "bad-leaf", "a leaf is named by its SHA-256")
		}
		leaf, err := lookup.IdentityLeaf(a.Context(), a.Querier(), s.Identity, hex.EncodeToString(s.LeafSha256))
		if err != nil {
			return nil, err
		}
		if leaf.Issuer == "" {
			a.Touch(state.Updated, authority.SystemName) // its owner must renew: see DesiredRoots.Foreign
		}
		trusts, err := json.Marshal(sortedHex(s.Trusts))
		if err != nil {
			return nil, err
		}
		if _, err := a.Exec(`INSERT INTO identity_sightings (identity, issuer, leaf_sha256, trusts, by, seen_ms, revision) VALUES (?,?,?,?,?,?,?)
			ON CONFLICT (identity) DO UPDATE SET issuer = excluded.issuer, leaf_sha256 = excluded.leaf_sha256, trusts = excluded.trusts, by = excluded.by, seen_ms = excluded.seen_ms,
				revision = excluded.revision`,
			s.Identity, leaf.Issuer, s.LeafSha256, string(trusts), c.By, a.Now.UnixMilli(), int64(a.Index)); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}
