// Package statetest gives tests of domain packages the real state machine with a log of one voter and no network.
package statetest

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// Start is the initial clock time of a new Log.
var Start = time.Date(2026, time.March, 1, 12, 0, 0, 0, time.UTC)

// Log is a state.Log of one voter: a proposal is stamped by Clock, encoded, applied by the real Store and decoded again.
type Log struct {
	Store *state.Store
	Clock *clockwork.FakeClock
	dir   string
	close func()

	mu    sync.Mutex
	index uint64
	rude  []error
	lost  error
	// applied is called after each entry, if it is not nil.
	applied   func(*raft.Log)
	intercept func(deliver func() error) bool
	wake      func()
}

var _ state.Log = (*Log)(nil)

// New opens an empty state in a temporary directory, with the whole schema in force. Fatal errors panic.
func New(t testing.TB, modules ...state.Module) *Log {
	t.Helper()
	return preparedState(t, modules).Open(t, modules...)
}

// NewAt is like New but starts the clock at start. Use it with programs that read the real clock.
func NewAt(t testing.TB, start time.Time, modules ...state.Module) *Log {
	t.Helper()
	l := open(t, t.TempDir(), start, modules...)
	l.Upgrade(t)
	return l
}

// Released is like New, but only the floor is in force, as in the middle of an upgrade.
func Released(t testing.TB, modules ...state.Module) *Log {
	t.Helper()
	return open(t, t.TempDir(), Start, modules...)
}

// Measured marks a test that counts work. Its Log, like a benchmark's, does not compare cached lists with their rows.
type Measured struct{ testing.TB }

func open(t testing.TB, dir string, start time.Time, modules ...state.Module) *Log {
	t.Helper()
	return Folder{Dir: dir, ClusterID: "testcluster00000", NodeID: "controller-1"}.Open(t, start, modules...)
}

// Folder is where a state is stored, with the IDs of the controller that owns it.
type Folder struct{ Dir, ClusterID, NodeID string }

// Open opens the state with the schema that is in force there, and starts the clock at start.
func (f Folder) Open(t testing.TB, start time.Time, modules ...state.Module) *Log {
	t.Helper()
	clock := clockwork.NewFakeClockAt(start)
	measured := false
	switch t.(type) {
	case *testing.B, Measured:
		measured = true
	}
	store, err := state.Open(context.Background(), state.Options{
		Dir: f.Dir, ClusterID: f.ClusterID, NodeID: f.NodeID, Modules: modules, Clock: clock, VerifyDerived: !measured,
		Checked: true, Logger: slog.New(slog.NewTextHandler(writer{t}, nil)),
		Fatal: func(err error) { panic(fmt.Sprintf("the state machine would end the process: %v", err)) },
	})
	if err != nil {
		t.Fatalf("open the state: %v", err)
	}
	l := &Log{Store: store, Clock: clock, dir: f.Dir, index: store.Applied()}
	l.close = sync.OnceFunc(func() {
		if err := store.Close(); err != nil {
			t.Errorf("close the state: %v", err)
		}
	})
	t.Cleanup(l.close)
	return l
}

// Upgrade brings the whole schema into force, as a leader does whose members all run this program.
func (l *Log) Upgrade(t testing.TB) {
	t.Helper()
	pending, err := l.Store.Pending(context.Background())
	if err != nil {
		t.Fatalf("read the schema: %v", err)
	}
	for _, n := range pending {
		if _, err := l.Propose(context.Background(),
			state.Proposal{Command: &clusterv1.ChangeSchema{Number: uint32(n)}, Actor: "system"}); err != nil {
			t.Fatalf("change %d of the schema: %v", n, err)
		}
	}
}

// Jump sets the clock forward or back, as a wrong time server does. Clock.Advance lets time pass instead.
func (l *Log) Jump(t testing.TB, by time.Duration) {
	t.Helper()
	l.Clock.Advance(by)
	l.Must(t, &clusterv1.StepClock{})
}

// Events returns all audit events, oldest first.
func (l *Log) Events(t testing.TB) []events.Event {
	t.Helper()
	all, err := state.Read(context.Background(), l.Store, func(ctx context.Context, q state.Querier) ([]events.Event, error) {
		b, err := state.ReadEventBounds(ctx, q)
		if err != nil {
			return nil, err
		}
		return state.ReadEvents(ctx, q, b.First, int(b.Next-b.First))
	})
	if err != nil {
		t.Fatalf("read the audit events: %v", err)
	}
	return all
}

// Recorder returns a recorder that writes to this log. Call its Flush before Events.
func (l *Log) Recorder() *events.Recorder {
	return events.NewRecorder(state.AppendEvents(l), l.Clock, slog.New(slog.DiscardHandler))
}

