package rotation

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// row is a row of the table rotations.
type row struct {
	name, cluster, trust       string
	kind                       Kind
	phase                      phases.Phase
	paused                     bool
	before, after              string // full names of the old and the new authority
	sumsBefore, sumsAfter      [][]byte
	successor                  string // full name of the new peer CA, in the kind Peer
	planHash                   []byte
	rollout                    string
	canary                     string // node that goes first in reissue
	rounds                     int
	generation                 uint64
	bake                       time.Duration // pause between two waves
	emergency                  bool
	relaxed                    []string // checks that an emergency skips
	reason, actor              string
	created, since, upd, ended time.Time
	revision                   uint64
}

const columns = `SELECT name, cluster, trust_domain, kind, phase, paused, authority_before, authority_after, sums_before, sums_after, plan_hash, rollout, canary, rounds, generation, bake_ms, emergency, relaxed,
	reason, actor, created_ms, phase_ms, updated_ms, ended_ms, revision,
	iif(kind = 'peer', coalesce((SELECT i.name FROM issuers i WHERE i.authority = authority_after AND instr(sums_after, lower(hex(i.sha256)))), ''), '')
	FROM rotations `

func scanRow(s state.Scanner) (r row, err error) {
	var before, after, relaxed string
	var created, since, upd, ended, bake int64
	if err := s.Scan(&r.name, &r.cluster, &r.trust, &r.kind, &r.phase, &r.paused, &r.before, &r.after, &before, &after,
		&r.planHash, &r.rollout, &r.canary, &r.rounds, &r.generation, &bake, &r.emergency, &relaxed,
		&r.reason, &r.actor, &created, &since, &upd, &ended, &r.revision, &r.successor); err != nil {
		return r, err
	}
	r.bake = time.Duration(bake) * time.Millisecond
	r.created, r.since, r.upd, r.ended = state.Time(created), state.Time(since), state.Time(upd), state.Time(ended)
	if err := json.Unmarshal([]byte(relaxed), &r.relaxed); err != nil {
		return r, err
	}
	if r.sumsBefore, err = sumsFrom(before); err == nil {
		r.sumsAfter, err = sumsFrom(after)
	}
	return r, err
}

func sumsFrom(text string) (out [][]byte, err error) {
	var list []string
	if err := json.Unmarshal([]byte(text), &list); err != nil {
		return nil, err
	}
	for _, s := range list {
		b, err := hex.DecodeString(s)
		if err != nil {
			return nil, err
		}
		out = append(out, b)
	}
	return out, nil
}

func sumsText(sums [][]byte) string {
	list := []string{}
	for _, s := range sums {
		list = append(list, hex.EncodeToString(s))
	}
	b, _ := json.Marshal(list) // strings always encode
	return string(b)
}

// getRow reads a rotation by its full name.
func getRow(ctx context.Context, q state.Querier, name string) (row, error) {
	r, err := scanRow(q.QueryRowContext(ctx, columns+`WHERE name = ?`, name))
	if errors.Is(err, sql.ErrNoRows) {
		return r, fault.New(fault.NotFound, "no-rotation", "there is no rotation %.300q", name).Do("see `csm rotation list`")
	}
	return r, err
}

// runningRotation returns a cluster's unfinished rotation. It returns false if there is none.
func runningRotation(ctx context.Context, q state.Querier, cluster string) (r row, ok bool, err error) {
	r, err = scanRow(q.QueryRowContext(ctx, columns+`WHERE cluster = ? AND ended_ms = 0`, cluster))
	if errors.Is(err, sql.ErrNoRows) {
		return r, false, nil
	}
	return r, err == nil, err
}

func insertRow(a *state.Apply, name string, s *resultsv1.RotationResult_Start) error {
	now := a.Now.UnixMilli()
	relaxed, err := json.Marshal(append([]string{}, s.Relaxed...))
	if err != nil {
		return err
	}
	_, err = a.Exec(`INSERT INTO rotations (name, cluster, trust_domain, kind, phase, paused, authority_before, authority_after, sums_before, sums_after, plan_hash, rollout, canary, rounds, generation, bake_ms, emergency, relaxed,
		reason, actor, created_ms, phase_ms, updated_ms, ended_ms, revision) VALUES (?,?,?,?,?,0,?,?,?,?,?,'','',0,?,?,?,?,?,?,?,?,?,0,?)`,
		name, s.Cluster, s.TrustDomain, s.Kind, s.Phase, s.AuthorityBefore, s.AuthorityAfter, sumsText(s.SumsBefore),
		sumsText(s.SumsAfter), s.PlanHash, a.Index, s.BakeMs, s.Emergency, string(relaxed),
		s.Reason, a.Envelope.GetActor(), now, now, now, a.Index)
	a.Touch(state.Created, name)
	a.Touch(state.Updated, s.Cluster)
	return err
}

