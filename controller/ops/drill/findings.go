package drill

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

const (
	// slower is the least increase that counts as a regression. The recovery must also take twice as long as usual.
	slower = time.Second
	// compared is the most earlier runs that a run is compared with. At least two are needed.
	compared = 10
	// missed is how many scheduled runs may be missed before a drill is overdue.
	missed = 3
)

var (
	drillRuns = health.Define(health.Kind{Type: "drill-runs", Scope: health.System, Severity: health.Info,
		Check: health.CheckControllers, Doc: "A drill is simulating a fault."})
	drillOverdue = health.Define(health.Kind{Type: "drill-overdue", Scope: health.System, Severity: health.Warning,
		Check: health.CheckControllers, Runbook: "drill-failed", Doc: "A scheduled drill has missed three runs."})
	drillFailed = health.Define(health.Kind{Type: "drill-failed", Scope: health.System, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckControllers, Runbook: "drill-failed",
		Doc: "The last drill failed. It is an error if writes were lost."})
	drillSlower = health.Define(health.Kind{Type: "drill-slower", Scope: health.System, Severity: health.Warning,
		Check: health.CheckControllers, Runbook: "drill-failed",
		Doc: "Recovery in the last drill took at least twice as long as usual."})
)

// findings compares the last run of each drill with earlier runs. It is pure.
func findings(planned []Schedule, runs []Run, now time.Time) (out []health.Condition) {
	for _, k := range Kinds {
		if r := Newest(runs, k.Name); r != nil && r.State == Running {
			out = append(out, drillRuns.On("system", "the drill %s runs: its fault is simulated", k.Name).
				From(r.CreateTime).Run("csm system drill abort --reason ..."))
		}
		last := Judged(runs, k.Name)
		if last != nil {
			out = append(out, judgeLast(*last, usual(runs, *last))...)
		}
		for _, s := range planned {
			if s.Scenario.Drill != k.Name {
				continue
			}
			since := s.Since
			if last != nil && last.CreateTime.After(since) {
				since = last.CreateTime
			}
			if now.Sub(since) > missed*s.every {
				out = append(out, drillOverdue.On("system", "the drill %s is to run every %s, and did not since %s",
					k.Name, duration.Format(s.every), since.Format(time.DateOnly)).
					From(since).Fix("{} shows what holds it", "csm system drill run "+k.Name+" --dry-run"))
			}
		}
	}
	return out
}

// usual returns the recovery times of the passed runs of the same kind before last.
func usual(runs []Run, last Run) (out []time.Duration) {
	for _, r := range slices.Backward(runs) {
		if r.CreateTime.Before(last.CreateTime) && r.Scenario.Drill == last.Scenario.Drill &&
			r.Scenario.HandOver == last.Scenario.HandOver && r.State == Passed && r.judged() && len(out) < compared {
			out = append(out, r.Report.Recovery())
		}
	}
	return out
}

// judgeLast returns a finding if the run failed, or took much longer than the median of the earlier runs.
func judgeLast(r Run, before []time.Duration) []health.Condition {
	remedy := "csm system drill report " + r.ID
	if r.State == Failed {
		why := "see its report"
		if len(r.Report.Problems) > 0 {
			why = r.Report.Problems[0]
		}
		return []health.Condition{drillFailed.On("system", "the last drill %s failed: %s", r.Scenario.Drill, why).
			WorstIf(r.Report.Lost > 0).From(r.CreateTime).Run(remedy)}
	}
	if len(before) < 2 {
		return nil
	}
	slices.Sort(before)
	median, took := before[len(before)/2], r.Report.Recovery()
	if took < 2*median || took < median+slower {
		return nil
	}
	return []health.Condition{drillSlower.On("system", "in the last drill %s no write was acknowledged for %s; before it was %s",
		r.Scenario.Drill, took.Round(100*time.Millisecond), median.Round(100*time.Millisecond)).From(r.CreateTime).Run(remedy)}
}

// Findings returns the current findings of all drills.
func (d *Drills) Findings(ctx context.Context) ([]health.Condition, error) {
	planned, runs, err := d.Overview(ctx)
	return findings(planned, runs, time.Now()), err
}
