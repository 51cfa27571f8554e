package archivering

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// Audit events leave the state when fullBatch of them wait, or after maxWait. Smaller batches would make a catalog
	// that grows nearly as fast as the events did.
	fullBatch = state.EventSpan
	maxWait   = 24 * time.Hour
	// minWait lets channels and forecasts read events from the state, so they need neither the ring nor a tenant's key.
	minWait = 15 * time.Minute
	// relocateBatch is how many segments are copied between two commands.
	relocateBatch = 16
	// staleTries bounds how often in a row another mover may have been first.
	staleTries = 20
)

// endOfTime makes a source offer all its records.
var endOfTime = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

// Mover brings audit events and segments to where the ledger's direction wants them. Several may run at once.
type Mover struct {
	// Archive.Ledger is the Store.
	Archive     *archive.Archive
	Events      archive.Source
	ToCassandra Direction

	// giveUp is set during Migrate.
	giveUp func(error) bool
}

// work is what a Mover has left to do.
type work struct {
	toCassandra bool
	// events from before the time before may leave the state, and overdue of them have waited for maxWait.
	before          time.Time
	events, overdue int64
	// segments are in the wrong place.
	segments []archive.Segment
}

func (w work) records() int64 {
	n := w.events
	for _, s := range w.segments {
		n += int64(s.Records)
	}
	return n
}

func (m Mover) due(ctx context.Context) (work, error) {
	return m.work(ctx, m.Archive.Clock.Now().Add(-minWait))
}

func (m Mover) work(ctx context.Context, before time.Time) (work, error) {
	return state.Read(ctx, m.Archive.State, func(ctx context.Context, q state.Querier) (w work, err error) {
		w.before = before
		if w.toCassandra, err = m.ToCassandra(ctx, q); err != nil {
			return w, err
		}
		w.segments, err = archive.Segments(ctx, q, archive.Query{InLedger: new(!w.toCassandra), Shredded: true})
		if err != nil || !w.toCassandra {
			return w, err
		}
		if w.events, err = m.Events.Estimate(ctx, q, before); err == nil {
			w.overdue, err = m.Events.Estimate(ctx, q, m.Archive.Clock.Now().Add(-maxWait))
		}
		return w, err
	})
}

// Maintain moves the audit events that are due, and the segments that are in the wrong place.
func (m Mover) Maintain(ctx context.Context) error {
	w, err := m.due(ctx)
	if err != nil {
		return err
	}
	if w.overdue == 0 {
		w.events -= w.events % fullBatch
	}
	ignore := func(int64) {}
	return errors.Join(m.moveEvents(ctx, w, ignore), m.relocate(ctx, w, ignore))
}

// Migrate moves all segments, and the audit events that can leave the state now. It then reads every segment in its new
// place. It keeps nothing between calls, so a job can repeat it after a crash. report counts records.
//
// If giveUp, which may be nil, accepts the error of reading a segment, only its catalog entry moves. The controllers then
// repair it from their backups, or report it as lost.
func (m Mover) Migrate(ctx context.Context, report func(done, total int64), giveUp func(error) bool) error {
	m.giveUp = giveUp
	w, err := m.work(ctx, endOfTime)
	if err != nil {
		return err
	}
	done, total := int64(0), w.records()
	progress := func(n int64) {
		done += n
		report(min(done, total), total)
	}
	if err := errors.Join(m.moveEvents(ctx, w, progress), m.relocate(ctx, w, progress)); err != nil {
		return err
	}
	return m.verify(ctx)
}

// verify reads every segment, and repairs a damaged one if a copy is in reach.
func (m Mover) verify(ctx context.Context) error {
	all, err := m.Archive.List(ctx, archive.Query{})
	for _, s := range all {
		if err == nil {
			_, err = m.file(ctx, s.ID)
		}
	}
	return err
}

// file returns nil for a segment that has left the catalog meanwhile, or is given up.
func (m Mover) file(ctx context.Context, id string) ([]byte, error) {
	file, err := m.Archive.File(ctx, id)
	if err != nil {
		if _, gone := m.Archive.Get(ctx, id); fault.Is(gone, fault.NotFound) || m.giveUp != nil && m.giveUp(err) {
			return nil, nil
		}
	}
	return file, err
}

// moveEvents moves about w.events events. It does not follow newer ones, which never end under load.
func (m Mover) moveEvents(ctx context.Context, w work, progress func(int64)) error {
	for stale, count := 0, w.events; count > 0; {
		batch, err := state.Read(ctx, m.Archive.State, func(ctx context.Context, q state.Querier) (archive.Batch, error) {
			return m.Events.Next(ctx, q, w.before, m.Archive.Clock.Now())
		})
		if err != nil || len(batch.Records) == 0 {
			return err
		}
		segments, err := m.Archive.WriteToLedger(ctx, batch.Records)
		if err == nil {
			err = m.propose(ctx, &clusterv1.CommitLedgerSegments{Receipt: batch.Receipt, Segments: segments})
		}
		if fault.HasReason(err, "events-moved") && stale < staleTries {
			stale++
			continue
		}
		if err != nil {
			return err
		}
		stale, count = 0, count-batch.Count
		progress(batch.Count)
	}
	return nil
}

func (m Mover) relocate(ctx context.Context, w work, progress func(int64)) error {
	target := m.Archive.Store
	if w.toCassandra {
		target = m.Archive.Ledger
	}
	for some := range slices.Chunk(w.segments, relocateBatch) {
		c := &clusterv1.RelocateSegments{ToLedger: w.toCassandra}
		for _, s := range some {
			if err := m.copy(ctx, s, target); err != nil {
				return err
			}
			c.Ids = append(c.Ids, s.ID)
		}
		if err := m.propose(ctx, c); err != nil {
			return err
		}
		progress(work{segments: some}.records())
	}
	return nil
}

// copy leaves a shredded segment out: no key opens it, and its old place removes the file.
func (m Mover) copy(ctx context.Context, s archive.Segment, to archive.Store) error {
	if s.Shredded {
		return nil
	}
	file, err := m.file(ctx, s.ID)
	if file == nil {
		return err
	}
	return to.Put(ctx, s.ID, file)
}

func (m Mover) propose(ctx context.Context, c proto.Message) error {
	_, err := m.Archive.Log.Propose(ctx, state.Proposal{Command: c, Actor: "system", Timeout: time.Minute})
	return err
}
