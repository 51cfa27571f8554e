package systemca

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/backoff"
)

// systemActor starts and retires automatic rotations.
const systemActor = "system"

const (
	day = 24 * time.Hour
	// overlap is how long an automatic rotation trusts the old root, so that rarely used clients can move.
	// A viewer's certificate can be renewed for this long after it was issued.
	overlap = 210 * day
	// afterRollback is how long the leader respects an operator's rollback.
	afterRollback = 30 * day
)

// startBackoff spaces failed starts, because each may leave an unused key behind.
var startBackoff = backoff.Policy{First: 10 * time.Second, Max: day}

// Scheduler starts and retires rotations with the commands that an operator would use, so the same gates apply. It is not safe
// for concurrent use.
type Scheduler struct {
	Rotations *Rotations
	// OnlyExpired leaves rotations to the operator for as long as one can log in.
	OnlyExpired bool

	failures int
	retryAt  time.Time
}

// schedule is what the Scheduler decides by. newest is zero without a rotation.
type schedule struct {
	root    *authority.Issuer
	expired bool
	newest  row
}

func (r *Rotations) readSchedule(ctx context.Context) (schedule, error) {
	return state.Read(ctx, r.store, func(ctx context.Context, q state.Querier) (s schedule, err error) {
		sys, err := authority.InState(ctx, q, authority.SystemName)
		if err != nil {
			return s, err
		}
		rows, err := listRows(ctx, q)
		if err != nil {
			return s, err
		}
		if len(rows) > 0 {
			s.newest = rows[0]
		}
		s.root, s.expired = sys.ActiveRoot(), rootExpired(sys, r.clock.Now())
		return s, nil
	})
}

func (s schedule) startDue(onlyExpired bool, now time.Time) bool {
	switch {
	case s.root == nil, s.newest.name != "" && !s.newest.phase.Ended():
		return false
	case s.expired:
		return true
	}
	return !onlyExpired && s.root.Certificate.NotAfter.Sub(now) <= authority.RootNotice && now.Sub(s.newest.ended) >= afterRollback
}

// retireTime returns when the leader withdraws the old root. ok is false unless an automatic rotation waits for that.
func (r row) retireTime() (at time.Time, ok bool) {
	return r.since.Add(overlap), r.actor == systemActor && r.phase == phases.Reissued && !r.paused
}

// Run starts or retires a rotation if that is due. The leader calls it periodically. During the hold after a restore,
// it only replaces an expired root.
func (s *Scheduler) Run(ctx context.Context) error {
	now := s.Rotations.clock.Now()
	due, err := s.Rotations.readSchedule(ctx)
	if err != nil {
		return err
	}
	if held, err := restored.IsHeld(ctx, s.Rotations.store); err != nil || held && !due.expired {
		return err
	}
	if at, ok := due.newest.retireTime(); ok && !now.Before(at) && s.Rotations.store.MayPrune() {
		return s.retire(ctx, due.newest.name)
	}
	if !due.startDue(s.OnlyExpired, now) || now.Before(s.retryAt) {
		return nil
	}
	p, err := s.Rotations.Plan(ctx, NewRoot{})
	if err != nil || len(p.Blockers) > 0 {
		return err
	}
	reason := "the root is valid until " + due.root.Certificate.NotAfter.Format(time.DateOnly)
	if _, err = s.Rotations.Start(ctx, NewRoot{}, p.Hash, reason, systemActor); err != nil {
		s.retryAt, s.failures = now.Add(startBackoff.Pause(s.failures)), s.failures+1
	}
	return err
}

func (s *Scheduler) retire(ctx context.Context, name string) error {
	p, err := s.Rotations.PlanRetire(ctx, name)
	if err == nil && len(p.Reasons) == 0 {
		_, err = s.Rotations.Retire(ctx, name, p.Hash, nil, "every identity is of the new root", systemActor)
	}
	return err
}
