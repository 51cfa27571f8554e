// Package grouping puts frequent commands that arrive together into one raft entry. Forwarding, logging and storing
// the outcome of an entry cost about as much as recording a certificate.
//
// It changes no result: each command keeps its own caller, reply, refusal and audit events (see state.AllowGroups). It
// uses no timer, so a command that arrives alone does not wait.
package grouping

import (
	"context"
	"runtime"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// maxPart is the largest command that joins a group, and framing the most bytes that protobuf adds to each.
	maxPart, framing = state.MaxCommand / 2, 4
	// catchUpLimit bounds the wait until a refusal's cause is readable on this controller.
	catchUpLimit = 3 * time.Second
)

// Log is a state.Log that groups the proposals which set Whole, and have neither an ID nor a timeout. Wrappers that
// look at commands belong above it.
type Log struct {
	inner state.Log
	store *state.Store

	mu      sync.Mutex
	waiting []*write
}

// New returns a Log that writes to inner. store says which commands may be grouped.
func New(inner state.Log, store *state.Store) *Log { return &Log{inner: inner, store: store} }

// write is a proposal that waits for its group. result and err are set before done is closed.
type write struct {
	log     *Log
	encoded []byte
	// authorizedAt is that of the proposal.
	authorizedAt uint64
	result       state.Result
	err          error
	done         chan struct{}
}

// Propose implements state.Log.
func (l *Log) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	m := memberOf(ctx)
	traced := m == nil && tracing.Current(ctx).Recording() // a group belongs to no trace
	if !p.Whole || p.ID != "" || p.Timeout != 0 || traced || ctx.Err() != nil || state.OnlyTries(ctx) ||
		!l.store.MayGroup(p.Command) {
		return l.inner.Propose(ctx, p)
	}
	encoded, err := state.EncodePart(p)
	if err != nil || len(encoded) > maxPart {
		return l.inner.Propose(ctx, p)
	}
	w := &write{log: l, encoded: encoded, authorizedAt: p.AuthorizedAt, done: make(chan struct{})}
	if m == nil || !m.arrive(w) {
		group := l.join(w)
		if len(group) == 1 {
			return l.inner.Propose(ctx, p)
		}
		if group != nil {
			go l.send(group)
		}
	}
	return l.await(ctx, w)
}

// join adds w to the next group. The first to join gets the group and must send it. It yields the processor before, so
// the requests that are ready to run can join. Groups thus grow with the load.
func (l *Log) join(w *write) []*write {
	l.mu.Lock()
	l.waiting = append(l.waiting, w)
	first := len(l.waiting) == 1
	l.mu.Unlock()
	if !first {
		return nil
	}
	runtime.Gosched()
	l.mu.Lock()
	defer l.mu.Unlock()
	group := l.waiting
	l.waiting = nil
	return group
}

// send proposes the writes in order, in as few entries as the limits allow. No caller's context applies, because the
// others depend on the entry too. The default timeout of a proposal bounds each entry.
func (l *Log) send(writes []*write) {
	for len(writes) > 0 {
		c := nextGroup(writes)
		group := writes[:len(c.Envelopes)]
		res, err := l.inner.Propose(context.Background(),
			state.Proposal{Command: c, Actor: "system", Whole: true, AuthorizedAt: oldestAuthorization(group)})
		if fault.HasReason(err, state.AccessOutdated) {
			writes = refuseUnconfirmed(writes, err)
			continue
		}

		for n, w := range group {
			if w.err = err; err == nil {
				w.result, w.err = state.PartResult(res, n)
			}
			close(w.done)
		}
		writes = writes[len(c.Envelopes):]
		if err != nil { // the log is unavailable, and the others would wait as long again
			for _, w := range writes {
				w.err = notSent(err)
				close(w.done)
			}
			return
		}
	}
}

// oldestAuthorization returns the lowest Proposal.AuthorizedAt of the writes that have one, or 0.
func oldestAuthorization(writes []*write) (oldest uint64) {
	for _, w := range writes {
		if oldest == 0 {
			oldest = w.authorizedAt
		}
		if w.authorizedAt != 0 {
			oldest = min(oldest, w.authorizedAt)
		}
	}
	return oldest
}

// refuseUnconfirmed ends the writes that have a Proposal.AuthorizedAt, and returns the others.
func refuseUnconfirmed(writes []*write, refusal error) (others []*write) {
	for _, w := range writes {
		if w.authorizedAt == 0 {
			others = append(others, w)
			continue
		}
		w.err = refusal
		close(w.done)
	}
	return others
}

// nextGroup returns the command for the first writes that fit into one entry.
func nextGroup(writes []*write) *clusterv1.RunGroup {
	c, size := &clusterv1.RunGroup{}, 0
	for _, w := range writes[:min(len(writes), state.MaxGroup)] {
		if size += len(w.encoded) + framing; size > state.MaxCommand {
			break
		}
		c.Envelopes = append(c.Envelopes, w.encoded)
	}
	return c
}

func notSent(cause error) error {
	return fault.New(fault.Unavailable, "not-sent", "nothing was written, because an earlier write failed: %s",
		fault.From(cause).Message).Do("ask again")
}

func (l *Log) await(ctx context.Context, w *write) (state.Result, error) {
	select {
	case <-w.done:
	case <-ctx.Done():
		return state.Result{}, fault.Wrap(ctx.Err(), fault.Unknown, "outcome-unknown",
			"the request ended before its write was decided").Do("ask again with the same id: it runs at most once")
	}
	if w.err != nil && w.result.Index != 0 { // the caller may retry, and must see the state that caused the refusal
		ctx, cancel := context.WithTimeout(ctx, catchUpLimit)
		defer cancel()
		_ = l.store.WaitApplied(ctx, w.result.Index)
	}
	return w.result, w.err
}
