package drill

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// quorum is a fake Quorum whose controllers are all healthy, except the one named in away.
type quorum struct {
	*statetest.Log
	away string
}

func (q *quorum) Status(context.Context) (consensus.Status, error) {
	s := consensus.Status{Quorum: true}
	for _, name := range []string{"csm1", "csm2", "csm3"} {
		s.Members = append(s.Members, consensus.MemberStatus{Name: name, Voter: true, Reachable: name != q.away})
	}
	return s, nil
}
func (*quorum) Linearize(context.Context) error                  { return nil }
func (*quorum) TransferLeadership(context.Context, string) error { return nil }
func (*quorum) IsLeader() bool                                   { return true }
func (*quorum) Leader() string                                   { return "csm1" }
func (*quorum) Answers(string) bool                              { return true }
func (*quorum) Aside(string) (*grpc.ClientConn, error)           { return nil, nil }

func newDrills(t *testing.T) (*Drills, *quorum) {
	w := newTable(t)
	q := &quorum{Log: w.Log}
	return New(Options{Name: "csm1", Store: w.Store, Log: w.Log, Quorum: q,
		LastBackup: func(context.Context) (time.Time, error) { return time.Now(), nil },
		Newest:     func(context.Context) (string, error) { return "csm2", nil }, Logger: slog.New(slog.DiscardHandler)}), q
}

func TestADueDrillRunsWhenItIsSafe(t *testing.T) {
	d, q := newDrills(t)
	ctx := t.Context()
	for reason, s := range map[string]Scenario{"not-harmless": {Drill: RegionLost, Region: "eu"},
		"no-drill": {Drill: "lunch"}, "bad-target": {Drill: SlowLink}} {
		if err := d.Schedule(ctx, s, 24*time.Hour, "x", "ann"); !fault.HasReason(err, reason) {
			t.Errorf("%v: %v", s, err)
		}
	}
	if err := d.Schedule(ctx, Scenario{Drill: Restore}, time.Minute, "x", "ann"); !fault.HasReason(err, "bad-every") {
		t.Error(err)
	}
	// This state's clock is months in the past, so the drill is due at once.
	if err := d.Schedule(ctx, Scenario{Drill: LeaderLost}, 24*time.Hour, "CHG-1", "ann"); err != nil {
		t.Fatal(err)
	}
	q.away = "csm3"
	if err := d.RunDue(ctx); err != nil {
		t.Fatal(err)
	}
	if runs, err := d.List(ctx); err != nil || len(runs) > 0 {
		t.Fatalf("a drill began although a controller is away: %v %v", runs, err)
	}
	q.away = ""
	if err := d.RunDue(ctx); err != nil {
		t.Fatal(err)
	}
	runs, err := d.List(ctx)
	if err != nil || len(runs) != 1 || !runs[0].Scheduled || !runs[0].Scenario.HandOver || runs[0].Actor != "ann" ||
		!strings.Contains(runs[0].Reason, "CHG-1") || <-d.begun != runs[0].ID {
		t.Fatalf("%+v %v", runs, err)
	}
	if err := d.Schedule(ctx, Scenario{Drill: LeaderLost}, 0, "x", "ann"); err != nil {
		t.Fatal(err)
	}
	if planned, _, err := d.Overview(ctx); err != nil || len(planned) > 0 {
		t.Errorf("%v %v", planned, err)
	}
}

func TestAPersonHearsOfADrillThatGotWorse(t *testing.T) {
	now := time.Now()
	// run returns a run from the given number of days ago, with a recovery time in milliseconds.
	run := func(days int, state string, recovery int64, problems ...string) Run {
		return Run{State: state, Scenario: Scenario{Drill: LeaderLost}, CreateTime: now.AddDate(0, 0, -days),
			Report: &DrillReport{Regions: []RegionReport{{RecoveryMs: recovery}}, Problems: problems}}
	}
	lost := run(1, Failed, 2000, "csm2 does not have 3 acknowledged writes")
	lost.Report.Lost = 3
	weekly := []Schedule{{Scenario: Scenario{Drill: LeaderLost}, Since: now.AddDate(0, -6, 0), every: 7 * 24 * time.Hour}}
	for name, c := range map[string]struct {
		planned []Schedule
		runs    []Run
		want    []string
	}{
		"no drill": {nil, nil, nil},
		"as ever":  {weekly, []Run{run(30, Passed, 1500), run(20, Passed, 1900), run(2, Passed, 2800)}, nil},
		"slower": {nil, []Run{run(30, Passed, 1500), run(20, Passed, 1900), run(2, Passed, 4000)},
			[]string{"drill-slower warning"}},
		"nothing to compare":      {nil, []Run{run(20, Passed, 1900), run(2, Passed, 9000)}, nil},
		"twice nearly nothing":    {nil, []Run{run(30, Passed, 100), run(20, Passed, 100), run(2, Passed, 900)}, nil},
		"a lost write":            {nil, []Run{run(30, Passed, 1500), lost}, []string{"drill-failed error"}},
		"failed, then passed":     {nil, []Run{run(30, Failed, 1500, "x"), run(2, Passed, 1500)}, nil},
		"aborted says nothing":    {nil, []Run{run(30, Failed, 1500, "x"), run(2, Aborted, 0)}, []string{"drill-failed warning"}},
		"never since half a year": {weekly, nil, []string{"drill-overdue warning"}},
		"not for three weeks":     {weekly, []Run{run(22, Passed, 1500)}, []string{"drill-overdue warning"}},
		"one runs":                {nil, []Run{run(0, Running, 0)}, []string{"drill-runs info"}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, f := range findings(c.planned, c.runs, now) {
				got = append(got, f.Type+" "+f.Severity)
				if f.Message == "" || f.Remedy == "" {
					t.Errorf("%+v", f)
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("%v, want %v", got, c.want)
			}
		})
	}
}
