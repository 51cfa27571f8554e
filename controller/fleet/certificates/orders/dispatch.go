package orders

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	actor = "system/orders"
	// recordFor is how long a controller tries to record an answer that it holds, for example during an election.
	recordFor = time.Minute
)

var (
	callBackoff   = backoff.Policy{First: 5 * time.Second, Max: 10 * time.Minute}
	recordBackoff = backoff.Policy{First: 200 * time.Millisecond, Max: 5 * time.Second}
)

// errPanicked stands for the result of a call that panicked. Dispatch repeats the panic when the other calls have ended.
var errPanicked = errors.New("the call panicked")

// Dispatch handles the orders and revocations that are due, and returns when none is left. A slow authority delays no other.
func (s *Service) Dispatch(ctx context.Context) error {
	type result struct {
		authority string
		err       error
	}
	results, busy, running := make(chan result), map[string]bool{}, 0
	var failures error
	var calls panics.WaitGroup

	for {
		due, err := s.due(ctx)
		failures = cmp.Or(failures, err)
		for _, o := range due {
			if !busy[o.Authority] {
				busy[o.Authority] = true
				running++
				calls.Go(func() {
					r := result{o.Authority, errPanicked}
					defer func() { results <- r }()
					r.err = s.handle(ctx, o)
				})
			}
		}
		if running == 0 {
			calls.Wait()
			return failures
		}

		select {
		case r := <-results:
			running--
			busy[r.authority] = r.err != nil // it waits for the next run
			failures = errors.Join(failures, r.err)
		case <-s.Clock.After(time.Second):
		}
	}
}

// due returns, for each authority, the order that has been due for longest.
func (s *Service) due(ctx context.Context) ([]Order, error) {
	now := s.Clock.Now().UnixMilli()
	return state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (out []Order, _ error) {
		all, err := selectOrders(ctx, q, `o.due_ms <= ?1 AND (o.state = 'sent'
			OR o.state IN ('open', 'pending') AND (SELECT signer FROM signers WHERE name = o.authority) <> ?2 AND `+isWanted+`
			OR o.state = 'issued' AND o.revocation IN ('', ?3) AND o.not_after_ms > ?1 AND c.state = 'revoked')`, now, signer.Person, Retrying)
		if err != nil {
			return nil, err
		}

		first := map[string]int{}
		for _, o := range all {
			if o.State == Open { // Permit would refuse it too, but its backoff would outlast the freeze
				if z, err := freeze.Lookup(ctx, q, o.Node, now); err != nil {
					return nil, err
				} else if z != nil {
					continue
				}
			}

			if i, known := first[o.Authority]; !known {
				first[o.Authority], out = len(out), append(out, o)
			} else if o.Due.Before(out[i].Due) {
				out[i] = o
			}
		}
		return out, nil
	})
}

func (s *Service) handle(ctx context.Context, o Order) error {
	done, err := s.turns.take(ctx, o.Authority)
	if err != nil {
		return err
	}
	defer done()

	settings, err := s.Settings(ctx, o.Authority)
	if err != nil {
		return err
	}

	switch o.State {
	case Issued:
		return s.forwardRevocation(ctx, settings, o)
	case Sent: // its time is up, so the controller that sent it has stopped
		return s.advance(ctx, o, signer.Answer{Outcome: signer.Unknown, Problem: "a controller stopped while it waited for the answer"})
	}

	if refusal := s.permitCall(ctx, o); refusal != nil {
		return s.holdBack(ctx, o, refusal)
	}
	ca, err := s.reach(ctx, settings)
	if err != nil {
		f := fault.From(err)
		return s.advance(ctx, o, signer.Answer{Outcome: signer.Unreachable, Problem: f.Message, Remedy: f.Remedy})
	}
	return s.send(ctx, settings, ca, o)
}

