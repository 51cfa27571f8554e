package archive

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Source is a part of the state whose old records move to the archive.
type Source struct {
	// Name appears in commands, so it never changes. It is also the source's field in a job's result.
	Name string
	// Estimate returns about how many records are older than before. It is only for progress.
	Estimate func(ctx context.Context, q state.Querier, before time.Time) (int64, error)
	// Next returns the oldest records that are older than before and may leave the state, or none.
	Next func(ctx context.Context, q state.Querier, before, now time.Time) (Batch, error)
	// Remove deletes the records of a batch in Apply. It returns a fault.Stale if they have changed since Next.
	Remove func(a *state.Apply, receipt []byte) error
}

// Batch is what one command moves. Its removal must block the log for no more than some tens of milliseconds.
type Batch struct {
	// Records holds at most MaxSegments combinations of kind and tenant.
	Records []Record
	// Count is the number of records in the unit of Source.Estimate.
	Count int64
	// Receipt is passed to Source.Remove. It has at most 32 KiB.
	Receipt []byte
}

const (
	// MaxSegments is the bound of CommitSegments.segments.
	MaxSegments = 300
	// maxDeletions is the bound of DeleteSegments.ids.
	maxDeletions = 256
	// staleTries is how often in a row a batch is read again because its records changed.
	staleTries = 3

	jobKind = "archive"
	system  = "system"
)

// Mover runs the job that moves records to the archive and deletes expired segments.
type Mover struct {
	Archive *Archive
	Sources []Source
	Jobs    *jobs.Jobs
}

type moveParams struct {
	Before time.Time `json:"before"`
}

// tally is the job's checkpoint and result: the records moved from each source, and the segments deleted.
type tally map[string]int64

const deletedField = "deletedSegments"

// JobKind returns the kind of job that Start starts.
func (m Mover) JobKind() jobs.Kind {
	return jobs.Kind{Name: jobKind, Permission: "retention:run", Run: m.run,
		CanRun: func(jobs.Job) bool { return m.Archive.Keys.Unsealed() }}
}

// Start queues a job for the records that are older than before.
func (m Mover) Start(ctx context.Context, before time.Time) (jobs.Job, error) {
	job, _, err := m.Jobs.Start(ctx, jobs.Request{Kind: jobKind, Target: Retention{}.Name(), Params: moveParams{before},
		Title: "Archive records from before " + before.UTC().Format(time.RFC3339), Actor: system, Exclusive: true})
	return job, err
}

// StartIfDue starts a job if a segment has expired, or a record is overdue by a fortieth of its time in the state.
// That margin keeps segments large, and the state within 2.5 % of its steady size. It returns no job if nothing is due.
func (m Mover) StartIfDue(ctx context.Context) (jobs.Job, error) {
	r, err := m.Archive.Retention(ctx, "")
	if err != nil {
		return jobs.Job{}, err
	}
	before := m.Archive.Clock.Now().Add(-r.ArchiveAfter)
	due, err := m.due(ctx, before.Add(-r.ArchiveAfter/40))
	if err != nil || !due {
		return jobs.Job{}, err
	}
	return m.Start(ctx, before)
}

func (m Mover) due(ctx context.Context, before time.Time) (bool, error) {
	unfinished, err := m.Jobs.Unfinished(ctx)
	if err != nil || slices.ContainsFunc(unfinished, func(j jobs.Job) bool { return j.Kind == jobKind }) {
		return false, err
	}
	for _, source := range m.Sources {
		if batch, err := m.next(ctx, source, before); err != nil || len(batch.Records) > 0 {
			return err == nil, err
		}
	}
	expired, err := m.Archive.expired(ctx)
	return len(expired) > 0, err
}

func (m Mover) next(ctx context.Context, source Source, before time.Time) (Batch, error) {
	return state.Read(ctx, m.Archive.State, func(ctx context.Context, q state.Querier) (Batch, error) {
		return source.Next(ctx, q, before, m.Archive.Clock.Now())
	})
}

// run needs its checkpoint only for the numbers. What is left to do follows from the state.
func (m Mover) run(ctx context.Context, run *jobs.Run) (any, error) {
	var params moveParams
	if err := run.Params(&params); err != nil {
		return nil, err
	}
	moved := tally{deletedField: 0}
	if err := run.Resume(&moved); err != nil {
		return nil, err
	}
	var done, left int64
	for _, source := range m.Sources {
		n, err := state.Read(ctx, m.Archive.State, func(ctx context.Context, q state.Querier) (int64, error) {
			return source.Estimate(ctx, q, params.Before)
		})
		if err != nil {
			return nil, err
		}
		done, left = done+moved[source.Name], left+n
	}
	total := done + left
	for _, source := range m.Sources {
		for n := int64(-1); n != 0; {
			run.Report(done, max(total, done, 1), "archiving "+source.Name)
			var err error
			if n, err = m.moveBatch(ctx, run, source, params.Before); err != nil {
				return nil, err
			}
			done, moved[source.Name] = done+n, moved[source.Name]+n
			if err := run.Save(ctx, moved); err != nil {
				return nil, err
			}
		}
	}
	deleted, err := m.Archive.deleteExpired(ctx, run.Actor)
	moved[deletedField] += deleted
	return moved, err
}

