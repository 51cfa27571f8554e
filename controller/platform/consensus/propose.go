package consensus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/gather"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	decided    = clusterv1.OutcomeClass_OUTCOME_CLASS_DECIDED
	notApplied = clusterv1.OutcomeClass_OUTCOME_CLASS_NOT_APPLIED
	unknown    = clusterv1.OutcomeClass_OUTCOME_CLASS_UNKNOWN
	refused    = clusterv1.OutcomeClass_OUTCOME_CLASS_REFUSED
)

// attempt is the result of one try to append an envelope. why is set unless class is decided.
type attempt struct {
	class   clusterv1.OutcomeClass
	outcome *clusterv1.Outcome
	why     *fault.Error
}

func missed(class clusterv1.OutcomeClass, reason, format string, args ...any) attempt {
	return attempt{class: class, why: fault.New(fault.Unavailable, reason, format, args...)}
}

// Propose implements state.Log. It retries across elections until the deadline. Every retry uses the same ID, so the
// command runs at most once.
func (n *Node) Propose(ctx context.Context, p state.Proposal) (_ state.Result, err error) {
	if state.OnlyTries(ctx) {
		return state.Result{}, n.store.Try(p, n.leaderNow())
	}
	p.Timeout = max(p.Timeout, n.cfg.MinWriteTimeout)
	e, err := state.NewEnvelope(p, later(n.leaderNow(), n.store.Now()))
	if err != nil {
		return state.Result{}, err
	}
	if err := n.store.Check(e); err != nil {
		return state.Result{}, err
	}
	_, span := tracing.Start(ctx, "raft propose")
	defer func() { span.End(err) }()
	span.Set("csm.raft.command", e.Kind)
	if !p.Whole { // the others are high-volume records that cause no further work
		e.Traceparent = span.Traceparent()
	}
	timeout := p.Timeout
	if timeout <= 0 {
		timeout = DefaultTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, min(timeout, state.MaxDeadline))
	defer cancel()
	if err := ctx.Err(); err != nil { // Acquire would fail too, and blame the other writes
		return state.Result{}, fault.Wrap(err, fault.Unavailable, "deadline-passed", "the request ended before its write began").Do("try again")
	}
	size := int64(proto.Size(e))
	if err := n.proposing.Acquire(ctx, size); err != nil {
		return state.Result{}, fault.Wrap(err, fault.Unavailable, "overloaded",
			"more than %d MiB of writes wait at this controller", MaxInFlight>>20).Do("try again with fewer at once")
	}
	defer n.proposing.Release(size)
	var last attempt
	maybe := false
	for try := 0; ; try++ {
		changed := n.leaders.wait()
		a := n.try(ctx, e)
		switch a.class {
		case decided:
			r, err := state.DecodeOutcome(a.outcome, e.Kind)
			n.owe(r.Index)
			if !p.Whole || err != nil { // after a refusal the caller may retry, and must see the state that caused it
				_ = n.CatchUp(ctx)
			}
			return r, err
		case refused:
			if !maybe {
				return state.Result{}, a.why
			}
			if a.why.Reason == state.AccessOutdated { // no later attempt can learn what became of the earlier one
				return state.Result{}, n.gaveUp(ctx, a, maybe, e)
			}
		case unknown:
			maybe = true
		}
		if ctx.Err() == nil || last.why == nil {
			last = a
		}
		select {
		case <-changed:
		case <-time.After(leaderBackoff.Pause(try)):
		case <-ctx.Done():
			return state.Result{}, n.gaveUp(ctx, last, maybe, e)
		case <-n.ctx.Done():
			return state.Result{}, n.gaveUp(n.ctx, missed(notApplied, "shutting-down", "this controller is shutting down"), maybe, e)
		}
	}
}

// leaderBackoff is the pause before the leader is asked again.
var leaderBackoff = backoff.Policy{First: 10 * time.Millisecond, Max: 250 * time.Millisecond}

// catchUpLimit is how long a reader waits for this controller to have applied what was written through it.
const catchUpLimit = 3 * time.Second

// owe records the index of a write acknowledged through this controller, for CatchUp to wait for.
func (n *Node) owe(index uint64) {
	for held := n.owed.Load(); index > held && !n.owed.CompareAndSwap(held, index); held = n.owed.Load() {
	}
}

