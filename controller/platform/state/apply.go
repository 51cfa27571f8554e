package state

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// pruneEvery is the number of commands between prunes. Each checks the oldest pruneMost outcomes. pruneMost is the
	// larger number, so pruning keeps up.
	pruneEvery, pruneMost = 64, "128"
	// keepChanges is how many raft indexes back Changes can list.
	keepChanges = 100_000
	// maxTouched is the most resources that one command may touch.
	maxTouched = 4096
)

var markerKind = Kind(&clusterv1.Marker{})

// Apply applies one entry. See ApplyBatch.
func (s *Store) Apply(l *raft.Log) any { return s.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch applies entries in one transaction. It returns a *clusterv1.Outcome for each command and nil for other
// entries. It skips entries up to Applied. A marker ends the transaction, so that its checksum covers exactly that
// index.
func (s *Store) ApplyBatch(logs []*raft.Log) []any { return s.ApplySteps(logs, func() {}) }

// ApplySteps is ApplyBatch; step is called before each entry and before each commit.
func (s *Store) ApplySteps(logs []*raft.Log, step func()) []any {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.step = step
	defer func() { s.step = nil }()
	answers := make([]any, len(logs))
	for from := 0; from < len(logs); {
		n, err := s.applySome(logs[from:], answers[from:])
		if err != nil {
			for i := range answers {
				answers[i] = &clusterv1.Outcome{Fault: EncodeFault(fault.From(err))}
			}
			return answers
		}
		from += n
	}
	if n := len(logs); n > 0 {
		s.delivered.Store(logs[n-1].Index)
	}
	return answers
}

// applySome applies entries up to and including the first marker and commits. It returns how many.
func (s *Store) applySome(logs []*raft.Log, answers []any) (int, error) {
	if s.failed != nil {
		return 0, s.failed
	}
	if s.head.isBelowFloor {
		return 0, s.fail(errBelowFloor)
	}
	skip := 0
	for skip < len(logs) && logs[skip].Index <= s.head.applied {
		if logs[skip].Type == raft.LogCommand {
			answers[skip] = replayed
		}
		skip++
	}
	if skip == len(logs) {
		return skip, nil
	}
	b, n, err := s.transact(logs[skip:], answers[skip:], false)
	if errors.Is(err, errUndo) {
		clear(answers[skip:])
		b, n, err = s.transact(logs[skip:], answers[skip:], true)
	}
	if err != nil {
		return 0, s.fail(err)
	}
	stepped := b.head.gap.Revision != s.head.gap.Revision
	s.head = b.head
	if b.w.access.seen {
		s.accessChanged.Store(b.head.applied)
	}
	if b.marker {
		s.startChecksum(b.head.applied)
	}
	s.publish()
	s.watches.notify(b.touched)
	if stepped { // caches hold what was true at another time, and rows that were redated
		s.watches.notifyAll()
	}
	s.waiters.wake(b.head.applied)
	return skip + n, nil
}

// replayed is the outcome of an entry that was applied before this process started. No caller waits for it.
var replayed = &clusterv1.Outcome{Fault: EncodeFault(fault.New(fault.Unknown, "replayed", "the entry had been applied before").
	Do("ask again with the same id"))}

// errUndo means that a command has written rows but was refused or is a repeat, and no savepoint exists to undo it.
var errUndo = errors.New("a command must not stay that had written")

// transact runs a batch as one transaction.
//
// Savepoints make SQLite copy every page that a command changes, and repeats are rare. So unless careful is set,
// transact uses no savepoints and does not look for repeats up front. If it returns errUndo, the caller runs the batch
// again with careful set. Most refusals happen before the first write and need no second run. The result always equals
// that of a careful run, so batch boundaries do not affect the state.
func (s *Store) transact(logs []*raft.Log, answers []any, careful bool) (*batch, int, error) {
	b := &batch{store: s, w: s.current.writer, head: s.head, careful: careful}
	n, err := b.run(logs, answers)
	if err != nil {
		b.w.Plain.ExecContext(context.Background(), "ROLLBACK")
		s.memory.forget()
		return b, n, err
	}

	s.current.lists.NoteCommit()
	return b, n, nil
}

// batch is a transaction in progress.
type batch struct {
	store   *Store
	w       *session
	head    head
	touched map[string]struct{}
	marker  bool
	// feed holds the batch's lines for the change feed.
	feed []byte
	// careful gives each command a savepoint and first checks whether the command is a repeat.
	careful bool
}

func (b *batch) exec(query string, args ...any) error {
	_, err := b.w.ExecContext(context.Background(), query, args...)
	return err
}

// run returns an error only for errUndo, a failure of this machine, or an entry that this binary does not support.
func (b *batch) run(logs []*raft.Log, answers []any) (n int, err error) {
	b.w.Broken, b.w.access.seen = nil, false
	if err := b.exec("BEGIN IMMEDIATE"); err != nil {
		return 0, fmt.Errorf("begin: %w", err)
	}
	for _, l := range logs {
		b.store.step()
		if l.Type == raft.LogCommand {
			out, err := b.entry(l)
			if err != nil {
				return 0, fmt.Errorf("entry %d: %w", l.Index, err)
			}
			answers[n] = out
		}
		b.head.applied, b.head.term = l.Index, l.Term
		n++
		if b.marker {
			break
		}
	}
	b.store.step()
	if err := b.writeFeed(); err != nil {
		return 0, fmt.Errorf("entry %d: %w", b.head.applied, err)
	}
	h := b.head
	if err := b.exec("UPDATE meta SET applied = ?, applied_term = ?, clock = ?, commands = ?, changes_after = ? WHERE id = 1",
		h.applied, h.term, h.clock, h.commands, h.changesAfter); err != nil {
		return 0, fmt.Errorf("entry %d: %w", h.applied, err)
	}
	if err := b.exec("COMMIT"); err != nil {
		return 0, fmt.Errorf("commit at %d: %w", h.applied, err)
	}
	return n, nil
}

// entry processes one command: it returns a recorded outcome, refuses the command, or runs it.
func (b *batch) entry(l *raft.Log) (*clusterv1.Outcome, error) {
	e := &clusterv1.Envelope{}
	if err := proto.Unmarshal(l.Data, e); err != nil {
		// Every controller reads the same bytes, so all of them refuse the entry.
		return b.refuse(l, &clusterv1.Envelope{}, fault.New(fault.Invalid, "bad-envelope", "the entry is no envelope"))
	}
	if err := b.advanceClock(l.Index, e); err != nil {
		return nil, err
	}
	if e.Version > envelopeVersion {
		return nil, b.store.checkVersion(e)
	}
	if err := checkBounds(e); err != nil {
		return b.refuse(l, e, fault.From(err))
	}
	if err := b.store.checkVersion(e); err != nil {
		return nil, err
	}
	late := cmp.Or(b.checkInTime(l, e), b.checkDecision(l.Index, e))
	if b.careful || late != nil || len(e.RequestSha256) > 0 { // otherwise record detects a repeat
		out, taken, err := b.repeat(e)
		if err != nil || out != nil {
			return out, err
		}
		if taken != nil {
			return b.refuse(l, e, taken)
		}
	}
	if late != nil {
		return b.refuse(l, e, late)
	}
	if e.Kind == groupKind {
		return b.performGroup(l, e)
	}
	return b.perform(l, e)
}

// checkInTime refuses a command that took too long to reach the log.
func (b *batch) checkInTime(l *raft.Log, e *clusterv1.Envelope) *fault.Error {
	if b.head.clock > e.Deadline.AsTime().UnixMilli() {
		return fault.New(fault.Unavailable, "deadline-passed", "the command reached the log after its deadline; nothing was done").
			Do("ask again; if it happens often, compare the controllers' clocks in `csm status`")
	}
	if e.CheckedInTerm != 0 && e.CheckedInTerm != l.Term { // another leader may have ended an access between the check and the entry
		return accessOutdated()
	}
	return nil
}

// refuse audits a command that never reached its handler. Its ID remains unused.
func (b *batch) refuse(l *raft.Log, e *clusterv1.Envelope, f *fault.Error) (*clusterv1.Outcome, error) {
	out := &clusterv1.Outcome{Fault: EncodeFault(f), Index: l.Index, Time: timestamppb.New(time.UnixMilli(b.head.clock))}
	a := b.apply(l.Index, e)
	a.routine = f.Reason == DecisionStale // the leader decides again
	return out, b.conclude(a, f)
}

func (b *batch) apply(index uint64, e *clusterv1.Envelope) *Apply {
	return &Apply{Index: index, Now: time.UnixMilli(b.head.clock).UTC(), Envelope: e, ctx: context.Background(), q: b.w,
		memory: &b.store.memory, force: b.head.force, head: &b.head, registry: &b.store.registry}
}

// perform runs the handler and records the outcome.
func (b *batch) perform(l *raft.Log, e *clusterv1.Envelope) (*clusterv1.Outcome, error) {
	a := b.apply(l.Index, e)
	reply, refusal, answer, err := b.attempt(l, a)
	if err != nil {
		return nil, err
	}
	// record must run before conclude, which could prune the outcome that reveals a repeat.
	if err := b.record(l, e, reply, refusal); err != nil {
		return nil, err
	}
	if err := b.conclude(a, refusal); err != nil {
		return nil, err
	}
	for _, c := range a.touched {
		b.wake(c.Resource)
	}
	b.head.force = b.head.force.with(a.entering)
	b.marker = b.marker || (e.Kind == markerKind && refusal == nil)
	return &clusterv1.Outcome{Reply: reply, Fault: EncodeFault(answer), Index: l.Index, Time: timestamppb.New(a.Now)}, nil
}

// attempt runs the handler. If the handler refuses, its writes are rolled back, and verdict gives refusal and answer.
func (b *batch) attempt(l *raft.Log, a *Apply) (reply []byte, refusal, answer *fault.Error, err error) {
	e := a.Envelope
	b.store.memory.begin(e.Kind)
	if b.careful {
		if err := b.exec("SAVEPOINT command"); err != nil {
			return nil, nil, nil, err
		}
	}
	b.w.Wrote = false
	b.w.written.begin(b.trackedTables(e.Kind))
	b.w.journal.rows.begin(b.journalTables())
	reply, err = b.handle(a, e)
	b.w.written.end()
	b.w.journal.rows.end()
	if n := b.w.Settle(); n > 0 {
		b.store.log.Error("internal error: a handler left rows open", "kind", e.Kind, "rows", n)
	}
	if b.w.Broken != nil {
		return nil, nil, nil, fmt.Errorf("%s: %w", e.Kind, b.w.Broken)
	}
	if err == nil {
		if len(a.touched) > maxTouched {
			err = fault.New(fault.Invalid, "too-large", "the command touches %d resources, %d are allowed", len(a.touched), maxTouched).
				Do("split the request into smaller ones")
		}
	} else if sqlconn.IsLocal(err) {
		return nil, nil, nil, fmt.Errorf("%s: %w", e.Kind, err)
	} else if errors.As(err, new(*crash)) || errors.As(err, new(unsound)) {
		if !b.careful {
			return nil, nil, nil, errUndo
		}
		return nil, nil, nil, fmt.Errorf("%s: %w", e.Kind, err)
	}
	if err != nil {
		if b.w.Wrote && !b.careful {
			return nil, nil, nil, errUndo
		}
		if b.w.Wrote {
			b.w.lists.Forget() // SQLite reports only the rollback of a whole transaction
			if err := b.exec("ROLLBACK TO command"); err != nil {
				return nil, nil, nil, err
			}
		}
		reply, a.touched, a.entering = nil, nil, nil
		refusal, answer = b.verdict(l, e, err)
	} else if err := b.writeJournal(a); err != nil {
		return nil, nil, nil, fmt.Errorf("%s: %w", e.Kind, err)
	}
	if b.careful {
		if err := b.exec("RELEASE command"); err != nil {
			return nil, nil, nil, err
		}
	}
	return reply, refusal, answer, nil
}

// verdict returns the fault to record and the fault to return. The text of a plain error may depend on a library
// version, so the replicated state records only that the command failed. The local caller and the log get the details.
func (b *batch) verdict(l *raft.Log, e *clusterv1.Envelope, err error) (recorded, answered *fault.Error) {
	var f *fault.Error
	if errors.As(err, &f) {
		return f, f
	}
	b.store.log.Error("a command failed", "kind", e.Kind, "index", l.Index, "error", err)
	recorded = fault.New(fault.Internal, "internal", "the command failed; nothing was done")
	return recorded, fault.Wrap(err, fault.Internal, "internal", "%s failed; nothing was done", e.Kind)
}

// crash is a panic in a handler. The handler's effect on memory is unknown, and another version may not panic at the
// same place. A crash is therefore never an outcome: it stops every controller that runs this version.
type crash struct {
	value any
	stack string
}

func (c *crash) Error() string { return fmt.Sprintf("the handler panicked: %v\n%s", c.value, c.stack) }

func (b *batch) handle(a *Apply, e *clusterv1.Envelope) (reply []byte, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &crash{value: v, stack: string(debug.Stack())}
		}
	}()
	if err := b.checkPrecondition(a); err != nil {
		return nil, err
	}
	m, err := b.store.registry.handlers[e.Kind](a, e.Command)
	if err == nil {
		err = b.store.registry.checkCreated(a)
	}
	if err != nil {
		return nil, err
	}
	return encodeReply(m)
}

// wake has the watches of a resource woken after the commit.
func (b *batch) wake(resource string) {
	if b.touched == nil {
		b.touched = map[string]struct{}{}
	}
	b.touched[resource] = struct{}{}
}

// conclude audits a command and adds it to the change feed. It prunes after every pruneEvery commands.
func (b *batch) conclude(a *Apply, refusal *fault.Error) error {
	b.feed = appendChanges(b.feed, a.touched)
	if err := b.writeEvents(a, refusal); err != nil {
		return err
	}
	b.head.commands++
	if b.head.commands%pruneEvery == 0 {
		return b.prune(a.Index)
	}
	return nil
}

// prune depends only on the preceding commands, never on batch boundaries or the local clock.
func (b *batch) prune(index uint64) error {
	// The limit is a literal because SQLite recompiles a statement whenever a LIMIT parameter is bound.
	if err := b.exec("DELETE FROM outcomes WHERE idx IN (SELECT idx FROM outcomes ORDER BY idx LIMIT "+pruneMost+") AND expires < ?",
		b.head.clock); err != nil {
		return err
	}
	if err := b.pruneKept(); err != nil {
		return err
	}
	if index > keepChanges {
		b.head.changesAfter = index - keepChanges
	}
	return b.pruneFeed()
}