// permitCall lets the polls of a pending order go on during a freeze or under a new policy, because its request has left.
func (s *Service) permitCall(ctx context.Context, o Order) error {
	if o.State == Open {
		return s.Permit(ctx, o)
	}
	if _, err := s.activeCA(ctx, o.Authority); err != nil {
		return err
	}
	return s.checkEntitled(ctx, o)
}

// reach returns an authority's signer if a request would reach it.
func (s *Service) reach(ctx context.Context, settings Settings) (signer.Signer, error) {
	ca, err := s.Signers.Open(settings.Signer)
	switch {
	case err != nil:
		return nil, err
	case ca == nil:
		return nil, fault.New(fault.Refused, "signer-is-person", "a person signs for %s", resource.Last(settings.Authority))
	}
	return ca, ca.Ready(ctx)
}

func (s *Service) send(ctx context.Context, settings Settings, ca signer.Signer, o Order) error {
	csr, err := certificate.ParseRequest(o.CSR)
	if err != nil {
		return err
	}

	if o.State == Open {
		res, err := s.Log.Propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(o.Name, "tenants"),
			Command: &clusterv1.AdvanceSignerOrder{Name: o.Name, Revision: o.Revision, State: string(Sent),
				DelayMs: (ca.Timeout() + recordFor).Milliseconds()}})
		if err != nil {
			return err
		}
		o.Revision = res.Index
	}

	answer := ca.Sign(ctx, signer.Request{ID: resource.Last(o.Name), CSR: csr, Cookie: o.Cookie})

	// The answer exists only here, so a controller that has stopped leading still records it.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordFor)
	defer cancel()
	for try := 0; ; try++ {
		if answer.Outcome == signer.Issued {
			_, err = s.record(ctx, settings, o.Name, answer.Certificates, actor)
		} else {
			err = s.advance(ctx, o, answer)
		}
		if !fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Unknown) {
			return err
		}

		select {
		case <-ctx.Done():
			return err
		case <-s.Clock.After(recordBackoff.Pause(try)):
		}
	}
}

// advance records an answer that is no certificate.
func (s *Service) advance(ctx context.Context, o Order, a signer.Answer) error {
	c := &clusterv1.AdvanceSignerOrder{Name: o.Name, Revision: o.Revision, State: string(Stopped), Cookie: cmp.Or(a.Cookie, o.Cookie),
		Problem: clip.Ellipsis(a.Problem, maxText), Remedy: clip.Ellipsis(a.Remedy, maxText),
		DelayMs: max(a.Delay, callBackoff.Pause(o.Attempts)).Milliseconds()}

	switch {
	case a.Outcome == signer.Unknown:
		c.Problem = clip.Ellipsis("the CA may have signed: "+a.Problem, maxText)
		c.Remedy = "look at the CA, and return its certificate with `csm ca answer` if there is one"
	case a.Outcome == signer.Rejected:
	case c.Cookie != "":
		c.State = string(Pending)
	default:
		c.State = string(Open)
	}
	return s.Propose(ctx, o.Name, actor, "", c)
}

func (s *Service) forwardRevocation(ctx context.Context, settings Settings, o Order) error {
	chain, err := o.certificates()
	if err != nil {
		return err
	}

	ca, err := s.reach(ctx, settings)
	if err == nil {
		err = ca.Revoke(ctx, chain[0], ledger.Reason(o.Revoked).String())
	}

	// The list of the audit log shows an entry's reason but not its details, so a failure would read as a bare "ok".
	c, reason := &clusterv1.NoteSignerRevocation{Name: o.Name}, ""
	if err != nil {
		c.Problem = clip.Ellipsis(fault.From(err).Message, maxText)
		reason = clip.Ellipsis("not forwarded: "+c.Problem, 200)
	}
	if fault.Is(err, fault.Unavailable) || fault.Is(err, fault.Exhausted) {
		c.DelayMs = callBackoff.Pause(o.Attempts).Milliseconds()
	}
	return s.Propose(ctx, o.Name, actor, reason, c)
}
