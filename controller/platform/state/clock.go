package state

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// maxStandstill is how far the state clock may be ahead of the leader's and wait for it, as after a failover.
	maxStandstill = 5 * time.Minute
	// maxUnseen is how far the state clock may advance beyond what the leader's monotonic clock has counted.
	// Certificates are backdated by as much, so those of a smaller jump are valid after its correction.
	maxUnseen = 10 * time.Minute
)

// ClockConfirmed is the audit event of ConfirmClock.
var ClockConfirmed = events.Type{Name: "clock.confirm", Severity: events.Low, Security: true,
	Doc: "The time was confirmed after a jump or a long stop, so pruning goes on."}

var clockSteps = Migration{Number: 10250, Opens: "recovery from a clock that was wrong", SQL: `
CREATE TABLE clock_steps (
	idx INTEGER PRIMARY KEY,
	next_event INTEGER NOT NULL,
	from_ms INTEGER NOT NULL,
	to_ms INTEGER NOT NULL,
	confirmed INTEGER NOT NULL
) STRICT;`}

// Gap sums up the steps of the state clock that are not confirmed. The zero Gap has none.
type Gap struct {
	// Revision and Stepped are the index and the time of the newest step.
	Revision uint64
	Stepped  time.Time
	// Before is the state clock before the oldest step.
	Before time.Time
	// Shift is the sum of the steps. Forward is positive.
	Shift time.Duration
}

// IsOpen reports whether a step awaits its confirmation.
func (g Gap) IsOpen() bool { return g.Revision != 0 }

// IsSetBack reports whether a time is earlier than one that had passed before the gap.
func (g Gap) IsSetBack(now time.Time) bool { return g.IsOpen() && g.Before.Sub(now) > maxStandstill }

func (g Gap) with(index uint64, fromMs, toMs int64) Gap {
	if !g.IsOpen() {
		g.Before = Time(fromMs)
	}
	g.Revision, g.Stepped, g.Shift = index, Time(toMs), g.Shift+time.Duration(toMs-fromMs)*time.Millisecond
	return g
}

func (g Gap) steady(now time.Time) time.Time { return now.Add(-max(g.Shift, 0)) }

func readGap(ctx context.Context, q Querier) (g Gap, err error) {
	_, err = Collect(ctx, q, func(row Scanner) (index uint64, err error) {
		var from, to int64
		err = row.Scan(&index, &from, &to)
		g = g.with(index, from, to)
		return index, err
	}, "SELECT idx, from_ms, to_ms FROM clock_steps WHERE NOT confirmed ORDER BY idx")
	return g, err
}

// clockReading is the state clock as readers see it.
type clockReading struct {
	now time.Time
	gap Gap
	// seen is when this process saw the clock take that value, with a monotonic reading.
	seen time.Time
}

func (s *Store) publishClock() {
	next := clockReading{now: time.UnixMilli(s.head.clock).UTC(), gap: s.head.gap, seen: s.clock.Now()}
	if old := s.reading.Load(); old != nil && old.now.Equal(next.now) {
		next.seen = old.seen
	}
	s.reading.Store(&next)
}

// unseen returns how much further a time is ahead of the state clock than this process has seen time pass, or 0 if that is little.
// Either a clock was set, or all controllers were off.
func (s *Store) unseen(r *clockReading, now time.Time) time.Duration {
	if by := now.Sub(r.now) - s.clock.Since(r.seen); by > maxUnseen {
		return by
	}
	return 0
}

// Now is the state clock: the time of the last command.
func (s *Store) Now() time.Time { return s.reading.Load().now }

// Gap returns the steps of the state clock that are not confirmed.
func (s *Store) Gap() Gap { return s.reading.Load().gap }

// MayPrune reports whether work that cannot be undone may trust the clock. It may not while a gap is open, nor before the first
// command after a long stop or a jump, which would open one.
func (s *Store) MayPrune() bool {
	r := s.reading.Load()
	return !r.gap.IsOpen() && s.unseen(r, s.clock.Now()) == 0
}

// SteadyTime returns a reading of this host's clock without the forward steps that are not confirmed.
func (s *Store) SteadyTime(now time.Time) time.Time {
	r := s.reading.Load()
	return r.gap.steady(now).Add(-s.unseen(r, now))
}

// SteadyNow is Now without the forward steps that are not confirmed. A handler deletes old rows by it, so that a wrong clock
// deletes nothing early.
func (a *Apply) SteadyNow() time.Time { return a.head.gap.steady(a.Now) }

// NeedsStep reports whether the state clock must step to reach the leader's time.
func (s *Store) NeedsStep(now time.Time) bool {
	r := s.reading.Load()
	return s.InForce(Release13) && (r.now.Sub(now) > maxStandstill || s.unseen(r, now) > 0)
}

// IsStuckAhead reports whether the state clock is far ahead of a time, and cannot step back until the upgrade is finalized.
func (s *Store) IsStuckAhead(now time.Time) bool {
	return !s.InForce(Release13) && s.Now().Sub(now) > maxStandstill
}

// Stamp dates an envelope with the leader's time. Without a step, the stamp is never earlier than the state clock.
func (s *Store) Stamp(e *clusterv1.Envelope, now time.Time) {
	e.StepsClock = s.NeedsStep(now)
	if last := s.Now(); !e.StepsClock && last.After(now) {
		now = last
	}
	e.Stamp = timestamppb.New(now)
}

