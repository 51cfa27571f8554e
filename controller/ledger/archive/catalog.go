package archive

import (
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Catalog is the collection of segments. Watch Catalog+"/" for changes.
const Catalog = "system/archiveSegments"

// Segment is the catalog entry of one file. Its records have one kind and one tenant.
type Segment struct {
	ID     string
	Kind   Kind
	Tenant string
	// The ranges of its records' keys and times, inclusive.
	FirstKey, LastKey uint64
	Oldest, Newest    time.Time
	Records           int
	// Size is the file's, in bytes.
	Size       int64
	CreateTime time.Time
	// Shredded means that the key of the segment was destroyed.
	Shredded bool
	// InLedger means that the file is on Cassandra, and not on the controllers.
	InLedger bool

	dek string
}

// Name returns the segment's resource name.
func (s Segment) Name() string { return Catalog + "/" + s.ID }

func (s Segment) proto() *clusterv1.ArchiveSegment {
	return &clusterv1.ArchiveSegment{Id: s.ID, Kind: string(s.Kind), Tenant: s.Tenant, FirstKey: s.FirstKey, LastKey: s.LastKey,
		OldestMs: s.Oldest.UnixMilli(), NewestMs: s.Newest.UnixMilli(), Records: uint32(s.Records), Size: s.Size, Dek: s.dek}
}

func segmentOf(s *clusterv1.ArchiveSegment) Segment {
	return Segment{ID: s.Id, Kind: Kind(s.Kind), Tenant: s.Tenant, FirstKey: s.FirstKey, LastKey: s.LastKey,
		Oldest: state.Time(s.OldestMs), Newest: state.Time(s.NewestMs), Records: int(s.Records), Size: s.Size, dek: s.Dek}
}

// Query selects the segments that may hold matching records. Zero fields select all.
type Query struct {
	ID   string
	Kind Kind
	// Tenant points to "" for the system's records.
	Tenant *string
	// FromKey <= key < BeforeKey, and From <= time <= To.
	FromKey, BeforeKey uint64
	From, To           time.Time
	// Shredded includes the segments that can no longer be decrypted.
	Shredded bool
	// InLedger selects the segments on Cassandra, or the others.
	InLedger *bool
}

// Segments returns the segments that s selects, by descending last key. Use the transaction that reads the state's own
// records, so that archiving cannot hide or repeat any.
func Segments(ctx context.Context, q state.Querier, s Query) ([]Segment, error) {
	where, args := []string{"TRUE"}, []any{}
	add := func(set bool, condition string, arg any) {
		if set {
			where, args = append(where, condition), append(args, arg)
		}
	}
	add(s.ID != "", "id = ?", s.ID)
	add(s.Kind != "", "kind = ?", string(s.Kind))
	add(s.Tenant != nil, "tenant = ?", s.Tenant)
	add(s.InLedger != nil, "in_ledger = ?", s.InLedger)
	add(s.FromKey > 0, "last_key >= ?", int64(min(s.FromKey, math.MaxInt64)))
	add(s.BeforeKey > 0, "first_key < ?", int64(min(s.BeforeKey, math.MaxInt64)))
	add(!s.From.IsZero(), "newest_ms >= ?", s.From.UnixMilli())
	add(!s.To.IsZero(), "oldest_ms <= ?", s.To.UnixMilli())
	all, err := state.Collect(ctx, q, scanSegment, `SELECT id, kind, tenant, first_key, last_key, oldest_ms, newest_ms, records,
		size, create_ms, dek, in_ledger FROM archive_segments WHERE `+strings.Join(where, " AND ")+` ORDER BY last_key DESC, id`, args...)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	shredded, err := keyring.ShreddedDataKeys(ctx, q)
	for i := range all {
		all[i].Shredded = slices.Contains(shredded, all[i].dek)
	}
	return slices.DeleteFunc(all, func(segment Segment) bool { return segment.Shredded && !s.Shredded }), err
}

func scanSegment(row state.Scanner) (s Segment, err error) {
	var oldest, newest, created int64
	err = row.Scan(&s.ID, &s.Kind, &s.Tenant, &s.FirstKey, &s.LastKey, &oldest, &newest, &s.Records, &s.Size, &created, &s.dek,
		&s.InLedger)
	s.Oldest, s.Newest, s.CreateTime = state.Time(oldest), state.Time(newest), state.Time(created)
	return s, err
}

func getSegment(ctx context.Context, q state.Querier, id string) (Segment, error) {
	found, err := Segments(ctx, q, Query{ID: id, Shredded: true})
	if err != nil {
		return Segment{}, err
	}
	if id == "" || len(found) == 0 {
		return Segment{}, fault.New(fault.NotFound, "no-segment", "the archive has no segment %.40q", id).
			Do("list them with `csm audit retention segments`")
	}
	return found[0], nil
}

// Get returns one catalog entry.
func (a *Archive) Get(ctx context.Context, id string) (Segment, error) {
	return state.Read(ctx, a.State, func(ctx context.Context, q state.Querier) (Segment, error) { return getSegment(ctx, q, id) })
}

// List is Segments in a transaction of its own.
func (a *Archive) List(ctx context.Context, s Query) ([]Segment, error) {
	return state.Read(ctx, a.State, func(ctx context.Context, q state.Querier) ([]Segment, error) { return Segments(ctx, q, s) })
}

// Usage sums up segments.
type Usage struct {
	Segments, Records int
	Bytes             int64
}

// UsageByKind sums up segments by their kind.
func UsageByKind(segments []Segment) map[Kind]Usage {
	out := map[Kind]Usage{}
	for _, s := range segments {
		u := out[s.Kind]
		out[s.Kind] = Usage{u.Segments + 1, u.Records + s.Records, u.Bytes + s.Size}
	}
	return out
}
