package systemca

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Every controller runs this file, so it changes only behind a gate.

// storeResult stores what the leader has decided. It refuses only for the sake of a certificate.
func storeResult(a *state.Apply, r *result) (*clusterv1.SystemRotationReply, error) {
	if r.Start != nil {
		if err := storeStart(a, r.Rotation, r.Start); err != nil {
			return nil, err
		}
	}

	for _, x := range r.Exceptions {
		if _, err := a.Exec(`INSERT INTO system_rotation_exceptions (rotation, identity, reason, actor) VALUES (?,?,?,?) ON CONFLICT DO NOTHING`,
			r.Rotation, x.Identity, x.Reason, a.Envelope.GetActor()); err != nil {
			return nil, fmt.Errorf("write the exception for %s: %w", x.Identity, err)
		}
		if err := storeLine(a, r.Rotation, x.Line); err != nil {
			return nil, err
		}
	}

	if r.Roots != nil {
		if err := storeRoots(a, r.Roots); err != nil {
			return nil, err
		}
	}

	if p := r.Progress; p != nil {
		if _, err := a.Exec(`UPDATE system_rotations SET phase = ?, paused = ?, turn = ?, phase_ms = ?, ended_ms = ?, revision = ? WHERE name = ?`,
			p.Phase, oneIf(p.Paused), p.Turn, p.PhaseMs, p.EndedMs, int64(a.Index), r.Rotation); err != nil {
			return nil, fmt.Errorf("write %s: %w", r.Rotation, err)
		}
	}

	for _, line := range r.Timeline {
		if err := storeLine(a, r.Rotation, line); err != nil {
			return nil, err
		}
	}
	return &clusterv1.SystemRotationReply{Name: r.Rotation, Action: r.Action}, nil
}

// storeWithoutReply is storeResult for the commands whose reply is empty.
func storeWithoutReply(a *state.Apply, r *result) (*clusterv1.Empty, error) {
	_, err := storeResult(a, r)
	return &clusterv1.Empty{}, err
}

func storeStart(a *state.Apply, name string, s *resultsv1.SystemRotationResult_Start) error {
	if err := checkNewRoot(a, s); err != nil {
		return err
	}
	if err := authority.AddSystemRoot(a, s.Root); err != nil {
		return err
	}
	if _, err := a.Exec(`DELETE FROM identity_sightings`); err != nil { // earlier sightings do not count
		return fmt.Errorf("delete the sightings: %w", err)
	}

	now := a.Now.UnixMilli()
	newWithOld, oldWithNew := append([]byte{}, s.NewWithOld...), append([]byte{}, s.OldWithNew...) // nil would be NULL
	if _, err := a.Exec(`INSERT INTO system_rotations (name, phase, paused, issuer_before, issuer_after, new_with_old, old_with_new, turn, plan_hash, reason, actor, created_ms, phase_ms, ended_ms, revision)
		VALUES (?,'distribute',0,?,?,?,?,'',?,?,?,?,?,0,?)`, name, s.Before, s.GetRoot().GetName(), newWithOld, oldWithNew,
		s.PlanHash, s.Reason, a.Envelope.GetActor(), now, now, int64(a.Index)); err != nil {
		return fmt.Errorf("create %s: %w", name, err)
	}
	a.Touch(state.Created, name)
	return nil
}

// checkNewRoot checks that the new root differs from the old one in name and key, and that the cross-certificates are
// valid. Without the old key there are none.
func checkNewRoot(a *state.Apply, s *resultsv1.SystemRotationResult_Start) error {
	sys, err := authority.InState(a.Context(), a.Querier(), authority.SystemName)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(sys.Issuers, func(x authority.Issuer) bool { return x.Name == s.Before })
	if i < 0 {
		return fmt.Errorf("the system authority has no root %s", s.Before)
	}
	before := sys.Issuers[i].Certificate

	next, err := certificate.Parse(s.GetRoot().GetCertificate())
	if err != nil {
		return err
	}
	if certificate.SameKey(next.PublicKey, before.PublicKey) || bytes.Equal(next.RawSubject, before.RawSubject) {
		return fault.New(fault.Invalid, "bad-root", "the new root has the name or the key of the old one")
	}

	if len(s.NewWithOld)+len(s.OldWithNew) == 0 {
		return nil
	}
	if err := authority.CheckCross(s.NewWithOld, next, before); err != nil {
		return err
	}
	return authority.CheckCross(s.OldWithNew, before, next)
}

func storeRoots(a *state.Apply, r *resultsv1.SystemRotationResult_Roots) error {
	other := authority.Trusted
	if r.RetiresOther {
		other = authority.Retired
	}
	if err := authority.SetSystemRoot(a, r.Other, other); err != nil {
		return err
	}
	if err := authority.SetSystemRoot(a, r.Active, authority.Active); err != nil {
		return err
	}

	if r.RetiresOther { // the signer stays the same; if it has expired, this rotation must end before the next can replace it
		return nil
	}
	return checkRootSigns(a)
}

func storeLine(a *state.Apply, rotation string, line *resultsv1.SystemRotationResult_Line) error {
	if _, err := a.Exec(`INSERT INTO system_rotation_events (rotation, idx, part, time_ms, phase, message, actor)
		SELECT ?1, ?2, (SELECT count(*) FROM system_rotation_events WHERE rotation = ?1 AND idx = ?2), ?3, ?4, ?5, ?6`,
		rotation, int64(a.Index), a.Now.UnixMilli(), line.GetPhase(), line.GetMessage(), a.Envelope.GetActor()); err != nil {
		return fmt.Errorf("write the timeline of %s: %w", rotation, err)
	}
	a.Touch(state.Updated, rotation)
	return nil
}