// WakeAll wakes every watch, which also empties the caches. Call it after this host's clock was set.
func (s *Store) WakeAll() { s.watches.notifyAll() }

// advanceClock moves the state clock to a command's stamp. Several commands may be on their way with the same step, and only the
// first one still makes it.
func (b *batch) advanceClock(index uint64, e *clusterv1.Envelope) error {
	if !e.Stamp.IsValid() {
		return nil
	}

	from, to := b.head.clock, e.Stamp.AsTime().UnixMilli()
	isFar := to < from-maxStandstill.Milliseconds() || to > from+maxUnseen.Milliseconds()
	if !e.StepsClock || !isFar || !b.head.force.has(Release13) {
		b.head.clock = max(from, to)
		return nil
	}

	before := b.head.gap
	b.head.clock, b.head.gap = to, before.with(index, from, to)
	if err := b.exec("INSERT INTO clock_steps VALUES (?, ?, ?, ?, 0)", index, b.head.nextEvent, from, to); err != nil {
		return fmt.Errorf("record a step of the clock: %w", err)
	}
	if err := b.moveOutcomes(from, to); err != nil {
		return fmt.Errorf("keep the outcomes across a step of the clock: %w", err)
	}

	if to > from {
		return nil
	}
	if err := b.exec("INSERT INTO revision_times (idx, time) VALUES (?, ?)", index, to); err != nil {
		return fmt.Errorf("keep the time of a step of the clock: %w", err)
	}
	if before.IsOpen() && !before.IsSetBack(Time(to)) { // the step takes back a jump ahead; any other may itself be the error
		return redate(b.apply(index, e))
	}
	return nil
}

// moveOutcomes keeps a step from ending outcomes that a retry still needs, and from leaving some that block pruning.
func (b *batch) moveOutcomes(from, to int64) error {
	const move = " SET expires = min(expires + ?, ?)"
	forward := max(to-from, 0)

	if err := b.exec("UPDATE outcomes"+move, forward, to+(MaxDeadline+keepOutcome).Milliseconds()); err != nil {
		return err
	}
	return b.exec("UPDATE kept_outcomes"+move, forward, to+keepRequest.Milliseconds())
}

// Redate returns a statement for Module.Redate. It moves a row's column written from the future to the present, and its columns ends
// by as much, so that a lifetime keeps its length. An end of 0 means none, and stays.
func Redate(table, written string, ends ...string) string {
	var set strings.Builder
	for _, end := range ends {
		fmt.Fprintf(&set, "%[1]s = iif(%[1]s > 0, max(%[1]s - %[2]s + ?1, 1), %[1]s), ", end, written)
	}
	return fmt.Sprintf("UPDATE %s SET %s%[3]s = ?1 WHERE %[3]s > ?1", table, set.String(), written)
}

// Shorten returns a statement for Module.Redate. It is for an end whose row does not say when it was set.
func Shorten(table, end string, longest time.Duration) string {
	return fmt.Sprintf("UPDATE %[1]s SET %[2]s = ?1 + %[3]d WHERE %[2]s > ?1 + %[3]d", table, end, longest.Milliseconds())
}

func redate(a *Apply) error {
	for _, m := range a.registry.modules {
		for _, statement := range m.Redate {
			if _, err := a.Exec(statement, a.Now.UnixMilli()); err != nil {
				return fmt.Errorf("redate the rows of %s: %w", m.Name, err)
			}
		}
	}
	return nil
}

// ConfirmClock closes the open gap, if there is one: the actor vouches for the present time.
func ConfirmClock(ctx context.Context, s *Store, log Log, actor, reason string) error {
	if reason == "" {
		return fault.NoReason()
	}
	_, err := log.Propose(ctx, Proposal{Command: &clusterv1.ConfirmClock{Step: s.Gap().Revision}, Actor: actor, Reason: reason})
	return err
}

func confirmClock(a *Apply, c *clusterv1.ConfirmClock) (*clusterv1.Empty, error) {
	if !a.head.gap.IsOpen() {
		a.Routine()
		return &clusterv1.Empty{}, nil
	}
	if c.Step != a.head.gap.Revision {
		return nil, fault.New(fault.Conflict, "clock-stepped", "the clock of the controllers has jumped again").
			Do("check the clocks, then confirm again")
	}

	if _, err := a.Exec("UPDATE clock_steps SET confirmed = 1 WHERE NOT confirmed"); err != nil {
		return nil, fmt.Errorf("confirm the steps of the clock: %w", err)
	}
	if err := redate(a); err != nil {
		return nil, err
	}

	a.Record(ClockConfirmed.On("system").With("before", a.head.gap.Before.Format(time.RFC3339)))
	a.head.gap = Gap{}
	return &clusterv1.Empty{}, nil
}

// ReadClock returns the state clock in the state that q reads.
func ReadClock(ctx context.Context, q Querier) (now time.Time, err error) {
	err = q.QueryRowContext(ctx, "SELECT clock FROM meta").Scan(Millis(&now))
	return now, err
}

// LastStepBack returns the revision at which the state clock last went back, or 0. AppliedAt knows its time.
func LastStepBack(ctx context.Context, q Querier) (revision uint64, err error) {
	err = q.QueryRowContext(ctx, "SELECT coalesce(max(idx), 0) FROM clock_steps WHERE to_ms < from_ms").Scan(&revision)
	return revision, err
}
