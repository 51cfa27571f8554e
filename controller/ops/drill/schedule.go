package drill

import (
	"context"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/schedule"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const scheduleSchema = `
CREATE TABLE drill_schedules (
	drill TEXT PRIMARY KEY,
	scenario TEXT NOT NULL,
	every_ms INTEGER NOT NULL,
	actor TEXT NOT NULL,
	reason TEXT NOT NULL,
	since_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
`

// A schedule runs a drill at most hourly and at least yearly.
const (
	oftenest = time.Hour
	rarest   = 366 * 24 * time.Hour
)

// Schedule runs a drill periodically.
type Schedule struct {
	Scenario Scenario  `json:"scenario"`
	Every    string    `json:"every" doc:"time between two runs"`
	Actor    string    `json:"actor"`
	Reason   string    `json:"reason"`
	Since    time.Time `json:"since"`
	every    time.Duration
}

// harmless refuses to schedule a drill that uses up the system's redundancy, because no operator may be present if
// another controller fails meanwhile. A hand-over only pauses writes, a slow link only delays them, and a restore does
// not touch the live system. It is pure.
func (s Scenario) harmless() error {
	if s.Drill == LeaderLost && s.HandOver || s.Drill == SlowLink || s.Drill == Restore {
		return nil
	}
	return fault.New(fault.Refused, "not-harmless",
		"%s does not run on a schedule: while it lasts, one more failure may stop all writes", s.Drill).
		Do("schedule leader-lost (as a hand-over), slow-link or restore, and run this one yourself")
}

func applySchedule(a *state.Apply, c *clusterv1.ScheduleDrill) (*clusterv1.Empty, error) {
	s := scenarioOf(c.Scenario)
	every := time.Duration(c.EveryMs) * time.Millisecond
	if c.EveryMs == 0 {
		_, err := a.Exec(`DELETE FROM drill_schedules WHERE drill = ?`, s.Drill)
		a.Touch(state.Updated, "system/drills/"+s.Drill)
		return &clusterv1.Empty{}, err
	}
	if err := s.harmless(); err != nil {
		return nil, err
	}
	if every < oftenest || every > rarest {
		return nil, fault.New(fault.Invalid, "bad-every", "a drill cannot run every %s", every).Do("use 1h to 366d")
	}
	b, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	_, err = a.Exec(`INSERT INTO drill_schedules (drill, scenario, every_ms, actor, reason, since_ms) VALUES (?,?,?,?,?,?)
		ON CONFLICT (drill) DO UPDATE SET scenario = excluded.scenario, every_ms = excluded.every_ms, actor = excluded.actor, reason = excluded.reason, since_ms = excluded.since_ms`,
		s.Drill, string(b), c.EveryMs, a.Envelope.GetActor(), a.Envelope.GetReason(), a.Now.UnixMilli())
	a.Touch(state.Updated, "system/drills/"+s.Drill)
	return &clusterv1.Empty{}, err
}

func schedules(ctx context.Context, q state.Querier) ([]Schedule, error) {
	return state.Collect(ctx, q, func(row state.Scanner) (s Schedule, err error) {
		var text string
		var every, since int64
		if err := row.Scan(&text, &every, &s.Actor, &s.Reason, &since); err != nil {
			return s, err
		}
		s.every, s.Since = time.Duration(every)*time.Millisecond, state.Time(since)
		s.Every = s.every.String()
		return s, json.Unmarshal([]byte(text), &s.Scenario)
	}, `SELECT scenario, every_ms, actor, reason, since_ms FROM drill_schedules ORDER BY drill`)
}

// due reports whether the schedule should start a run now, given the earlier runs. It is pure.
func (s Schedule) due(runs []Run, now time.Time) bool {
	last := s.Since
	if r := Newest(runs, s.Scenario.Drill); r != nil && r.CreateTime.After(last) {
		last = r.CreateTime
	}
	return schedule.Due(schedule.Interval(s.every).Next(last), now)
}

// Schedule sets a drill to run at the given interval. An interval of 0 removes the schedule.
func (d *Drills) Schedule(ctx context.Context, s Scenario, every time.Duration, reason, actor string) error {
	if _, err := kindOf(s.Drill); err != nil {
		return err
	}
	if every > 0 {
		s.HandOver = s.Drill == LeaderLost
		if _, err := d.complete(ctx, s); err != nil { // only validate: each run fills in the defaults again
			return err
		}
	}
	_, err := d.Log.Propose(ctx,
		state.Proposal{Actor: actor, Reason: reason, Command: &clusterv1.ScheduleDrill{Scenario: s.proto(), EveryMs: every.Milliseconds()}})
	return err
}

// Overview returns all schedules, and all runs with the oldest first.
func (d *Drills) Overview(ctx context.Context) (planned []Schedule, runs []Run, err error) {
	err = d.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		if planned, err = schedules(ctx, q); err != nil {
			return err
		}
		runs, err = list(ctx, q)
		return err
	})
	return planned, runs, err
}

// RunDue begins the first drill that is due, if it is safe now. The leader calls it.
func (d *Drills) RunDue(ctx context.Context) error {
	planned, runs, err := d.Overview(ctx)
	if err != nil {
		return err
	}
	for _, s := range planned {
		if !s.due(runs, time.Now()) {
			continue
		}
		p, err := d.Plan(ctx, s.Scenario)
		if err != nil {
			return err
		}
		if len(p.Blockers) > 0 {
			d.Logger.Info("a scheduled drill waits", "drill", s.Scenario.Drill, "why", p.Blockers[0].Message)
			continue
		}
		_, err = d.start(ctx, p, "scheduled: "+s.Reason, s.Actor, true)
		return err
	}
	return nil
}