// enterPhase records that a rotation is in a new phase, whose waves have not begun.
func enterPhase(a *state.Apply, r row, to phases.Phase, message string) error {
	now, ended := a.Now.UnixMilli(), int64(0)
	if to.Ended() {
		ended = now
		a.Touch(state.Signalled, fleetdb.RunEndSignal)
	}
	if _, err := a.Exec(`UPDATE rotations SET phase = ?, rollout = '', canary = '', rounds = 0, generation = ?, phase_ms = ?, updated_ms = ?, ended_ms = ?, revision = ? WHERE name = ?`,
		string(to), a.Index, now, now, ended, a.Index, r.name); err != nil {
		return err
	}
	r.phase = to
	return addEvent(a, r, message)
}

// maxEvents limits the timeline of one rotation.
const maxEvents = 1000

// addEvent adds a line to the timeline.
func addEvent(a *state.Apply, r row, message string) error {
	if _, err := a.Exec(`INSERT INTO rotation_events (rotation, idx, part, time_ms, phase, message, actor)
		SELECT ?1, ?2, (SELECT count(*) FROM rotation_events WHERE rotation = ?1 AND idx = ?2), ?3, ?4, ?5, ?6`,
		r.name, a.Index, a.Now.UnixMilli(), string(r.phase), message, a.Envelope.GetActor()); err != nil {
		return err
	}
	if _, err := a.Exec(`DELETE FROM rotation_events WHERE rotation = ? AND idx < coalesce((SELECT idx FROM rotation_events WHERE rotation = ? ORDER BY idx DESC LIMIT 1 OFFSET ?), 0)`,
		r.name, r.name, maxEvents); err != nil {
		return err
	}
	a.Touch(state.Updated, r.name)
	a.Touch(state.Updated, r.cluster)
	return nil
}

// withdrawnAnchors returns the SHA-256 of the anchors that a phase removes. There are none if the root stays, or if the old anchors
// belong to another CA.
func (r row) withdrawnAnchors(phase phases.Phase) [][]byte {
	switch {
	case phase == phases.Retire:
		return r.sumsBefore
	case phase == phases.Withdrawing && len(r.sumsBefore) > 0:
		return r.sumsAfter
	}
	return nil
}

// noRollout is stored as the rollout name of a phase that had no member to move.
const noRollout = "none"

func (r row) hasWaves() bool { return r.rollout != "" && r.rollout != noRollout }

// isIdle reports whether the phase removes anchors but has none to remove.
func (r row) isIdle() bool {
	return (r.phase == phases.Retire || r.phase == phases.Withdrawing) && len(r.withdrawnAnchors(r.phase)) == 0
}

// newSigner returns what signs the probes that prove trust in the new CA: an authority, or a peer CA.
func (r row) newSigner() string { return cmp.Or(r.successor, r.after) }

// covers reports whether the rotation changes a store.
func (r row) covers(store string) bool { return r.kind != Peer || peers.IsStore(store) }

func shortName(name string) string { return resource.Last(name) }

// emergencySuffix describes the relaxed gates for the timeline. It is empty if there are none.
func (r row) emergencySuffix() string {
	switch {
	case r.isAutomatic():
		return ", automatic"
	case !r.emergency:
		return ""
	case len(r.relaxed) == 0:
		return ", an emergency that gives nothing up but the rest between waves"
	}
	return ", an emergency that gives up " + strings.Join(r.relaxed, ", ")
}

// CheckIdle returns an error while any rotation runs.
func CheckIdle(ctx context.Context, q state.Querier, _ time.Time) error {
	var name, cluster string
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT name, cluster FROM rotations WHERE ended_ms = 0 ORDER BY name LIMIT 1`).
		Scan(&name, &cluster))
	if !found {
		return err
	}
	return fault.New(fault.Refused, "rotation-runs", "the rotation %s of %s has not ended", resource.Last(name), resource.Last(cluster)).
		Do("finish it or roll it back: `csm rotation status`")
}
