package backupapi

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A backup is old after three missed schedules, or after a week if there is no schedule.
const (
	missedBackups = 3
	oldBackup     = 7 * 24 * time.Hour
)

// conditions reports a missing, lost or old backup, and a controller that cannot make one.
func (d Deps) conditions(ctx context.Context) ([]health.Condition, error) {
	all, err := d.Backups.Records(ctx)
	if err != nil {
		return nil, err
	}
	target, err := d.Backups.Target(ctx)
	if err != nil {
		return nil, err
	}
	var own []health.Condition
	if f := d.Backups.Obstacle(target); f != nil && !d.Env.Rehearsal {
		own = append(own, health.Condition{Type: "backup-unusable", Severity: health.Warning, Resource: resource.Controller(d.Env.Controller),
			Message: d.Env.Controller + " makes no backups while it leads: " + f.Message, Remedy: f.Remedy})
	}
	var newest backup.Backup
	if i := slices.IndexFunc(all, func(k backup.Backup) bool { return k.Usable() || k.Lost() }); i >= 0 {
		newest = all[i]
	}
	last := newest.Created
	limit, now := oldBackup, d.Env.Clock.Now()
	if target.Every > 0 {
		limit = missedBackups * target.Every
	}
	c := health.Condition{Type: "no-backup", Severity: health.Warning, Resource: "system"}
	switch {
	case !target.Enabled() && own == nil:
		c.Message = "no backup is configured: when all controllers are lost, so are the CAs"
		c.Remedy = d.Backups.SetupRemedy(target)
	case newest.Lost():
		c.Type, c.Message = "backup-unusable", "the newest backup is lost: "+newest.Problem
		c.Remedy = "check the mount or the bucket's lifecycle rules, and what else writes there; then run `csm backup create`"
		if !slices.ContainsFunc(all, backup.Backup.Usable) {
			c.Severity, c.Message = health.Error, c.Message+"; no verified backup is left"
		}
	case newest.OldShare:
		c.Type, c.Message = "backup-unusable", "no verified backup opens with the current recovery share"
		c.Remedy = "keep the previous share, and run `csm backup create`"
	case last.IsZero():
		c.Message, c.Remedy = "there is no verified backup yet", "run `csm backup create`"
	case now.Sub(last) > limit:
		c.Type, c.Message, c.Since = "backup-old", "the last verified backup was made "+cli.Ago(now, last), last
		c.Remedy = "`csm backup list` shows what failed; `csm backup create` makes one now"
	default:
		return own, nil
	}
	return append(own, c), nil
}
