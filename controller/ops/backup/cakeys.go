package backup

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// keysSettle is the pause between a new CA key and its backup, so that a root and its issuers share one.
const keysSettle = 30 * time.Second

// KeyChange says when the newest CA key or CA certificate was stored. Keys are never deleted, so a backup that has the
// newest has them all.
type KeyChange struct {
	Time     time.Time
	Revision uint64
}

// ReadNewestKey implements Options.NewestKey. A key in an HSM or Vault counts too, because a restore needs its reference.
// A key that a wrong clock has dated in the future does not hide later ones.
func ReadNewestKey(ctx context.Context, q state.Querier) (c KeyChange, err error) {
	_, err = state.Found(q.QueryRowContext(ctx, `WITH k AS (SELECT create_time, revision FROM keys WHERE instr(name, '/authorities/')
		UNION ALL SELECT create_time, revision FROM issuers)
		SELECT create_time, revision FROM k WHERE create_time >= (SELECT coalesce(max(create_time), 0) FROM k, meta WHERE create_time <= clock)
		ORDER BY revision DESC LIMIT 1`).Scan(state.Millis(&c.Time), &c.Revision))
	return c, err
}

// lacks needs both comparisons: a row's revision also grows when its key is encrypted again, and times can be equal.
func (k Backup) lacks(c KeyChange) bool {
	return k.State == Ready && c.Revision > k.Index && !c.Time.Before(k.began())
}

func (k Backup) began() time.Time {
	began := k.Created
	stamp, _, _ := strings.Cut(k.ID, "-")
	if written, err := time.Parse(idLayout, stamp); err == nil && written.Before(began) { // a found file is recorded later
		began = written
	}
	return began
}

// MissingCAs returns the full names of up to limit issuers that a restore of the backup would lose, the newest first.
func (k Backup) MissingCAs(ctx context.Context, db state.Viewer, limit int) ([]string, error) {
	return state.Select(ctx, db, state.Text, `SELECT name FROM issuers WHERE revision > ? AND create_time >= ?
		ORDER BY create_time DESC, name LIMIT ?`, k.Index, k.began().UnixMilli(), limit)
}

// markMissingKeys sets MissingKeyTime.
func (b *Backups) markMissingKeys(ctx context.Context, all []Backup) error {
	if b.NewestKey == nil || len(all) == 0 {
		return nil
	}

	newest, err := state.Read(ctx, b.store, b.NewestKey)
	for i, k := range all {
		if k.lacks(newest) {
			all[i].MissingKeyTime = newest.Time
		}
	}
	return err
}

// LacksKeys reports whether a restore of the backup would lose a CA.
func (k Backup) LacksKeys() bool { return !k.MissingKeyTime.IsZero() }

// outdated reports whether a new share, an upgrade or a CA key calls for another backup. A stream of new keys causes one in ten minutes.
func (k Backup) outdated(now time.Time) bool {
	return k.OldShare || k.precedesRecord || k.LacksKeys() && (now.Sub(k.MissingKeyTime) >= keysSettle || now.Sub(k.Created) >= again)
}

// extrasFirst orders files for surplus. An extra is an automatic backup with a good successor, whose removal leaves no
// gap longer than the schedule's. Otherwise a day with many new CAs would push all history out.
func extrasFirst(files []File, records []Backup, every time.Duration) []File {
	byID := map[string]Backup{}
	for _, k := range records {
		byID[k.ID] = k
	}

	var extras, others []File
	for i, f := range files {
		if i > 0 && i < len(files)-1 {
			k, next := byID[f.Header.ID], byID[files[i+1].Header.ID]
			gap := next.Created.Sub(others[len(others)-1].Header.Created)
			if k.Scheduled && next.Usable() && next.Problem == "" && (every == 0 || gap <= every) {
				extras = append(extras, f)
				continue
			}
		}
		others = append(others, f)
	}
	return slices.Concat(extras, others)
}