// CatchUp waits until the writes acknowledged through this controller are readable here. A follower learns of a commit
// only with the leader's next message. If it is still behind after 3 s, CatchUp returns an error, but the writes remain
// committed.
//
// Propose calls CatchUp itself unless Proposal.Whole is set. The REST API calls it before each response that such a
// write could affect.
func (n *Node) CatchUp(ctx context.Context) error {
	owed := n.owed.Load()
	if n.store.Applied() >= owed {
		return nil
	}
	if n.vain.Load() < owed {
		if n.upTo(ctx, owed) == nil {
			return nil
		}
		if ctx.Err() == nil { // probably partitioned, so later readers need not wait again
			n.vain.Store(owed)
		}
	}
	return fault.New(fault.Unavailable, "behind", "%s has acknowledged writes that it has not applied yet", n.cfg.Name).
		Do("ask another controller, or wait until there is a quorum")
}

func (n *Node) upTo(ctx context.Context, index uint64) error {
	ctx, cancel := context.WithTimeout(ctx, catchUpLimit)
	defer cancel()
	return n.store.WaitApplied(ctx, index)
}

func (n *Node) try(ctx context.Context, e *clusterv1.Envelope) attempt {
	if n.muted() { // its caller could not read the result here
		return missed(notApplied, "no-leader", "this controller does not lead")
	}
	if n.IsLeader() {
		return n.append(ctx, e)
	}
	return n.forward(ctx, e) // even if our disk is full: the leader stores the write
}

// gaveUp returns the error for a proposal that reached its deadline or was interrupted by shutdown.
func (n *Node) gaveUp(ctx context.Context, last attempt, maybe bool, e *clusterv1.Envelope) error {
	why := last.why
	if why == nil || why.Reason == "no-leader" || why.Reason == "leadership-lost" || why.Reason == "leader-unreachable" ||
		why.Reason == "timeout" {
		why = n.noQuorum()
	}
	if maybe {
		first := cmp.Or(strings.TrimSuffix(why.Remedy, "."), "wait a few seconds")
		return fault.New(fault.Unknown, "outcome-unknown", "it is not known whether the write %s was done: %s", e.Id, why.Message).
			Do("%s; then ask again with the same id: it runs at most once", first)
	}
	if why.Code != fault.Unavailable {
		return fault.Wrap(ctx.Err(), fault.Unavailable, why.Reason, "%s", why.Message).Do("%s", why.Remedy)
	}
	return why
}

// append stamps the envelope and puts it into our own log, as the leader.
func (n *Node) append(ctx context.Context, e *clusterv1.Envelope) attempt {
	if awaitsState(n.store) {
		return missed(notApplied, "no-leader", "%s has not converted its state yet", n.cfg.Name)
	}
	now := n.cfg.Clock.Now() // read first, so that unfit sees any jump that the reading includes
	unfit := n.unfit(e.Kind)
	if unfit != nil && e.Kind != termStart {
		return attempt{class: notApplied, why: unfit}
	}
	if a, ok := n.checkAuthorized(e); !ok {
		return a
	}
	deadline, bounded := ctx.Deadline()
	if !bounded {
		deadline = time.Now().Add(DefaultTimeout)
	}
	if unfit != nil { // TermStart is allowed with a bad clock, but must not move the state clock
		now = n.store.Now()
	}
	n.store.Stamp(e, now)
	if e.Stamp.AsTime().After(e.Deadline.AsTime()) {
		return missed(notApplied, "deadline-passed", "the deadline of the write passed before it reached the log")
	}
	if n.store.NeedsDecision(e) {
		return n.appendDecided(ctx, e, deadline)
	}
	size := int64(len(e.Command)+len(e.Sealed)) + 512
	if err := n.appending.Acquire(ctx, size); err != nil {
		return missed(notApplied, "overloaded", "more than %d MiB of writes wait at the leader", MaxInFlight>>20)
	}
	data, err := stamped(e)
	if err != nil {
		n.appending.Release(size)
		return attempt{class: refused, why: fault.Wrap(err, fault.Invalid, "bad-envelope", "the command cannot be encoded")}
	}
	done := make(chan attempt, 1)
	n.gather.Add(gather.Write{Data: data, Deadline: deadline, Grouped: groupSize(e), Done: func(response any, err error) {
		n.appending.Release(size)
		done <- attemptOf(response, err)
	}})
	select {
	case a := <-done:
		return a
	case <-ctx.Done():
		return missed(unknown, "timeout", "the log did not take it in time")
	}
}

// checkAuthorized refuses a command whose caller may have lost access before its request began. A leader has applied all that was
// acknowledged once its term has started. If it was deposed without knowing, the entry cannot commit in this term.
func (n *Node) checkAuthorized(e *clusterv1.Envelope) (_ attempt, ok bool) {
	if e.AuthorizedAt == 0 {
		return attempt{}, true
	}

	term := n.raft.CurrentTerm()
	if n.leaders.ready.Load() != term {
		return missed(notApplied, "no-leader", "%s has only begun to lead", n.cfg.Name), false
	}
	if why := n.store.CheckAuthorized(e.AuthorizedAt); why != nil {
		return attempt{class: refused, why: why}, false
	}

	e.CheckedInTerm = term
	return attempt{}, true
}

