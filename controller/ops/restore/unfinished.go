package restore

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// processes are the kinds of unfinished work. Each query selects names, and may use the columns of r: the time of the restore,
// its index, and the present time.
var processes = []struct{ what, query, next string }{
	{"migrations", `SELECT name FROM ring_migrations, r WHERE end_ms = 0 OR end_ms >= r.began`,
		"the restore aborts them. After you resume, `csm migration plan` continues from the settings that the nodes have"},
	{"rollouts", `SELECT name FROM rollouts, r WHERE owner = '' AND (end_ms = 0 OR end_ms >= r.began)`,
		"the restore aborts them. After you resume, start those that you still need"},
	{"rotations", `SELECT name FROM rotations WHERE ended_ms = 0`, "on resume, they continue; `csm rotation pause` prevents that"},
	{"rotation of the system CA", `SELECT name FROM system_rotations WHERE ended_ms = 0`,
		"on resume, it continues from the backup's phase: agents trust both roots until it ends"},
	{"pushes", `SELECT name FROM push_targets, r WHERE requested < r.idx AND (requested > served OR stay_until_ms > r.now)`,
		"on resume, they run"},
	{"database roles to create or change", `SELECT name FROM database_roles WHERE state = 'pending'`,
		"on resume, CSM writes them to their rings. First remove those that were ended after the backup"},
	{"expired database roles", `SELECT name FROM database_roles, r WHERE state = 'active' AND expire_ms BETWEEN 1 AND r.now`,
		"on resume, CSM drops them. Until then they can log in, unless you revoke their bundles"},
	{"remediations", `SELECT name FROM compliance_remediations WHERE state = 'running'`, "on resume, they continue"},
	{"approvals that may have been used", `SELECT name FROM approvals, r WHERE state = 'approved' AND decide_ms < r.began`,
		"each can be used again until it expires, unless you cancel it"},
	{"jobs", `SELECT name FROM jobs, r WHERE state = 'failed' AND create_ms < r.began AND end_ms >= r.began
		AND kind NOT LIKE '%backup%'`,
		"the restore has failed them. Use `csm job retry` for those that you still need"},
}

func (s Service) unfinished(ctx context.Context, status restored.Status) (found []RestoreFinding, err error) {
	for _, p := range processes {
		names, err := state.Select(ctx, s.Store, func(r state.Scanner) (string, error) {
			name, err := state.Text(r)
			return displayName(name), err
		}, `WITH r (began, idx, now) AS (VALUES (?,?,?)) `+p.query+` ORDER BY name`,
			status.Time.UnixMilli(), status.Index, s.Clock.Now().UnixMilli())
		if err != nil {
			return nil, err
		}
		found = appendNamed(found, health.Info, p.what, names, p.next)
	}
	return found, nil
}
