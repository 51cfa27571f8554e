// Package outage notices that a CA signs nothing. It probes what a signature needs, and counts the requests that fail, so it also
// sees causes that no probe knows. It keeps its findings in the memory of one controller.
package outage

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// Lasts is how long failures must go on to be an outage. It allows for an election, or for the keys to open after a start.
	Lasts = 20 * time.Second
	// Remembered is how long a failed request counts, if no other follows.
	Remembered = 10 * time.Minute
)

var signingFails = health.Define(health.Kind{Type: "signing-fails", Scope: health.Anywhere, Severity: health.Error,
	Check: health.CheckControllers, Observer: health.Witness, Doc: "No controller signs certificates of a CA, whatever the cause."})

// Watch judges the CAs on one controller. It is safe for concurrent use.
type Watch struct {
	Authorities *authority.Authorities
	Store       state.Viewer
	Clock       clockwork.Clock
	Region      string
	// JudgeClock returns an error if this controller's clock is known to be wrong.
	JudgeClock func() error

	mu sync.Mutex
	// requests holds the failures since each CA's last success, by its name.
	requests map[string]*failures
	// probes holds the failed probes since this controller could last sign with any CA, or nil.
	probes      *failures
	signs       bool
	othersIssue bool
}

type failures struct {
	authority   string
	first, last time.Time
	cause       *fault.Error
	// isExplained means that the probe has failed too, so its next success ends the outage.
	isExplained bool
	// seq is the ledger's last row at the previous check. quiet is since when no controller has added a row of this CA.
	seq   int64
	quiet time.Time
}

func (f *failures) add(ca string, cause error, now time.Time) *failures {
	if f == nil {
		f = &failures{first: now, quiet: now}
	}
	f.authority, f.last, f.cause = ca, now, fault.From(cause)
	return f
}

func (f *failures) hasLasted() bool { return f != nil && f.last.Sub(f.first) >= Lasts }

// notOfSigning are the reasons that say nothing about a CA: the load is too high, or the lost quorum has its own alert.
var notOfSigning = []string{"signer-busy", "overloaded", "no-quorum", "shut-out", "shutting-down"}

// Note takes the result of a request for a certificate. Refusals are the caller's problem, and do not count.
func (w *Watch) Note(ca string, err error) {
	if err != nil {
		f := fault.From(err)
		if f.Code != fault.Unavailable && f.Code != fault.Internal || slices.Contains(notOfSigning, f.Reason) {
			return
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil {
		delete(w.requests, ca)
		return
	}
	if w.requests == nil {
		w.requests = map[string]*failures{}
	}
	w.requests[ca] = w.requests[ca].add(ca, err, w.Clock.Now())
}

// Check updates the findings. Call it every few seconds. othersIssue says whether another controller signs with any CA.
func (w *Watch) Check(ctx context.Context, othersIssue bool) error {
	expected, err := w.Authorities.ExpectedToSign(ctx)
	if err == nil {
		err = w.reviewRequests(ctx, expected)
	}

	var signs bool
	var failed *failures
	for _, ca := range expected {
		cause := w.probe(ctx, ca)
		if cause != nil && failed == nil {
			failed = failed.add(ca, cause, w.Clock.Now())
		}
		if signs = cause == nil && !w.failsRequests(ca); signs {
			break
		}
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.signs, w.othersIssue = signs, othersIssue
	if signs || failed == nil {
		w.probes = nil
	} else {
		w.probes = w.probes.add(failed.authority, failed.cause, failed.last)
	}
	return err
}

func (w *Watch) probe(ctx context.Context, ca string) error {
	if err := w.JudgeClock(); err != nil {
		return err
	}
	return w.Authorities.CheckSigns(ctx, ca, w.Region)
}

func (w *Watch) failsRequests(ca string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.requests[ca].hasLasted()
}

// reviewRequests forgets the failures that are over, and looks whether other controllers sign meanwhile.
func (w *Watch) reviewRequests(ctx context.Context, expected []string) error {
	w.mu.Lock()
	all := maps.Clone(w.requests)
	w.mu.Unlock()

	for ca, f := range all {
		cause := w.probe(ctx, ca)
		seq, signed, err := w.readLedger(ctx, ca, f.seq) // only Check writes seq
		if err != nil {
			return fmt.Errorf("look for new certificates of %s: %w", ca, err)
		}

		w.mu.Lock()
		now := w.Clock.Now()
		isOver := f.isExplained && cause == nil || now.Sub(f.last) > Remembered
		if isOver || ca != authority.SystemName && !slices.Contains(expected, ca) {
			delete(w.requests, ca)
		}
		if f.seq, f.isExplained = seq, cause != nil; signed {
			f.quiet = now
		}
		w.mu.Unlock()
	}
	return nil
}

// readLedger returns the ledger's last row, and whether one of the CA has followed the row after. 0 stands for the last row.
func (w *Watch) readLedger(ctx context.Context, ca string, after int64) (last int64, signed bool, err error) {
	err = w.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT (SELECT coalesce(max(seq), 0) FROM certificates),
			?2 > 0 AND EXISTS (SELECT 1 FROM certificates WHERE seq > ?2 AND `+state.Below("+issuer")+`)`, ca, after).Scan(&last, &signed)
	})
	return last, signed, err
}

// Signs reports whether this controller could sign with a tenant's CA at the last check.
func (w *Watch) Signs() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.signs
}

// Misdirected returns why requests fail here, if this controller signs nothing while another one does. Otherwise it returns nil.
func (w *Watch) Misdirected() *fault.Error {
	w.mu.Lock()
	defer w.mu.Unlock()

	for _, ca := range slices.Sorted(maps.Keys(w.requests)) {
		if f := w.requests[ca]; f.hasLasted() && !w.signs && w.othersIssue {
			return f.cause
		}
	}
	return nil
}

// Conditions reports the CAs with which no controller signs.
func (w *Watch) Conditions() (out []health.Condition) {
	w.mu.Lock()
	defer w.mu.Unlock()

	down := map[string]*failures{}
	if w.probes.hasLasted() && !w.othersIssue {
		down[w.probes.authority] = w.probes
	}
	for ca, f := range w.requests {
		if f.hasLasted() && f.last.Sub(f.quiet) >= Lasts {
			down[ca] = f
		}
	}

	for _, ca := range slices.Sorted(maps.Keys(down)) {
		f := down[ca]
		out = append(out, signingFails.On(ca, "the CA %s signs no certificates: %s", resource.Last(ca), f.cause.Message).Do(f.cause.Remedy).
			Offer("csm ca get "+resource.Last(ca), health.OpenAuthority))
	}
	return out
}
