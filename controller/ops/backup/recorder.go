package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ops/restore/ended"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/s3"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// recordEvery is how often a controller looks for new entries.
	recordEvery = 5 * time.Second
	// fullPart is the number of entries after which a new file begins. It bounds the cost of one write.
	fullPart = 1000
	// recordTimeout bounds one round, and lastRecordTimeout that of a controller that stops.
	recordTimeout     = time.Minute
	lastRecordTimeout = 3 * time.Second
	currentWithin     = 2 * time.Second
)

// recordPace returns the least pause between two writes, and the pause after which a record without news is dated again. A bucket
// may keep each write under a lock.
func recordPace(t Target) (least, idle time.Duration) {
	if t.Bucket() != nil {
		return 15 * time.Second, time.Hour
	}
	return 0, time.Minute
}

// recorder is what the loop of KeepRecord remembers between rounds.
type recorder struct {
	// to and at describe the last round that succeeded, and through is the index that it covered.
	to      string
	at      time.Time
	through uint64
	// spans saves opening a file again, by its name and stamp.
	spans map[string]span
}

// KeepRecord writes the record of ended access beside the backups until ctx ends. Each controller writes into its own folder from its
// own state, so this needs neither a leader nor another controller. Only the leader writes into a bucket.
func (b *Backups) KeepRecord(ctx context.Context) error {
	tick := b.clock.NewTicker(recordEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.Chan():
			b.noteRecordProblem(ctx, b.WriteRecord(ctx))
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastRecordTimeout)
			defer cancel()
			b.noteRecordProblem(last, b.recordIfDue(last, true))
			return nil
		}
	}
}

func (b *Backups) noteRecordProblem(ctx context.Context, err error) {
	if ctx.Err() != nil {
		return
	}
	var problem *fault.Error
	if err != nil {
		problem = fault.New(fault.Unavailable, "ended-access-not-recorded", "%s cannot record ended access, so a restore would undo it: %v", b.Controller, err).
			Do("%s", cmp.Or(fault.From(err).Remedy, "check the folder or bucket for backups"))
	}
	if previous := b.recordProblem.Swap(problem); err != nil && previous == nil {
		b.logger.Error("failed to record ended access; will retry", "error", err)
	}
}

// WriteRecord is one round of KeepRecord. It must not be called concurrently.
func (b *Backups) WriteRecord(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, recordTimeout)
	defer cancel()
	return b.recordIfDue(ctx, false)
}

// RecordTime returns how far this controller has seen the record reach, or zero.
func (b *Backups) RecordTime() time.Time { return state.Time(b.recordedMs.Load()) }

func (b *Backups) recordIfDue(ctx context.Context, isStopping bool) error {
	t, err := b.Target(ctx)
	if err != nil || !b.store.InForce(state.Release13) || !b.Keys.Unsealed() {
		return err
	}
	writes := t.Enabled() && (t.Bucket() == nil || b.leads())

	hasNews, err := state.Read(ctx, b.store, func(ctx context.Context, q state.Querier) (bool, error) {
		entries, _, err := state.ReadJournal(ctx, q, b.recorder.through, 0)
		return len(entries) > 0, err
	})
	if err != nil {
		return err
	}
	applied := b.store.Applied()
	records, err := state.Read(ctx, b.store, list)
	if err != nil {
		return err
	}
	horizon, hasBackups := oldestIndex(records, applied)
	if !writes || !hasBackups {
		b.recorder.to = ""
		b.recordedMs.Store(0)
		return b.store.TrimJournal(ctx, horizon)
	}

	hasNews = hasNews || slices.ContainsFunc(records, func(k Backup) bool { return k.Index > b.recorder.through })
	least, idle := recordPace(t)
	pause := b.clock.Since(b.recorder.at).Abs()
	if isDue := hasNews && (pause >= least || isStopping) || !isStopping && (pause >= idle || b.recorder.to != t.To); !isDue {
		return nil
	}
	return b.writeRecord(ctx, t, horizon, isStopping)
}

// oldestIndex returns the index of the oldest backup that the state lists. Without any, no later backup can be older than the state.
func oldestIndex(all []Backup, applied uint64) (index uint64, exists bool) {
	index = applied
	lostOnly := uint64(math.MaxUint64)
	for _, k := range all {
		if k.Lost() {
			lostOnly = min(lostOnly, k.position())
		} else if k.State != Failed {
			index, exists = min(index, k.position()), true
		}
	}
	if !exists && lostOnly < index { // a mount may be missing for a while
		return lostOnly, true
	}
	return index, exists
}

