package backup

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// SettingsName is the resource name of the stored settings.
	SettingsName = "system/backupSettings"
	defaultEvery = 6 * time.Hour
	// maxEvery keeps a mistyped interval from also silencing the alert about old backups.
	maxEvery = 31 * 24 * time.Hour
)

const settingsTable = `
CREATE TABLE backup_settings (
	id INTEGER PRIMARY KEY CHECK (id = 1),
	destination TEXT NOT NULL,
	every_ns INTEGER NOT NULL,
	keep INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT;`

// SettingsUpdated is the audit event of a change of the settings.
var SettingsUpdated = events.Type{Name: "backup-settings.update", Severity: events.Medium, Security: true,
	Doc: "The destination, the schedule or the number of backups was changed."}

func readSettings(ctx context.Context, q state.Querier) (t Target, err error) {
	row := q.QueryRowContext(ctx, `SELECT destination, every_ns, keep, revision FROM backup_settings`)
	_, err = state.Found(row.Scan(&t.To, &t.Every, &t.Keep, &t.Revision))
	return t, err
}

func (t Target) auditValues() events.Values {
	if t.To == "" {
		return nil
	}
	return events.Values{"to": t.To, "every": t.Every.String(), "keep": strconv.Itoa(t.Keep)}
}

func applySettings(a *state.Apply, c *clusterv1.SetBackupSettings) error {
	old, err := readSettings(a.Context(), a.Querier())
	if err != nil {
		return err
	}
	if old.Revision != c.Revision {
		return fault.New(fault.Stale, "etag", "%s has changed since you read it", SettingsName).Do("read it again, then repeat the change")
	}
	next := Target{To: c.To, Every: time.Duration(c.EveryNs), Keep: int(c.Keep)}
	a.Touch(state.Updated, SettingsName)
	a.Record(SettingsUpdated.On(SettingsName).Changed(old.auditValues(), next.auditValues()))
	_, err = a.Exec(`INSERT OR REPLACE INTO backup_settings VALUES (1, ?, ?, ?, ?)`, c.To, c.EveryNs, c.Keep, int64(a.Index))
	if err != nil || old.To == "" || old.To == c.To {
		return err
	}
	// No controller checks the files of the previous destination any more, so their records must not count as verified.
	const previous = ` FROM backups WHERE instr(location, ?) = 1`
	prefix := strings.TrimPrefix(old.To, folderScheme) + "/"
	ids, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT id`+previous+` ORDER BY id`, prefix)
	if err != nil {
		return err
	}
	for _, id := range ids {
		a.Touch(state.Deleted, resource.Backup(id))
	}
	_, err = a.Exec(`DELETE`+previous, prefix)
	return err
}

// Destinations returns what an administrator can choose on this controller.
func (b *Backups) Destinations() []string {
	all := []string{}
	for _, p := range b.Choices {
		all = append(all, p.To)
	}
	return all
}

// CheckSettings takes a changed result of Target, and refuses it unless this controller can use it. It returns the number of
// existing files that the next backup would delete.
func (b *Backups) CheckSettings(ctx context.Context, t Target) (deleted int, err error) {
	switch t.dest = b.offered[t.To]; {
	case t.Fixed:
		return 0, fault.New(fault.Refused, "backup-settings-fixed", "the controller.yaml of %s sets backup.to", b.Controller).
			Do("change the settings there; or remove backup.to and backup.every on each controller, and restart it")
	case !t.Enabled():
		return 0, fault.New(fault.Invalid, "bad-destination", "choose a destination that %s offers: %s", b.Controller,
			cmp.Or(strings.Join(b.Destinations(), ", "), "none")).
			Do("to offer another folder or bucket, add it to backup.destinations in each controller.yaml")
	case t.Every != 0 && (t.Every < minEvery || t.Every > maxEvery):
		return 0, fault.New(fault.Invalid, "bad-every", "the interval is not between 1m and 31d").Do("write 6h, or 0 for no schedule")
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	if err := t.dest.check(ctx); err != nil {
		f := fault.From(err) // clients would retry an Unavailable, and another controller might accept
		return 0, fault.New(fault.Refused, "backup-destination-unusable", "%s: %s", b.Controller, f.Message).Do("%s", f.Remedy)
	}
	files, err := t.dest.files(ctx)
	withNext := append(files, File{})
	return len(slices.DeleteFunc(surplus(withNext, t.Keep, nil), func(f File) bool { return f.Lock.Active(time.Now()) })), err
}

// SaveSettings checks and stores a changed result of Target.
func (b *Backups) SaveSettings(ctx context.Context, t Target, actor string) error {
	if _, err := b.CheckSettings(ctx, t); err != nil {
		return err
	}
	cmd := &clusterv1.SetBackupSettings{To: t.To, EveryNs: int64(t.Every), Keep: int64(t.Keep), Revision: t.Revision}
	_, err := b.log.Propose(ctx, state.Proposal{Command: cmd, Actor: actor})
	return err
}
