package archive

import (
	"slices"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const schema = `
CREATE TABLE archive_segments (
  id TEXT PRIMARY KEY,
  kind TEXT NOT NULL,
  tenant TEXT NOT NULL,
  first_key INTEGER NOT NULL,
  last_key INTEGER NOT NULL,
  oldest_ms INTEGER NOT NULL,
  newest_ms INTEGER NOT NULL,
  records INTEGER NOT NULL,
  size INTEGER NOT NULL,
  create_ms INTEGER NOT NULL,
  dek TEXT NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX archive_segments_key ON archive_segments (kind, last_key);
CREATE TABLE archive_problems (
  controller TEXT PRIMARY KEY,
  report BLOB NOT NULL,
  since_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE retention_periods (
  tenant TEXT PRIMARY KEY,
  archive_after_ms INTEGER NOT NULL,
  certificates_ms INTEGER NOT NULL,
  audit_ms INTEGER NOT NULL,
  revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE legal_holds (
  tenant TEXT NOT NULL,
  id TEXT NOT NULL,
  actor TEXT NOT NULL,
  reason TEXT NOT NULL,
  create_ms INTEGER NOT NULL,
  revision INTEGER NOT NULL,
  PRIMARY KEY (tenant, id)
) STRICT, WITHOUT ROWID;
`

var (
	segmentsAdded = events.Type{Name: "archive-segment.add", Severity: events.Info,
		Doc: "Old certificates or audit events moved from the state to the archive."}
	segmentDeleted = events.Type{Name: "archive-segment.delete", Severity: events.Low,
		Doc: "An archive segment was deleted because its retention period ended."}
	segmentAbandoned = events.Type{Name: "archive-segment.abandon", Severity: events.High, Security: true,
		Doc: "An archive segment was given up because no copy of it is left."}
	segmentRepaired = events.Type{Name: "archive-segment.repair", Severity: events.Low,
		Doc: "A controller replaced a damaged or missing copy of an archive segment."}
	retentionSet = events.Type{Name: "retention.set", Severity: events.Medium, Security: true, Doc: "A retention period was changed."}
	holdPlaced   = events.Type{Name: "legal-hold.place", Severity: events.Low, Security: true, Doc: "A legal hold was placed."}
	holdReleased = events.Type{Name: "legal-hold.release", Severity: events.Medium, Security: true, Doc: "A legal hold was released."}
)

// Events returns the types of the archive's audit events.
func Events() []events.Type {
	return []events.Type{segmentsAdded, segmentDeleted, segmentAbandoned, segmentRepaired, retentionSet, holdPlaced, holdReleased}
}

// Pruner deletes a batch of old rows that need no archive, and returns how many. It runs in Apply, so a new Pruner must
// do nothing until a new schema number is in force.
type Pruner func(*state.Apply) (int64, error)

// Module returns the tables and commands of the archive.
func Module(sources []Source, pruners ...Pruner) state.Module {
	return state.Module{
		Name:        "archive",
		Migrations:  []state.Migration{{Number: 952, SQL: schema}},
		Alterations: []state.Alteration{{Number: 1320, SQL: `ALTER TABLE archive_segments ADD COLUMN in_ledger INTEGER NOT NULL DEFAULT 0;`}},
		Commands: func(r *state.Registry) {
			state.Handle(r, func(a *state.Apply, c *clusterv1.CommitSegments) (*clusterv1.Empty, error) {
				return &clusterv1.Empty{}, commit(a, c, sources)
			})
			state.Handle(r, func(a *state.Apply, _ *clusterv1.PruneHistory) (*clusterv1.PrunedHistory, error) {
				return pruneHistory(a, pruners)
			})
			state.Handle(r, deleteSegments)
			state.Handle(r, abandonSegment)
			state.Handle(r, setRetention)
			state.Handle(r, placeHold)
			state.Handle(r, releaseHold)
			state.Handle(r, report)
			r.Routine(&clusterv1.PruneHistory{}, &clusterv1.ReportArchive{})
			r.Untracked(&clusterv1.CommitSegments{})
			r.Audit(&clusterv1.CommitSegments{}, segmentsAdded)
			r.Audit(&clusterv1.DeleteSegments{}, segmentDeleted)
			r.Audit(&clusterv1.AbandonSegment{}, segmentAbandoned)
			r.Audit(&clusterv1.SetRetention{}, retentionSet)
			r.Audit(&clusterv1.PlaceLegalHold{}, holdPlaced)
			r.Audit(&clusterv1.ReleaseLegalHold{}, holdReleased)
		},
		TenantData: []state.TenantData{
			{Tables: "archive_segments archive_problems retention_periods legal_holds",
				Readable: "The archive's index, retention periods and legal holds",
				Kept:     "retention still applies to the certificates and events that stay"},
			{Tables: "archive_segments", Protected: "Archived certificates and audit events",
				Kept: "the shredding of the tenant's keys makes them unreadable"},
		},
		DeleteTenant: refuseHeld, DeleteOrder: 1,
	}
}

func commit(a *state.Apply, c *clusterv1.CommitSegments, sources []Source) error {
	if err := jobs.CheckLease(a, c.Lease); err != nil {
		return err
	}
	i := slices.IndexFunc(sources, func(s Source) bool { return s.Name == c.Source })
	if i < 0 {
		return fault.New(fault.Invalid, "bad-source", "the archive has no source %.40q", c.Source)
	}
	if err := sources[i].Remove(a, c.Receipt); err != nil {
		return err
	}
	if err := AddSegments(a, c.Segments); err != nil {
		return err
	}
	a.Record(segmentsAdded.On(Catalog).With("source", c.Source).With("job", c.Lease.Job))
	return nil
}

// AddSegments adds segments to the catalog. The caller removes their records from the state in the same command.
func AddSegments(a *state.Apply, segments []*clusterv1.ArchiveSegment) error {
	for _, s := range segments {
		if _, err := a.Exec(`INSERT INTO archive_segments (id, kind, tenant, first_key, last_key, oldest_ms, newest_ms, records,
			size, create_ms, dek) VALUES (?,?,?,?,?,?,?,?,?,?,?)`, s.Id, s.Kind, s.Tenant, int64(s.FirstKey), int64(s.LastKey),
			s.OldestMs, s.NewestMs, s.Records, s.Size, a.Now.UnixMilli(), s.Dek); err != nil {
			return err
		}
		a.Touch(state.Created, Segment{ID: s.Id}.Name())
	}
	return nil
}

// deleteSegments checks the period and the holds again, because they may have changed since the proposal.
func deleteSegments(a *state.Apply, c *clusterv1.DeleteSegments) (*clusterv1.Empty, error) {
	for _, id := range c.Ids {
		s, err := getSegment(a.Context(), a.Querier(), id)
		if err != nil {
			return nil, err
		}
		r, err := ReadRetention(a.Context(), a.Querier(), s.Tenant)
		if err != nil {
			return nil, err
		}
		if !r.Expired(s, a.SteadyNow()) {
			return nil, fault.New(fault.Stale, "segment-retained", "the retention period of segment %s has not ended", id)
		}
		if err := CheckNoHold(a.Context(), a.Querier(), s.Tenant); err != nil {
			return nil, err
		}
		if err := removeSegment(a, s, segmentDeleted); err != nil {
			return nil, err
		}
	}
	return &clusterv1.Empty{}, nil
}

func abandonSegment(a *state.Apply, c *clusterv1.AbandonSegment) (*clusterv1.Empty, error) {
	s, err := getSegment(a.Context(), a.Querier(), c.Id)
	if err != nil {
		return nil, err
	}
	if err := CheckNoHold(a.Context(), a.Querier(), s.Tenant); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, removeSegment(a, s, segmentAbandoned)
}

func removeSegment(a *state.Apply, s Segment, why events.Type) error {
	e := why.On(s.Name()).With("kind", string(s.Kind)).With("records", strconv.Itoa(s.Records)).
		With("oldest", s.Oldest.Format(time.RFC3339)).With("newest", s.Newest.Format(time.RFC3339))
	e.Tenant = s.Tenant
	a.Record(e)
	a.Touch(state.Deleted, s.Name())
	_, err := a.Exec(`DELETE FROM archive_segments WHERE id = ?`, s.ID)
	return err
}

func pruneHistory(a *state.Apply, pruners []Pruner) (*clusterv1.PrunedHistory, error) {
	out := &clusterv1.PrunedHistory{}
	for _, prune := range pruners {
		n, err := prune(a)
		if err != nil {
			return nil, err
		}
		out.Rows += uint32(n)
	}
	return out, nil
}