// writeRecord brings the files up to the state, and removes what no backup needs.
func (b *Backups) writeRecord(ctx context.Context, t Target, horizon uint64, isStopping bool) error {
	backups, err := t.dest.files(ctx)
	if err != nil {
		return err
	}
	for _, f := range backups { // after a restore, the state does not list them all
		horizon = min(horizon, f.Header.Index)
	}

	files, spans, err := b.readSpans(ctx, t)
	if err != nil {
		return err
	}
	last, err := b.extendRecord(ctx, t, spans, horizon, b.currentAt(ctx, isStopping))
	if err != nil {
		return err
	}
	b.recorder.to, b.recorder.at, b.recorder.through = t.To, b.clock.Now(), last.Through
	b.recordedMs.Store(last.TimeMs)

	for i, f := range files {
		if spans[i].Through > horizon || f.name == last.fileName(b.SystemID) {
			continue
		}
		if err := f.remove(ctx); err != nil && !fault.HasReason(err, s3.Locked) && !errors.Is(err, os.ErrNotExist) {
			b.logger.Warn("failed to remove an old part of the record of ended access", "file", f.name, "error", err)
		}
	}
	return b.store.TrimJournal(ctx, horizon)
}

// readSpans returns the authentic files with their spans. A damaged file thus counts as missing, and is written again.
func (b *Backups) readSpans(ctx context.Context, t Target) (files []recordFile, spans []span, _ error) {
	all, err := t.dest.recordFiles(ctx)
	if err != nil {
		return nil, nil, fmt.Errorf("list the record of ended access: %w", err)
	}

	known := map[string]span{}
	for _, f := range all {
		s, isKnown := b.recorder.spans[f.name+f.stamp]
		if !isKnown {
			p, err := recordKey{ctx, b.Keys, b.SystemID}.open(f)
			if err != nil {
				b.logger.Warn("failed to read a part of the record of ended access", "file", f.name, "error", err)
				continue
			}
			s = p.span
		}
		known[f.name+f.stamp], files, spans = s, append(files, f), append(spans, s)
	}
	b.recorder.spans = known
	return files, spans, nil
}

// currentAt returns a time at which the system had no entry that this controller lacks now.
func (b *Backups) currentAt(ctx context.Context, isStopping bool) time.Time {
	now := b.clock.Now()
	ctx, cancel := context.WithTimeout(ctx, currentWithin)
	defer cancel()
	if lastCommand := b.store.Now(); lastCommand.Before(now) && (isStopping || b.Quorum != nil && b.Quorum.Linearize(ctx) != nil) {
		return lastCommand
	}
	return now
}

// extendRecord rewrites the last file of this era, and adds further ones. It returns the span of the last.
func (b *Backups) extendRecord(ctx context.Context, t Target, spans []span, horizon uint64, at time.Time) (span, error) {
	var era, start uint64
	err := b.store.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		if start, _, err = state.JournalStart(ctx, q); err != nil {
			return err
		}
		era, err = restored.EraIndex(ctx, q)
		return err
	})
	if err != nil {
		return span{}, fmt.Errorf("read where the journal starts: %w", err)
	}

	after, ahead := resumeAt(spans, era, start, horizon)
	if ahead.Through > b.store.Applied() { // another controller shares the folder
		return ahead, nil
	}
	for {
		p, err := state.Read(ctx, b.store, func(ctx context.Context, q state.Querier) (part, error) { return readPart(ctx, q, era, after, at) })
		if err != nil {
			return span{}, err
		}
		content, err := recordKey{ctx, b.Keys, b.SystemID}.seal(p)
		if err != nil {
			return span{}, err
		}
		maps.DeleteFunc(b.recorder.spans, func(_ string, s span) bool { return s.After == after }) // a write may keep the stamp
		if err := t.dest.putRecord(ctx, p.fileName(b.SystemID), content); err != nil || !p.IsFull {
			return p.span, err
		}
		after = p.Through
	}
}

// resumeAt returns the index after which the next write begins, and the last file of the era that follows the horizon without a gap.
func resumeAt(spans []span, era, journalStart, horizon uint64) (after uint64, last span) {
	var own []span
	for _, s := range spans {
		if s.Era == era {
			own = append(own, s)
		}
	}

	from := max(journalStart, horizon)
	last, isFound := furthest(own, from)
	switch {
	case !isFound:
		return from, last
	case last.IsFull, last.After < journalStart:
		return last.Through, last
	}
	return last.After, last
}

func readPart(ctx context.Context, q state.Querier, era, after uint64, at time.Time) (part, error) {
	lacking, err := ended.LackingRestore(ctx, q)
	if err != nil {
		return part{}, err
	}

	entries, through, err := state.ReadJournal(ctx, q, after, fullPart)
	p := part{span: span{Era: era, After: after, Through: through, TimeMs: at.UnixMilli(), BlindBefore: lacking.Index,
		IsFull: len(entries) > fullPart}}
	for _, e := range entries {
		p.Entries = append(p.Entries, partEntry{e.Index, e.Body})
	}
	if p.IsFull {
		p.TimeMs = min(p.TimeMs, entries[len(entries)-1].Time.UnixMilli())
	}
	return p, err
}