var runGroup = state.Kind(&clusterv1.RunGroup{})

// groupSize returns the number of commands in a group, or 0 for another command. Apply refuses a malformed group.
func groupSize(e *clusterv1.Envelope) int {
	group := &clusterv1.RunGroup{}
	if e.Kind != runGroup || proto.Unmarshal(e.Command, group) != nil {
		return 0
	}
	return len(group.Envelopes)
}

// attemptOf converts raft's response for an entry to an attempt.
func attemptOf(response any, err error) attempt {
	o, _ := response.(*clusterv1.Outcome)
	switch {
	case err != nil:
		return classify(err)
	case o == nil:
		return missed(unknown, "no-outcome", "the state machine gave no outcome (%T)", response)
	case o.GetFault().GetReason() == state.DecisionStale:
		return attempt{class: notApplied, why: state.DecodeFault(o.Fault)}
	case o.GetFault().GetCode() == uint32(fault.Unknown):
		return attempt{class: unknown, why: state.DecodeFault(o.Fault)}
	}
	return attempt{class: decided, outcome: o}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

var termStart = state.Kind(&clusterv1.TermStart{})

// classify says which of raft's errors mean not applied and which leave the outcome unknown.
func classify(err error) attempt {
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return missed(notApplied, "no-leader", "this controller does not lead")
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return missed(notApplied, "overloaded", "the leader's queue is full")
	case errors.Is(err, raft.ErrAbortedByRestore):
		return missed(notApplied, "restored", "a backup was restored meanwhile")
	case errors.Is(err, raft.ErrLeadershipLost):
		return missed(unknown, "leadership-lost", "the leader lost its leadership meanwhile")
	case errors.Is(err, raft.ErrRaftShutdown):
		return missed(unknown, "shutting-down", "the leader is shutting down")
	}
	return missed(unknown, "log-failed", "the leader could not write its log: %v", err)
}

// noQuorum says which controllers are missing and what to start.
func (n *Node) noQuorum() *fault.Error {
	if f := cmp.Or(n.excluded.Load(), n.stalled()); f != nil {
		return f
	}
	voters, conf := map[string]bool{}, n.raft.GetConfiguration()
	if conf.Error() == nil {
		for _, s := range conf.Configuration().Servers {
			if s.Suffrage == raft.Voter {
				voters[string(s.ID)] = true
			}
		}
	}
	var gone, start []string
	for _, m := range n.dir.trusted() {
		if !voters[m.ID] || m.ID == n.cfg.NodeID || n.contacts.fresh(m.ID) {
			continue
		}
		gone = append(gone, fmt.Sprintf("%s (%s)", m.Name, m.Address))
		start = append(start, m.Name)
	}
	if len(voters) == 0 {
		return fault.New(fault.Unavailable, "no-quorum", "%s has not heard from a leader yet", n.cfg.Name).
			Do("wait until it is approved and has caught up (`csm status`); the leader must reach it at %s", n.cfg.Advertise)
	}
	need := len(voters)/2 + 1
	if _, leader := n.raft.LeaderWithID(); leader != "" && len(gone) == 0 {
		return fault.New(fault.Unavailable, "no-quorum", "the leader did not finish in time; %s reaches all %d voters", n.cfg.Name, len(voters)).
			Do("it may be overloaded, or a disk slow: try again in a few seconds; if it stays, see `csm status` and the logs of csm-controller")
	}
	if len(gone) == 0 {
		return fault.New(fault.Unavailable, "no-quorum", "%s knows no leader, although it reaches all %d voters",
			n.cfg.Name, len(voters)).
			Do("they are electing one: try again in a few seconds; if it stays, see `csm status` and the logs of csm-controller")
	}
	if len(voters)-len(gone) >= need {
		return fault.New(fault.Unavailable, "no-quorum", "%s reaches no leader, although it reaches %d of %d voters; not reached: %s",
			n.cfg.Name, len(voters)-len(gone), len(voters), strings.Join(gone, ", ")).
			Do("ask another controller, or try again in a few seconds; if it stays, check the network on port 9642 to %s", strings.Join(start, ", "))
	}
	return fault.New(fault.Unavailable, "no-quorum",
		"%s reaches no quorum: it reaches %d of %d voters, %d are needed; not reached: %s",
		n.cfg.Name, len(voters)-len(gone), len(voters), need, strings.Join(gone, ", ")).
		Do("start csm-controller on %s (any %d of them), or check the network on port 9642", strings.Join(start, ", "),
			need-(len(voters)-len(gone)))
}
