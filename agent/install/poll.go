package install

import (
	"context"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// PollBound is the longest that Cassandra may take to serve both files by itself. It allows for a second poll, in case
// the first one fell between the two renames.
const PollBound = 2*Poll + time.Minute

// errLeft means that the agent stopped while it waited for Cassandra's poll. The pair on disk is valid, and the journal
// stays open for Recover.
var errLeft = errors.New("the agent ends while it waits for Cassandra's own look at its files")

// awaitPoll waits until Cassandra's poll has loaded the files and it serves the pair's leaf. No port shows a trust-only
// change, so for one it waits a full poll interval. A recovery or restore does not wait: it gets "poll-pending" at once
// and relies on later proofs.
func (t *transaction) awaitPoll(ctx context.Context, p pair) error {
	if t.stay == nil {
		return fault.New(fault.Unavailable, "poll-pending", "Cassandra has not checked its files yet").Do("it does so within %s", PollBound)
	}
	// As with a reload, record the open connections now and again once the new files are served.
	if _, err := t.i.o.Reloader.Reload(ctx); err != nil {
		return err
	}
	bound := PollBound
	if t.trustOnly() {
		bound = Poll + pollSlack
	}
	until := t.i.o.Clock.Now().Add(bound)
	t.i.o.Logger.Info("waiting until Cassandra checks its files", "store", t.site.Store.Name, "until", until.UTC())
	defer t.i.o.Waiting("", time.Time{})
	if err := t.watchPorts(ctx, p, until); err != nil {
		return err
	}
	_, err := t.i.o.Reloader.Reload(ctx)
	return err
}

func (t *transaction) watchPorts(ctx context.Context, p pair, until time.Time) error {
	for {
		if !t.trustOnly() && t.shows(ctx, p) {
			return nil
		}
		now := t.i.o.Clock.Now()
		switch {
		case !now.Before(until) && t.trustOnly():
			return nil
		case !now.Before(until):
			return fault.New(fault.Unavailable, "poll-missed", "Cassandra did not serve the new files within %s", PollBound).
				Do("look into Cassandra's log for SSLFactory")
		}
		t.i.o.Waiting(t.site.Store.Name, until)
		timer := t.i.o.Clock.NewTimer(min(t.i.o.PollEvery, until.Sub(now)))
		select {
		case <-timer.Chan():
		case <-ctx.Done():
		case <-t.stay.Done():
		}
		timer.Stop()
		// A stop counts even if the timer has fired too.
		if ctx.Err() != nil {
			return fault.From(ctx.Err())
		}
		if t.stay.Err() != nil {
			return errLeft
		}
	}
}

// shows reports whether every port serves the pair's leaf. It presents the previous certificate, which is trusted
// before and after the poll. The new one might be refused, and each refusal logs an ERROR in Cassandra.
func (t *transaction) shows(ctx context.Context, p pair) bool {
	with := t.old
	if t.old.key == nil || fatal("old", t.checkNow(t.old)) != nil {
		with = t.new
	}
	for _, port := range t.ports() {
		if t.gateProbe(port) != nil {
			return false
		}
		r := t.i.o.Probe(ctx, probe.Request{Kind: port.Kind, Address: port.Address.String(), Port: port.Port,
			Local:       localFor(t.site.Instance, port),
			Certificate: with.clientCertificate(t.site.Store, t.i.o.Now()), Roots: p.servedRoots(t.site.Store),
			ExpectLeaf: p.leaf(), Now: t.i.o.Now})
		if !p.isServedIn(r, t.site.Store) {
			return false
		}
	}
	return true
}

// pending reports whether a proof failed because Cassandra's poll may not have come yet.
func (t *transaction) pending(err error, written time.Time) bool {
	return t.i.o.Poll && t.i.o.Clock.Now().Before(written.Add(PollBound)) &&
		(fault.HasReason(err, "poll-pending") || fault.HasReason(err, "proof-wrong-leaf") || fault.HasReason(err, "proof-refused"))
}

// left leaves the transaction open for Recover.
func (t *transaction) left() (Outcome, error) {
	err := fault.Wrap(errLeft, fault.Unavailable, "interrupted", "the agent was stopped in the middle of the install").
		Do("it is settled when the agent starts")
	o := t.outcome(agentv1.MoveOutcome_MOVE_OUTCOME_UNSPECIFIED, err)
	o.State = agentv1.InstallState_INSTALL_STATE_MOVING
	return o, err
}

// Left reports whether a transaction was left open because the agent is stopping. There is no outcome to report yet.
func Left(err error) bool { return errors.Is(err, errLeft) }
