package archivering

import (
	"bytes"
	"context"
	"io"
	"slices"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
)

// Table has one partition for each segment. The rows follow the file: the filter of terms, the searchable fields, the
// bodies. A search therefore reads one row of a segment that has no match.
var Table = keyspace.Table{Name: "segments", Partition: []string{"id text"}, Clustering: []string{"chunk int"},
	Static: []string{"size bigint", "written timestamp"}, Columns: []string{"data blob"},
	Options: "compression = {'enabled': false}"} // ciphertext does not shrink

const (
	// chunkSize holds the filter of a segment of 4,096 events. It is part of the table's format.
	chunkSize = 32 << 10
	// maxReadAhead is the most chunks that one query reads, and parallelWrites how many are written at once.
	maxReadAhead, parallelWrites = 32, 8
)

// Store is an archive.Store on Cassandra.
type Store struct {
	Keyspace *keyspace.Keyspace
	Clock    clockwork.Clock
}

// Put implements archive.Store. It returns once it has read the file back.
func (s Store) Put(ctx context.Context, id string, file []byte) error {
	if archive.IDOf(file) != id {
		return archive.ErrDamaged
	}
	g, writing := panics.WithContext(ctx)
	g.SetLimit(parallelWrites)
	for i, chunk := range slices.Collect(slices.Chunk(file, chunkSize)) {
		// Every write sets the time, so that the rest of an interrupted one is found and removed.
		g.Go(func() error {
			return s.Keyspace.Exec(writing, "INSERT INTO segments (id, chunk, size, written, data) VALUES (?, ?, ?, ?, ?)", id, i,
				len(file), s.Clock.Now(), chunk)
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	_, err := archive.ReadVerified(ctx, s, id)
	return err
}

// Open implements archive.Store. It reads further chunks only when the caller needs them.
func (s Store) Open(ctx context.Context, id string) (io.ReadCloser, error) {
	if len(id) != archive.IDLength {
		return nil, archive.ErrMissing
	}
	r := &reader{ctx: ctx, keyspace: s.Keyspace, id: id}
	if err := r.fetch(); err != nil {
		return nil, err
	}
	if r.next == 0 {
		return nil, archive.ErrMissing
	}
	return io.NopCloser(r), nil
}

// reader ends at the first missing chunk. The file's hash or its encryption then shows the damage.
type reader struct {
	ctx      context.Context
	keyspace *keyspace.Keyspace
	id       string
	buffer   bytes.Buffer
	// next is the first chunk that was not read.
	next  int
	ended bool
}

func (r *reader) Read(p []byte) (int, error) {
	if r.buffer.Len() == 0 && !r.ended {
		if err := r.fetch(); err != nil {
			return 0, err
		}
	}
	return r.buffer.Read(p)
}

func (r *reader) fetch() error {
	end := r.next + min(3*r.next+1, maxReadAhead)
	err := r.keyspace.Query(r.ctx, "SELECT chunk, size, data FROM segments WHERE id = ? AND chunk >= ? AND chunk < ?",
		[]any{r.id, r.next, end}, func(row keyspace.Scanner) error {
			var chunk, size int
			var data []byte
			if err := row.Scan(&chunk, &size, &data); err != nil {
				return err
			}
			if chunk != r.next {
				return keyspace.Stop
			}
			r.buffer.Write(data)
			r.next++
			r.ended = r.next*chunkSize >= size
			return nil
		})
	r.ended = r.ended || err == nil && r.next < end
	return err
}

// Delete implements archive.Store.
func (s Store) Delete(ctx context.Context, id string) error {
	if len(id) != archive.IDLength {
		return nil
	}
	return s.Keyspace.Exec(ctx, "DELETE FROM segments WHERE id = ?", id)
}

// List implements archive.Store.
func (s Store) List(ctx context.Context) (all []archive.Object, err error) {
	err = s.Keyspace.Query(ctx, "SELECT DISTINCT id, size, written FROM segments", nil, func(row keyspace.Scanner) error {
		var o archive.Object
		err := row.Scan(&o.ID, &o.Size, &o.Modified)
		all = append(all, o)
		return err
	})
	return all, err
}

// touch sets the time at which a segment was written.
func (s Store) touch(ctx context.Context, id string, at time.Time) error {
	return s.Keyspace.Exec(ctx, "UPDATE segments SET written = ? WHERE id = ?", at, id)
}
