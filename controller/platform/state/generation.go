package state

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// readers is how many read transactions run at once.
	readers = 8
	// readLimit bounds a read transaction, because a long one blocks WAL checkpoints.
	readLimit = 5 * time.Second
	// drainLimit is how long the readers of a replaced generation may keep running.
	drainLimit = 30 * time.Second
	// writerCache limits the writer's page cache to 8 MiB (the pragma takes KiB). While the file is under 1 GiB, most
	// commits scan this whole cache: to balance a b-tree, SQLite briefly renumbers a page past the end of the file, and
	// then looks for pages to drop. With 64 MiB, that scan took a third of the time spent applying certificates.
	writerCache = "cache_size=-8192"
)

// generation is an open state file with its writer, checkpointer and reader pool.
type generation struct {
	number uint64
	path   string
	// file is used to sync the state file. It must be closed after SQLite's own handles, because closing any descriptor
	// releases this process's locks on the file. A sqlite3 shell opened on it could then delete the WAL.
	file   *os.File
	db     *sql.DB
	writer *session
	check  *session
	// free holds a token for each reader that may still be taken, and idle the open readers that are not in use. A reader
	// is opened only if none is idle, because it parses the whole schema and has its own caches.
	free chan struct{}
	idle chan *session
	// lists is what the readers hand on to each other.
	lists derived.Shared
	// pinned counts long-lived read transactions. The WAL cannot restart while there are any.
	pinned atomic.Int32

	life context.Context
	end  context.CancelFunc
	busy sync.WaitGroup
}

// openGeneration opens a state file, checks that it belongs to this controller, and marks it as in use.
func (s *Store) openGeneration(ctx context.Context, number uint64) (*generation, head, error) {
	path := generationFile(s.opts.Dir, number)
	file, err := os.Open(path)
	if err != nil {
		return nil, head{}, broken(err)
	}
	db, err := sqlconn.OpenDB(path)
	if err != nil {
		return nil, head{}, errors.Join(err, file.Close())
	}
	g := &generation{number: number, path: path, file: file, db: db, free: make(chan struct{}, readers),
		idle: make(chan *session, readers)}
	for range readers {
		g.free <- struct{}{}
	}
	g.life, g.end = context.WithCancel(context.Background())
	h, err := func() (h head, err error) {
		if g.writer, err = openSession(ctx, db, writerCache); err != nil {
			return h, broken(err)
		}
		g.writer.Track = true
		g.writer.access.tables = accessTablesOf(s.opts.Modules)
		if err := g.writer.keepLists(&g.lists, s.opts.VerifyDerived); err != nil {
			return h, err
		}
		if err := sqlconn.CheckVersion(ctx, g.writer); err != nil {
			return h, err
		}
		if g.check, err = openSession(ctx, db, "busy_timeout=100"); err != nil {
			return h, broken(err)
		}
		info, err := readInfo(ctx, g.writer)
		if err != nil {
			return h, err
		}
		if err := info.belongs(s.opts.ClusterID, s.opts.NodeID); err != nil {
			return h, err
		}
		if err := s.prepare(ctx, g.writer); err != nil {
			return h, err
		}
		if _, err := g.writer.ExecContext(ctx, "UPDATE local_meta SET clean = 0, node_id = ? WHERE id = 1", s.opts.NodeID); err != nil {
			return h, broken(err)
		}
		return s.schema.readHead(ctx, g.writer)
	}()
	if err != nil {
		g.end()
		return nil, h, errors.Join(err, g.close())
	}
	return g, h, nil
}

// prepare adds the tables of this program to a file at the floor.
func (s *Store) prepare(ctx context.Context, w *session) error {
	isBelow, err := s.schema.isBelowFloor(ctx, w)
	if err != nil {
		return broken(err)
	}
	if isBelow && !s.opts.MayBeBelowFloor {
		return errBelowFloor
	}
	if isBelow {
		s.since.Store(new(map[int]time.Time))
		return nil
	}

	if err := upgrade(ctx, w, s.schema, s.clock.Now()); err != nil {
		return err
	}
	if err := w.openJournal(ctx, s.opts.Modules); err != nil {
		return err
	}
	since, err := readSince(ctx, w)
	s.since.Store(&since)
	return err
}

func (s schema) readHead(ctx context.Context, q Querier) (h head, err error) {
	err = q.QueryRowContext(ctx, "SELECT applied, applied_term, clock, commands, changes_after FROM meta WHERE id = 1").
		Scan(&h.applied, &h.term, &h.clock, &h.commands, &h.changesAfter)
	if err != nil {
		return h, err
	}
	if h.isBelowFloor, err = s.isBelowFloor(ctx, q); err != nil || h.isBelowFloor {
		return h, err
	}
	if h.force, err = readForce(ctx, q); err != nil {
		return h, err
	}
	if h.gap, err = readGap(ctx, q); err != nil {
		return h, err
	}
	bounds, err := ReadEventBounds(ctx, q)
	h.nextEvent = bounds.Next
	return h, err
}