// Close closes the state before the test ends, for tests that open hundreds.
func (l *Log) Close() { l.close() }

// Walks sets the number of random walks (pgregory.net/rapid) to usual, or to twenty times that with CSM_TEST_FULL.
// steps is the length of a walk; 0 keeps rapid's default. The flags -rapid.checks and -rapid.steps take precedence.
func Walks(t testing.TB, usual, steps int) {
	t.Helper()
	if tier.IsFull() {
		usual *= 20
	}
	for name, value := range map[string]int{"rapid.checks": usual, "rapid.steps": steps} {
		if f := flag.Lookup(name); value > 0 && f.Value.String() == f.DefValue {
			if err := f.Value.Set(strconv.Itoa(value)); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// Fail makes the next proposals fail with these errors, one each, without applying anything.
func (l *Log) Fail(errs ...error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rude = append(l.rude, errs...)
}

// Lose simulates a lost quorum: every proposal fails with err until Lose is called with nil. Reads still work.
func (l *Log) Lose(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lost = err
}

// Skip leaves a gap of this many entries before the next command, as in a restored state.
func (l *Log) Skip(entries uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.index += entries
}

// OnSignal runs a loop of the leader at once after each command that fires a signal, before Propose returns. It replaces any
// earlier loop.
func (l *Log) OnSignal(t testing.TB, signal string, run func(context.Context) error) {
	watch := l.Store.Watch(signal)
	var running sync.Mutex

	l.mu.Lock()
	defer l.mu.Unlock()
	l.wake = func() {
		if !running.TryLock() { // the loop's own command
			return
		}
		defer running.Unlock()

		for len(watch.C()) > 0 {
			<-watch.C()
			if err := run(context.Background()); err != nil {
				t.Logf("the loop of %s: %v", signal, err) // a real one tries again later
			}
		}
	}
}

// Propose applies the command at the next index.
func (l *Log) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	result, err := l.propose(ctx, p)

	l.mu.Lock()
	wake := l.wake
	l.mu.Unlock()
	if wake != nil {
		wake()
	}
	return result, err
}

func (l *Log) propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	if err := ctx.Err(); err != nil {
		return state.Result{}, fault.From(err)
	}
	if state.OnlyTries(ctx) {
		return state.Result{}, l.Store.Try(p, l.Clock.Now())
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lost != nil {
		return state.Result{}, l.lost
	}
	if len(l.rude) > 0 {
		err := l.rude[0]
		l.rude = l.rude[1:]
		return state.Result{}, err
	}
	e, err := state.NewEnvelope(p, slices.MaxFunc([]time.Time{l.Clock.Now(), l.Store.Now()}, time.Time.Compare)) // as a leader does
	if err != nil {
		return state.Result{}, err
	}
	if err := l.Store.Check(e); err != nil {
		return state.Result{}, err
	}
	if err := l.Store.CheckAuthorized(e.AuthorizedAt); err != nil {
		return state.Result{}, err
	}
	e.Stamp = timestamppb.New(l.Clock.Now())
	_, e.StepsClock = p.Command.(*clusterv1.StepClock)
	if !l.Store.NeedsDecision(e) {
		return l.apply(e)
	}

	if err := l.Store.Decide(ctx, e, l.index+1); err != nil {
		return state.Result{}, err
	}
	if intercept := l.intercept; intercept != nil && !intercept(func() error { return l.deliver(e) }) {
		return state.Result{}, fault.New(fault.Unknown, "outcome-unknown", "the decision is on its way")
	}
	return l.apply(e)
}

// Intercept calls fn with each decision of the leader, until it is called with nil. If fn returns false, the decision is not
// applied, and its outcome is unknown. After fn has returned, each call of deliver appends it to the log.
func (l *Log) Intercept(fn func(deliver func() error) (isApplied bool)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.intercept = fn
}

func (l *Log) deliver(e *clusterv1.Envelope) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, err := l.apply(e)
	return err
}

func (l *Log) apply(e *clusterv1.Envelope) (state.Result, error) {
	data, err := proto.Marshal(e)
	if err != nil {
		return state.Result{}, err
	}
	l.index++
	entry := &raft.Log{Index: l.index, Term: 1, Type: raft.LogCommand, Data: data}
	out, ok := l.Store.Apply(entry).(*clusterv1.Outcome)
	if l.applied != nil {
		l.applied(entry)
	}
	if !ok {
		return state.Result{}, fmt.Errorf("entry %d was answered with no outcome", l.index)
	}
	return state.DecodeOutcome(out, e.Kind)
}

type writer struct{ t testing.TB }

func (w writer) Write(b []byte) (int, error) {
	w.t.Logf("%s", b)
	return len(b), nil
}
