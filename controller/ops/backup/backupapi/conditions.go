package backupapi

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/backup"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/authority/cadeps"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// A backup is old after three missed schedules, or after a week if there is no schedule.
const (
	missedBackups = 3
	oldBackup     = 7 * 24 * time.Hour
)

// keyGrace is the time that the automatic backup of a new CA key may take.
const keyGrace = 5 * time.Minute

var (
	noBackup = health.Define(health.Kind{Type: "no-backup", Scope: health.System, Severity: health.Warning,
		Check: health.CheckControllers, Runbook: "backup-old", Advice: true,
		Doc: "No backup is configured, or none was verified yet."})
	backupOld = health.Define(health.Kind{Type: "backup-old", Scope: health.System, Severity: health.Warning,
		Check: health.CheckControllers, Runbook: "backup-old", Doc: "The last verified backup is too old."})
	backupLacksKeys = health.Define(health.Kind{Type: "backup-lacks-keys", Scope: health.System, Severity: health.Warning,
		Check: health.CheckControllers, Runbook: "backup-old", Advice: true,
		Doc: "Five minutes after a new CA key, no verified backup has it."})
	backupUnusable = health.Define(health.Kind{Type: "backup-unusable", Scope: health.System,
		Severity: health.Warning, Worst: health.Error, Check: health.CheckControllers, Runbook: "backup-old",
		Doc: "Backups or the record of ended access cannot be written, copied or opened. It is an error if no verified backup is left."})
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
		c := backupUnusable.On(resource.Controller(d.Env.Controller), "%s makes no backups while it leads: %s",
			d.Env.Controller, f.Message).Do(f.Remedy)
		if !target.Enabled() {
			c.Command = d.Backups.SetupCommand()
		}
		own = append(own, c)
	} else if f := d.Backups.Shortfall(); f != nil {
		own = append(own, backupUnusable.On(resource.Controller(d.Env.Controller), "%s", f.Message).Do(f.Remedy).
			Offer("csm backup list", health.OpenBackups))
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

	const create = "csm backup create"
	var c health.Condition
	switch {
	case !target.Enabled() && own == nil:
		c = noBackup.On("system", "no backup is configured: when all controllers are lost, so are the CAs").
			Do(d.Backups.SetupRemedy(target))
		c.Command = d.Backups.SetupCommand()
	case newest.Lost():
		c = backupUnusable.On("system", "the newest backup is lost: %s", newest.Problem).
			Fix("check the mount or the bucket's lifecycle rules, and what else writes there; then run {}", create).Via(health.CreateBackup)
		if !slices.ContainsFunc(all, backup.Backup.Usable) {
			c = c.As(health.Error)
			c.Message += "; no verified backup is left"
		}
	case newest.OldShare:
		c = backupUnusable.On("system", "no verified backup opens with the current recovery share").
			Fix("keep the previous share, and run {}", create).Via(health.CreateBackup)
	case last.IsZero():
		c = noBackup.On("system", "there is no verified backup yet").Fix("run {}", create).Via(health.CreateBackup)
	case newest.IsMisdated:
		c = backupOld.On("system", "the age of the last verified backup is unknown, because a wrong clock has dated it").Fix("run {}", create).
			Via(health.CreateBackup)
	case now.Sub(last) > limit:
		c = backupOld.On("system", "the last verified backup was made %s", term.Ago(now, last)).From(last).
			Fix("`csm backup list` shows what failed; {} makes one now", create).Via(health.CreateBackup)
	case newest.LacksKeys() && now.Sub(newest.MissingKeyTime) > keyGrace:
		missing, err := d.describeMissingCAs(ctx, newest)
		if err != nil {
			return nil, err
		}
		c = backupLacksKeys.On("system", "no verified backup has all CA keys: a restore would lose the newest%s", missing).
			From(newest.MissingKeyTime).Fix("`csm backup list` shows what failed; {} makes one now", create).Via(health.CreateBackup)
	default:
		return own, nil
	}
	return append(own, c), nil
}

// maxMissingCAs limits the CAs that a condition names.
const maxMissingCAs = 5

// describeMissingCAs names the CAs that a backup lacks, and counts what depends on each.
func (d Deps) describeMissingCAs(ctx context.Context, k backup.Backup) (text string, _ error) {
	names, err := k.MissingCAs(ctx, d.Env.Store, maxMissingCAs)
	if err != nil {
		return "", fmt.Errorf("read the CAs that backup %s lacks: %w", k.ID, err)
	}

	for _, name := range names {
		usedBy, err := d.UsedBy(ctx, name)
		if err != nil {
			return "", err
		}
		text += fmt.Sprintf("; %s (%s)", authority.ShortName(name), cmp.Or(cadeps.Count(usedBy), "unused"))
	}
	return text, nil
}
