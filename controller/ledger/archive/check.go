package archive

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	// Each file is read whole after a start, when it changes, and again after scrubEvery. One check reads scrubBytes.
	scrubEvery = 7 * day
	scrubBytes = 128 << 20
	// orphanAge is how long a file may be outside the catalog. It exceeds the time from writing a file to its command.
	orphanAge = time.Hour
	// backupsEvery spaces out the searches in backups, which read gigabytes.
	backupsEvery = time.Hour
)

// The problems of a copy.
const (
	missing = "missing"
	damaged = "damaged"
	// onRing follows either for a segment on Cassandra.
	onRing = "-on-ring"
)

// ringProblems maps the code of a problem on Cassandra to the problem itself.
var ringProblems = map[string]string{missing + onRing: missing, damaged + onRing: damaged}

// Checker keeps one controller's copy of the archive equal to the catalog.
type Checker struct {
	Archive    *Archive
	Controller string
	// Linearize waits until the local catalog is current.
	Linearize func(context.Context) error
	// FromBackups copies those of the given segments that it finds in backups into the store. It may be nil.
	FromBackups func(ctx context.Context, ids []string, into Store) error
	Record      func(context.Context, events.Event)
	Logger      *slog.Logger

	// verified holds the files that were intact, and orphans when a file was first seen outside the catalog.
	verified     map[string]verification
	orphans      map[string]time.Time
	lastSearched time.Time
	ledger       ledgerListing
}

type verification struct{ at, modified time.Time }

// Check finds missing and damaged files, reports them, and repairs them from other controllers or from backups. It
// removes files that are not in the catalog. It must not be called concurrently.
func (c *Checker) Check(ctx context.Context) error {
	catalog, err := c.Archive.List(ctx, Query{Shredded: true})
	if err != nil {
		return err
	}
	objects, err := c.Archive.Store.List(ctx)
	if err != nil { // the repairs then fail too, and the report says why
		c.Logger.Warn("failed to list the archive", "error", err)
	}
	files, readable := map[string]Object{}, map[string]bool{}
	for _, o := range objects {
		files[o.ID] = o
	}
	for _, s := range catalog {
		readable[s.ID] = !s.Shredded
	}
	c.Archive.cache.keep(readable)
	copies := c.ledger.copies(ctx, c.Archive, catalog)
	for _, s := range catalog {
		if !s.InLedger {
			copies[s.ID] = files[s.ID]
			delete(files, s.ID)
		}
	}
	problems := c.inspect(ctx, catalog, copies)
	if len(problems) > 0 {
		// Report first, because fetching a whole archive takes long. Repair even if there is no quorum for the report.
		if err := c.report(ctx, problems, false); err != nil {
			c.Logger.Warn("failed to report problems of the archive", "error", err)
		}
		problems, c.ledger = c.repair(ctx, problems), ledgerListing{}
	}
	return errors.Join(c.report(ctx, problems, true), c.removeOrphans(ctx, files))
}

// inspect looks at the segments that have an entry in files, which is empty for a missing one. It ignores shredded
// segments: no copy of them can be read.
func (c *Checker) inspect(ctx context.Context, catalog []Segment, files map[string]Object) (found []*clusterv1.SegmentProblem) {
	now, budget := c.Archive.Clock.Now(), int64(scrubBytes)
	verified := make(map[string]verification, len(catalog))
	for _, s := range catalog {
		file, listed := files[s.ID]
		last, known := c.verified[s.ID]
		stale := !known || !last.modified.Equal(file.Modified) || now.Sub(last.at) > scrubEvery
		problem := ""
		switch {
		case s.Shredded || !listed:
		case file.ID == "":
			problem = missing
		case file.Size != s.Size:
			problem = damaged
		case stale && budget > 0:
			budget -= s.Size
			if _, err := ReadVerified(ctx, c.Archive.storeOf(s), s.ID); err == nil {
				verified[s.ID] = verification{now, file.Modified}
			} else if !isUnreachable(err) {
				problem = damaged
			}
		case known:
			verified[s.ID] = last
		}
		if problem != "" {
			if s.InLedger {
				problem += onRing
			}
			found = append(found, &clusterv1.SegmentProblem{Id: s.ID, Problem: problem})
		}
	}
	c.verified = verified
	return found
}

// repair returns the problems that remain.
func (c *Checker) repair(ctx context.Context, problems []*clusterv1.SegmentProblem) []*clusterv1.SegmentProblem {
	repaired := func(p *clusterv1.SegmentProblem) bool {
		_, err := c.Archive.File(ctx, p.Id)
		if err != nil {
			if cause := errors.Unwrap(err); cause != nil {
				err = cause
			}
			p.Detail = clip.Bytes(err.Error(), 512)
			return false
		}
		c.Logger.Info("archive segment repaired", "segment", p.Id, "was", p.Problem)
		c.Record(ctx, segmentRepaired.On(Segment{ID: p.Id}.Name()).With("controller", c.Controller).With("was", p.Problem))
		return true
	}
	problems = slices.DeleteFunc(problems, repaired)
	if len(problems) == 0 || c.FromBackups == nil || c.Archive.Clock.Since(c.lastSearched) < backupsEvery {
		return problems
	}
	c.lastSearched = c.Archive.Clock.Now()
	var ids []string
	for _, p := range problems {
		ids = append(ids, p.Id)
	}
	if err := c.FromBackups(ctx, ids, c.Archive.Store); err != nil {
		c.Logger.Warn("failed to search the backups for archive segments", "error", err)
	}
	return slices.DeleteFunc(problems, repaired)
}

// removeOrphans removes the files of deleted segments, of interrupted jobs, and of segments that have moved to Cassandra.
func (c *Checker) removeOrphans(ctx context.Context, files map[string]Object) error {
	now, orphans := c.Archive.Clock.Now(), map[string]time.Time{}
	var old []string
	for id := range files {
		since, known := c.orphans[id]
		if !known {
			since = now
		}
		if orphans[id] = since; now.Sub(since) > orphanAge {
			old = append(old, id)
		}
	}
	if c.orphans = orphans; len(old) == 0 {
		return nil
	}
	// A controller that lags or is being rebuilt must not take an incomplete catalog for the truth.
	wait, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	if err := c.Linearize(wait); err != nil {
		return err
	}
	for _, id := range old {
		found, err := c.Archive.List(ctx, Query{ID: id, Shredded: true})
		if err == nil && (len(found) == 0 || c.Archive.ledgerHolds(ctx, found[0])) {
			err = c.Archive.Store.Delete(ctx, id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
