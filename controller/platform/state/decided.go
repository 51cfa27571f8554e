package state

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The rules of an engine are no wire format: only the leader runs them, and the log carries their result. See README.md.

// DecisionStale is the reason for refusing a decision that does not rest on the state before its entry. Nothing was done,
// and the command's ID is unused.
const DecisionStale = "decision-stale"

// Deciding is what a decision works with. It can read the state, but not write it.
type Deciding struct {
	// Index, Now and Envelope are those that Apply will have.
	Index    uint64
	Now      time.Time
	Envelope *clusterv1.Envelope

	ctx      context.Context
	q        Querier
	force    force
	decision *clusterv1.Decision
}

// Reading is what Apply and Deciding have in common, for checks that serve both.
type Reading interface {
	Context() context.Context
	Querier() Querier
}

// Context returns the context to use with Querier.
func (d *Deciding) Context() context.Context { return d.ctx }

// Querier returns the state.
func (d *Deciding) Querier() Querier { return d.q }

// InForce is like Apply.InForce.
func (d *Deciding) InForce(number int) bool { return d.force.has(number) }

// Record is like Apply.Record. These events precede those that storing the result records.
func (d *Deciding) Record(e events.Event) { d.decision.Events = append(d.decision.Events, e.Encode()) }

// Routine is like Apply.Routine.
func (d *Deciding) Routine() { d.decision.Routine = true }

// Touch is like Apply.Touch. These resources precede those that storing the result touches.
func (d *Deciding) Touch(verb Verb, resource string) {
	d.decision.Touched = append(d.decision.Touched, &clusterv1.Decision_Touched{Verb: string(verb), Resource: resource})
}

type decider func(d *Deciding, command []byte) (proto.Message, error)

// HandleDecided registers a command C in two parts. Only the leader calls decide, so a release may change it freely. It refuses
// with a fault. Every controller calls store with the result, under the rules of Handle.
func HandleDecided[C, D, R proto.Message](r *Registry, decide func(*Deciding, C) (D, error), store func(*Apply, D) (R, error)) {
	var zero C
	if r.deciders == nil {
		r.deciders = map[string]decider{}
	}
	r.deciders[Kind(zero)] = func(d *Deciding, data []byte) (proto.Message, error) {
		command, err := decode[C](data)
		if err != nil {
			return nil, err
		}
		return decide(d, command)
	}

	Handle(r, func(a *Apply, _ C) (none R, _ error) {
		if err := a.decideUnlessFinalized(); err != nil {
			return none, err
		}
		if a.Envelope.Decision == nil { // as in a group, which the leader does not decide
			return none, errStaleDecision()
		}
		if err := a.adopt(a.Envelope.Decision); err != nil {
			return none, err
		}

		result, err := decode[D](a.Envelope.Decision.Result)
		if err != nil {
			return none, err
		}
		return store(a, result)
	})
}

func decode[M proto.Message](data []byte) (M, error) {
	var zero M
	m := zero.ProtoReflect().New().Interface().(M)
	if err := proto.Unmarshal(data, m); err != nil {
		return zero, fmt.Errorf("decode %s: %w", Kind(zero), err)
	}
	return m, nil
}

// NeedsDecision reports whether the leader must call Decide before it appends the envelope.
func (s *Store) NeedsDecision(e *clusterv1.Envelope) bool {
	return s.registry.deciders[e.Kind] != nil && s.InForce(Release13)
}

// Decide adds the decision to a stamped envelope. That holds only if the envelope is the next command, and gets this index.
// An error means that the state could not be read; a refusal is a decision too.
func (s *Store) Decide(ctx context.Context, e *clusterv1.Envelope, index uint64) error {
	return ViewCached(ctx, s, func(context.Context, Querier) error {
		b := &batch{store: s, w: s.current.writer, head: s.head}
		b.head.clock, b.w.Broken = max(b.head.clock, e.Stamp.AsTime().UnixMilli()), nil

		// An engine may have ignored a failure of this machine, and all controllers would store its result.
		err := b.apply(index, e).decide()
		if err = errors.Join(err, b.w.Broken); err != nil {
			s.log.Error("failed to decide a command", "kind", e.Kind, "error", err)
			return err
		}
		if size := proto.Size(e.Decision); size > maxDecision {
			return fmt.Errorf("the decision has %d bytes, and %d are allowed", size, maxDecision)
		}
		return nil
	})
}

// maxDecision keeps an entry well below the 64 MiB that the log can store.
const maxDecision = 32 << 20

func (a *Apply) deciding(into *clusterv1.Decision) *Deciding {
	return &Deciding{Index: a.Index, Now: a.Now, Envelope: a.Envelope, ctx: a.ctx, q: a.q, force: a.force, decision: into}
}

// decide sets the decision of the envelope, from the state that a reads.
func (a *Apply) decide() (err error) {
	defer func() {
		if v := recover(); v != nil { // on the leader, this fails only the command
			err = &crash{value: v, stack: string(debug.Stack())}
		}
	}()

	decision := &clusterv1.Decision{AfterCommands: a.head.commands, Index: a.Index}
	result, err := a.registry.deciders[a.Envelope.Kind](a.deciding(decision), a.Envelope.Command)
	if refusal, isRefusal := errors.AsType[*fault.Error](err); isRefusal && !sqlconn.IsLocal(err) {
		decision.Refusal, decision.Events, decision.Touched = EncodeFault(refusal), nil, nil
	} else if err != nil {
		a.routine = decision.Routine
		return err
	} else if decision.Result, err = (proto.MarshalOptions{Deterministic: true}).Marshal(result); err != nil {
		return fmt.Errorf("encode the decision: %w", err)
	}

	a.Envelope.Decision = decision
	return nil
}

// adopt makes the events and the refusal of a decision those of the command.
func (a *Apply) adopt(d *clusterv1.Decision) error {
	a.routine = d.Routine
	if d.Refusal != nil {
		return DecodeFault(d.Refusal)
	}

	for _, body := range d.Events {
		e, err := events.Entry{Body: body}.Event()
		if err != nil {
			return fmt.Errorf("decode an event of the decision: %w", err)
		}
		a.Record(e)
	}
	for _, t := range d.Touched {
		a.Touch(Verb(t.Verb), t.Resource)
	}
	return nil
}

// checkDecision refuses a decision unless the leader has read exactly the present state. Any command in between may have been
// a report, a freeze, a claim, or the start of another leader's term. A step of the clock changes the dates in rows.
func (b *batch) checkDecision(index uint64, e *clusterv1.Envelope) *fault.Error {
	if b.store.registry.deciders[e.Kind] == nil || !b.head.force.has(Release13) {
		return nil
	}

	isNext := e.Decision.GetAfterCommands() == b.head.commands && e.Decision.GetIndex() == index
	if isNext && b.head.gap.Revision != index {
		return nil
	}
	return errStaleDecision()
}

func errStaleDecision() *fault.Error {
	return fault.New(fault.Unavailable, DecisionStale, "the state changed while the leader decided; nothing was done").Do("try again")
}
