package state

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Options configures a Store.
type Options struct {
	// Dir holds the generations and CURRENT. Open creates it if needed. Only one process may use it at a time.
	Dir string
	// ClusterID and NodeID must match the file. A new file is initialized with them.
	ClusterID, NodeID string
	// Modules supply the tables and commands.
	Modules []Module
	// Clock drives the checkpointer, measures the time between commands, and defaults to the real clock. Apply never uses it.
	Clock clockwork.Clock
	// Logger may be nil, which disables logging.
	Logger *slog.Logger
	// Fatal is called when this machine can no longer apply entries, before any affected entry is answered. It must end
	// the process; the default panics. If it returns, all further entries get a fault with code Unknown.
	Fatal func(error)
	// Checked means that the file has just passed Inspect, so Open need not check it again after an unclean stop.
	Checked bool
	// MayBeBelowFloor lets Open succeed on a state that needs its conversion. Such a state can be pinned and replaced, and
	// has the table of members. Open does not change it, and Apply stops at its first entry.
	MayBeBelowFloor bool
	// VerifyDerived compares each Derived list with its rows whenever a cached one is used, and panics at a difference. For tests.
	VerifyDerived bool
}

// Store is the state machine of one controller. Only raft's FSM goroutine may call ApplyBatch, Apply, Snapshot and
// Restore. All other methods are safe for concurrent use.
type Store struct {
	opts     Options
	log      *slog.Logger
	clock    clockwork.Clock
	registry Registry
	schema   schema

	// writing must be held to change or replace the file.
	writing sync.Mutex
	// step is called at each step of a batch. It is guarded by writing.
	step   func()
	head   head
	failed error
	memory memory

	// current is the generation that is read; swapped by Restore.
	mu      sync.RWMutex
	current *generation
	closed  bool

	applied, appliedTerm atomic.Uint64
	reading              atomic.Pointer[clockReading]
	// accessChanged is at least the index of the last write to a Module.AccessTables.
	accessChanged atomic.Uint64
	belowFloor    atomic.Bool
	// inForce is the schema that readers see.
	inForce atomic.Pointer[force]
	// since maps each change that was not in force when the file was opened to when this controller first knew it.
	since atomic.Pointer[map[int]time.Time]
	// delivered is the last index that raft has delivered since startup, including entries that were already applied.
	delivered atomic.Uint64

	waiters waiters
	watches watches
	sums    checksums

	// life is cancelled when the store closes, which stops the background goroutines.
	life       context.Context
	stop       context.CancelFunc
	background sync.WaitGroup
}

var _ interface {
	raft.FSM
	raft.BatchingFSM
} = (*Store)(nil)

// head describes the last applied entry. It is stored in the meta table.
type head struct {
	applied, term uint64
	// clock is the state clock in unix milliseconds.
	clock int64
	// gap follows from the table clock_steps.
	gap Gap
	// commands counts all commands ever applied. Pruning runs at fixed multiples, independent of batch boundaries.
	commands uint64
	// changesAfter is the revision after which all changes can still be listed.
	changesAfter uint64
	// force is the schema in force. It is stored in separate tables.
	force force
	// nextEvent is the position of the next audit event. It follows from the events' tables.
	nextEvent uint64
	// isBelowFloor leaves gap, force and nextEvent empty.
	isBelowFloor bool
}

// Open opens the state, or makes an empty one. It refuses a file of another cluster, another node, a newer format or
// another schema (Refused), and a broken one (Internal, reason state-broken).
func Open(ctx context.Context, opts Options) (*Store, error) {
	s := &Store{opts: opts, log: opts.Logger, clock: opts.Clock}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	if s.clock == nil {
		s.clock = clockwork.NewRealClock()
	}
	if s.opts.Fatal == nil {
		s.opts.Fatal = func(err error) { panic(err) }
	}
	if opts.ClusterID == "" || opts.NodeID == "" {
		return nil, errors.New("state: cluster id and node id are required")
	}
	if err := s.register(); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(opts.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("make the state folder: %w", err)
	}
	number, err := currentGeneration(opts.Dir)
	if err != nil {
		return nil, err
	}
	if number == 0 {
		if number, err = s.createFirst(ctx); err != nil {
			return nil, err
		}
	} else if !opts.Checked {
		if _, err := Inspect(opts.Dir); err != nil {
			return nil, err
		}
	}
	removeStrays(opts.Dir, number, s.log)
	g, h, err := s.openGeneration(ctx, number)
	if err != nil {
		return nil, err
	}
	s.current, s.head = g, h
	s.accessChanged.Store(h.applied)
	s.publish()
	s.waiters.wake(h.applied)
	s.sums.init()
	s.life, s.stop = context.WithCancel(context.Background())
	s.background.Go(func() { s.checkpointLoop(s.life) })
	s.background.Go(func() { s.writeOutLoop(s.life) })
	return s, nil
}