// moveBatch returns the number of records that it moved, or 0 if none is left.
func (m Mover) moveBatch(ctx context.Context, run *jobs.Run, source Source, before time.Time) (int64, error) {
	for try := 1; ; try++ {
		batch, err := m.next(ctx, source, before)
		if err != nil || len(batch.Records) == 0 {
			return 0, err
		}
		cmd := &clusterv1.CommitSegments{Lease: run.Lease(), Source: source.Name, Receipt: batch.Receipt}
		if cmd.Segments, err = m.Archive.write(ctx, batch.Records); err != nil {
			return 0, err
		}
		_, err = m.Archive.Log.Propose(ctx, state.Proposal{Command: cmd, Actor: run.Actor, Timeout: time.Minute})
		if !fault.Is(err, fault.Stale) || try == staleTries {
			return batch.Count, err
		}
	}
}

// write stores one segment for each kind and tenant. The files are orphans until a command adds them to the catalog.
func (a *Archive) write(ctx context.Context, records []Record) (written []*clusterv1.ArchiveSegment, err error) {
	group := func(a, b Record) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Tenant, b.Tenant)) }
	slices.SortFunc(records, func(a, b Record) int { return cmp.Or(group(a, b), cmp.Compare(a.Key, b.Key)) })
	for len(records) > 0 {
		n := slices.IndexFunc(records, func(r Record) bool { return group(r, records[0]) != 0 })
		if n < 0 {
			n = len(records)
		}
		s, file, err := a.encode(ctx, records[:n])
		if err != nil {
			return nil, err
		}
		if len(file) > MaxSegment {
			return nil, fmt.Errorf("a segment of %s has %d bytes", s.Kind, len(file))
		}
		if err := a.Store.Put(ctx, s.ID, file); err != nil {
			return nil, err
		}
		written, records = append(written, s.proto()), records[n:]
	}
	return written, nil
}

// expired returns the IDs of the segments whose retention period has ended and that no hold covers.
func (a *Archive) expired(ctx context.Context) ([]string, error) {
	return state.Read(ctx, a.State, func(ctx context.Context, q state.Querier) (ids []string, err error) {
		// A restored state may lack a later legal hold or a longer period.
		if restore, err := restored.Read(ctx, q); err != nil || restore.Held {
			return nil, err
		}

		tenants, err := state.Collect(ctx, q, state.Text,
			`SELECT tenant FROM retention_periods WHERE certificates_ms > 0 OR audit_ms > 0 ORDER BY tenant`)
		if err != nil {
			return nil, err
		}
		for _, tenant := range tenants {
			r, err := ReadRetention(ctx, q, tenant)
			if err != nil {
				return nil, err
			}
			segments, err := Deletable(ctx, q, r, a.Clock.Now())
			if err != nil {
				return nil, err
			}
			for _, s := range segments {
				ids = append(ids, s.ID)
			}
		}
		return ids, nil
	})
}

// Deletable returns the segments that a retention would delete now. There are none under a legal hold.
func Deletable(ctx context.Context, q state.Querier, r Retention, now time.Time) ([]Segment, error) {
	if err := CheckNoHold(ctx, q, r.Tenant); fault.HasReason(err, Held) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	all, err := Segments(ctx, q, Query{Tenant: &r.Tenant, Shredded: true})
	return slices.DeleteFunc(all, func(s Segment) bool { return !r.Expired(s, now) }), err
}

func (a *Archive) deleteExpired(ctx context.Context, actor string) (deleted int64, err error) {
	ids, err := a.expired(ctx)
	if err != nil {
		return 0, err
	}
	for some := range slices.Chunk(ids, maxDeletions) {
		if _, err := a.Log.Propose(ctx, state.Proposal{Command: &clusterv1.DeleteSegments{Ids: some}, Actor: actor}); err != nil {
			return deleted, err
		}
		deleted += int64(len(some))
	}
	return deleted, nil
}

// PruneHistory runs the module's pruners until they find nothing.
func (a *Archive) PruneHistory(ctx context.Context) error {
	for {
		pruned, err := state.Reply[*clusterv1.PrunedHistory](ctx, a.Log, state.Proposal{Command: &clusterv1.PruneHistory{}, Actor: system})
		if err != nil || pruned.Rows == 0 {
			return err
		}
	}
}

// LastFinished returns the job that ended last, if there is one.
func (m Mover) LastFinished(ctx context.Context) (last jobs.Job, found bool, err error) {
	all, err := m.Jobs.List(ctx, "")
	for _, j := range all {
		if j.Kind == jobKind && j.State.Finished() && j.Revision > last.Revision {
			last, found = j, true
		}
	}
	return last, found, err
}
