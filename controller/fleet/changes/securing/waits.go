package securing

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

var (
	migrationPaused = health.Define(health.Kind{Type: "migration-paused", Scope: health.Cluster, Severity: health.Info,
		Check: health.CheckAgents, Alerting: health.AdvanceNotice, WaitsFor: "migration:resume", Doc: "A person has paused a migration."})
	migrationWaits = health.Define(health.Kind{Type: "migration-waits", Scope: health.Cluster, Severity: health.Info, Worst: health.Warning,
		Check: health.CheckAgents, Advice: true, Alerting: health.AdvanceNotice, WaitsFor: "migration:resume",
		Doc: "A migration waits for an edit, a restart, passwords or a decision about clients. Any other lasting wait is a warning."})
)

// Waits reports the migrations that wait for a person. The status already reports those that have halted.
func (m Migrations) Waits(ctx context.Context) (out []health.Condition, err error) {
	live, err := m.Live(ctx)
	for _, x := range live {
		if c, waits := x.wait(m.Clock.Now()); waits {
			out = append(out, c)
		}
	}
	return out, err
}

func (m Migration) wait(now time.Time) (health.Condition, bool) {
	if m.State == Paused {
		return migrationPaused.On(m.Cluster, "the %s is paused until an operator resumes it: %s", m.Title(), m.Note).From(m.StateTime).
			Run("csm migration resume --reason ...").Via(health.OpenCluster), true
	}

	// The agents' own steps also follow a long, planned wait, and a restart that fails halts the migration. A window or a quiet
	// period must not hide a problem that will still be there at its end.
	reasons := slices.DeleteFunc(slices.Clone(m.Awaits), func(r Reason) bool {
		isUnderWay := r.Cause.Code == cause.Checking || r.Cause.Code == cause.Restarting
		endsInTime := isWindow(r) || isQuietPeriod(r) || isRepairWait(r) || isHintWait(r)
		return isUnderWay || endsInTime
	})

	blocker := rollout.Blocker(reasons, now.Sub(m.progressTime))
	if m.State != Running || blocker == nil {
		return health.Condition{}, false
	}

	c := migrationWaits.On(m.Cluster, "the %s waits for an operator: %s", m.Title(), blocker.Message).From(m.progressTime)
	return blocker.Advise(c.WorstIf(!blocker.NeedsPerson), "csm migration status"), true
}