// Revision is the raft index whose state this read transaction sees.
func Revision(ctx context.Context, q Querier) (index uint64, err error) {
	err = q.QueryRowContext(ctx, "SELECT applied FROM meta WHERE id = 1").Scan(&index)
	return index, err
}

// take waits for a reader of the current generation.
func (s *Store) take(ctx context.Context) (*generation, *session, error) {
	s.mu.RLock()
	g := s.current
	if s.closed {
		s.mu.RUnlock()
		return nil, nil, errClosed
	}
	g.busy.Add(1)
	s.mu.RUnlock()
	select {
	case <-g.free:
		select {
		case r := <-g.idle:
			return g, r, nil
		default:
		}
		r, err := openSession(ctx, g.db, "query_only=1")
		if err != nil {
			g.free <- struct{}{}
			g.busy.Done()
			return nil, nil, fmt.Errorf("open a reader: %w", err)
		}
		r.inForce = map[int]bool{}
		return g, r, nil
	case <-ctx.Done():
		g.busy.Done()
		return nil, nil, fault.Wrap(ctx.Err(), fault.Unavailable, "busy", "all readers of the state are busy").Do("try again")
	}
}

// give returns a reader to the pool. It closes a reader that failed to end its transaction.
func (g *generation) give(r *session, spoiled bool) {
	if spoiled {
		r.Close()
	} else {
		g.idle <- r
	}
	g.free <- struct{}{}
	g.busy.Done()
}

// errReadTooLong is the cause with which readLimit ends a read. View builds its fault only then, because few reads need one.
var errReadTooLong = errors.New("the read took too long")

// View runs fn in a read transaction that sees the state as of one commit and lasts at most 5 s. fn must use the
// context it is given, close its rows, and not retain q.
func (s *Store) View(ctx context.Context, fn func(ctx context.Context, q Querier) error) error {
	bounded, cancel := context.WithTimeoutCause(ctx, readLimit, errReadTooLong)
	defer cancel()
	g, r, err := s.take(bounded)
	if err != nil {
		return err
	}
	stop := context.AfterFunc(g.life, cancel)
	defer stop()
	spoiled := true
	r.results = &results{}
	defer func() {
		if spoiled {
			r.results.close()
		}
		r.results = nil
		g.give(r, spoiled)
	}()
	if _, err := r.ExecContext(context.Background(), "BEGIN"); err != nil {
		return err
	}
	r.reads, _ = ctx.Value(readsKey{}).(*derived.Reads)
	r.lists = derived.ForReader(&g.lists, r.reads, s.opts.VerifyDerived)
	err = fn(bounded, r)
	r.lists, r.reads = nil, nil
	cancel() // closes rows that fn left open; they would keep the transaction alive
	_, rollback := r.ExecContext(context.Background(), "ROLLBACK")
	spoiled = rollback != nil
	if err != nil && ctx.Err() == nil && errors.Is(context.Cause(bounded), errReadTooLong) {
		return fault.New(fault.Unavailable, "read-too-long", "the read took more than %v and was stopped", readLimit).Do("ask for a smaller page")
	}
	return err
}

// pin opens a dedicated connection and begins a long-lived read transaction at the last commit.
func (g *generation) pin(ctx context.Context, known schema) (*session, head, error) {
	r, err := openSession(ctx, g.db, "query_only=1")
	if err != nil {
		return nil, head{}, err
	}
	if _, err = r.ExecContext(ctx, "BEGIN"); err == nil {
		var h head
		if h, err = known.readHead(ctx, r); err == nil {
			g.pinned.Add(1)
			g.busy.Add(1)
			return r, h, nil
		}
	}
	return nil, head{}, errors.Join(err, r.Close())
}

func (g *generation) unpin(r *session) {
	r.Close()
	g.pinned.Add(-1)
	g.busy.Done()
}

// drain waits for the readers, at most drainLimit, then interrupts them.
func (g *generation) drain() {
	idle := make(chan struct{})
	go func() { g.busy.Wait(); close(idle) }()
	limit := time.NewTimer(drainLimit)
	defer limit.Stop()
	select {
	case <-idle:
	case <-limit.C:
	}
	g.end()
}

// markClean marks the file as cleanly closed and checkpoints the WAL, so the next start can skip the page check.
func (g *generation) markClean() error {
	ctx := context.Background()
	for _, q := range []string{"PRAGMA synchronous=FULL", "UPDATE local_meta SET clean = 1 WHERE id = 1"} {
		if _, err := g.writer.ExecContext(ctx, q); err != nil {
			return fmt.Errorf("close the state: %w", err)
		}
	}
	if _, _, err := checkpoint(ctx, g.writer, "TRUNCATE"); err != nil {
		return fmt.Errorf("close the state: %w", err)
	}
	return nil
}

func (g *generation) close() error {
	g.end()
	var errs []error
	for range cap(g.idle) {
		select {
		case r := <-g.idle:
			errs = append(errs, r.Close())
		default:
		}
	}
	for _, w := range []*session{g.check, g.writer} {
		if w != nil {
			errs = append(errs, w.Close())
		}
	}
	return errors.Join(append(errs, g.db.Close(), g.file.Close())...)
}