// register collects the handlers and the migrations.
func (s *Store) register() error {
	var err error
	if s.schema, err = plan(s.opts.Modules); err != nil {
		return err
	}
	s.registry.modules = inDeletionOrder(append([]Module{own}, s.opts.Modules...))
	for _, m := range s.opts.Modules {
		if m.Commands != nil {
			m.Commands(&s.registry)
		}
	}
	Handle(&s.registry, s.changeSchema)
	Handle(&s.registry, finalize)
	Handle(&s.registry, recordEvents)
	Handle(&s.registry, func(*Apply, *clusterv1.ConvertAuditRows) (*clusterv1.Empty, error) { return &clusterv1.Empty{}, nil }) // in stored logs
	HandleSince(&s.registry, Release13, confirmClock)
	HandleSince(&s.registry, Release13, func(*Apply, *clusterv1.StepClock) (*clusterv1.Empty, error) { return &clusterv1.Empty{}, nil })
	s.registry.Audit(&clusterv1.ConfirmClock{}, ClockConfirmed)
	s.registry.Routine(&clusterv1.Marker{}, &clusterv1.StepClock{}, &clusterv1.ConvertAuditRows{})
	// Marker and TermStart do nothing by default, but a module may register its own handlers for them.
	if s.registry.handlers[Kind(&clusterv1.Marker{})] == nil {
		Handle(&s.registry, func(*Apply, *clusterv1.Marker) (*clusterv1.Empty, error) { return &clusterv1.Empty{}, nil })
	}
	if s.registry.handlers[Kind(&clusterv1.TermStart{})] == nil {
		Handle(&s.registry, func(*Apply, *clusterv1.TermStart) (*clusterv1.Empty, error) { return &clusterv1.Empty{}, nil })
	}
	return nil
}

// createFirst creates generation 1 and points CURRENT at it once it is complete.
func (s *Store) createFirst(ctx context.Context) (uint64, error) {
	const first = 1
	path := generationFile(s.opts.Dir, first)
	if err := os.RemoveAll(filepath.Dir(path)); err != nil {
		return 0, err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return 0, err
	}
	db, err := sqlconn.OpenDB(path)
	if err != nil {
		return 0, err
	}
	defer db.Close()
	w, err := openSession(ctx, db)
	if err != nil {
		return 0, fmt.Errorf("make the state file: %w", err)
	}
	if err := errors.Join(create(ctx, w, s.schema, s.opts.ClusterID, s.opts.NodeID), w.Close()); err != nil {
		return 0, fmt.Errorf("make the state file: %w", err)
	}
	return first, setCurrent(s.opts.Dir, first)
}

// publish makes the head visible to readers. Call it only after the commit.
func (s *Store) publish() {
	s.publishClock()
	s.appliedTerm.Store(s.head.term)
	s.inForce.Store(new(s.head.force)) // a copy, because the next batch overwrites head while others read
	s.belowFloor.Store(s.head.isBelowFloor)
	s.applied.Store(s.head.applied)
}

// Applied is the index of the last entry whose effect is committed in SQLite and can be read.
func (s *Store) Applied() uint64 { return s.applied.Load() }

// AppliedTerm is the term of the entry at Applied.
func (s *Store) AppliedTerm() uint64 { return s.appliedTerm.Load() }

// fail calls Options.Fatal to end the process. The store applies no further entries.
func (s *Store) fail(err error) error {
	if s.failed == nil {
		s.failed = fault.Wrap(err, fault.Unknown, "state-failed", "this controller's state machine stopped")
	}
	s.log.Error("the state machine stops", "error", err)
	s.opts.Fatal(err)
	return s.failed
}

var errClosed = fault.New(fault.Unavailable, "closed", "the state is closed").Do("ask another controller")

// Close marks the file as cleanly closed and checkpoints the WAL. It waits up to 30 s for readers.
func (s *Store) Close() error {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return nil
	}
	s.closed = true
	g := s.current
	s.mu.Unlock()
	s.stop()
	s.background.Wait()
	s.waiters.close()
	g.drain()
	var err error
	if s.failed == nil {
		err = g.markClean()
		s.failed = errClosed
	}
	return errors.Join(err, g.close())
}
