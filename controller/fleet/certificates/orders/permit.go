package orders

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/pki/signer"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// reasonVoid marks the refusal of an order that must never leave. Any other refusal may end, so it only holds the order back.
const reasonVoid = "order-void"

func errVoid(format string, args ...any) error {
	return fault.New(fault.Refused, reasonVoid, format, args...).Do("wait: the node orders again once it may")
}

// Permit returns an error unless the order's request may leave CSM now, whether the leader sends it or a person takes it.
func (s *Service) Permit(ctx context.Context, o Order) error {
	if err := s.checkEntitled(ctx, o); err != nil {
		return err
	}
	return s.permitFor(ctx, o.Authority, o.Node)
}

// checkEntitled returns a fault with reasonVoid unless the agent that holds the order's key still needs this certificate.
func (s *Service) checkEntitled(ctx context.Context, o Order) error {
	return s.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		var agent string
		var joined time.Time
		found, err := state.Found(q.QueryRowContext(ctx, `SELECT a.state, a.joined_ms FROM nodes n JOIN agents a USING (uid, incarnation)
			WHERE n.name = ?`, o.Node).Scan(&agent, state.Millis(&joined)))
		if err != nil {
			return fmt.Errorf("read the agent of %s: %w", o.Node, err)
		}
		need, err := ReadNeed(ctx, q, o.Node, o.Store, s.Clock.Now())
		if err != nil {
			return err
		}

		switch node := resource.Short(o.Node); {
		case !found || joined.After(o.CreateTime):
			return errVoid("the agent that ordered it is no longer that of %s", node)
		case agent != fleetdb.Active:
			return errVoid("the agent of %s is %s", node, agent)
		case need.Settings.Authority != o.Authority:
			return errVoid("%s no longer signs for %s", resource.Last(o.Authority), node)
		case !slices.Equal(need.Names.All(), o.Names.All()):
			return errVoid("the names of %s have changed", node)
		case need.Settings.outdates(o):
			return errVoid("the subject or the kind of key that %s wants has changed", resource.Last(o.Authority))
		}
		return nil
	})
}

// permitFor returns an error unless the authority may be asked for the present names of an active node.
func (s *Service) permitFor(ctx context.Context, authority, node string) error {
	if _, err := s.activeCA(ctx, authority); err != nil {
		return err
	}

	z, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) (*freeze.Freeze, error) {
		return freeze.Lookup(ctx, q, node, s.Clock.Now().UnixMilli())
	})
	if err != nil {
		return fmt.Errorf("read the freezes of %s: %w", node, err)
	}
	if z != nil {
		return z.Refusal()
	}
	return s.CheckRules(ctx, node)
}

// Review withdraws the orders that must never leave. It also notes why an order to a person is held back, because Dispatch
// never handles those.
func (s *Service) Review(ctx context.Context) error {
	all, err := state.Read(ctx, s.Store, func(ctx context.Context, q state.Querier) ([]Order, error) {
		return selectOrders(ctx, q, `o.state IN ('open', 'pending', 'stopped')`)
	})

	for _, o := range all {
		if failure := s.review(ctx, o); failure != nil {
			err = errors.Join(err, fmt.Errorf("review %s: %w", o.Name, failure))
		}
	}
	return err
}

func (s *Service) review(ctx context.Context, o Order) error {
	settings, err := s.Settings(ctx, o.Authority)
	if err != nil {
		return err
	}
	if settings.Signer != signer.Person || o.State != Open {
		_, err := s.withdrawIfVoid(ctx, o, actor)
		return err
	}

	refusal := s.Permit(ctx, o)
	if heldBack(refusal).Problem != o.Problem {
		return s.holdBack(ctx, o, refusal)
	}
	return nil
}

// withdrawIfVoid returns why it has withdrawn the order, or "".
func (s *Service) withdrawIfVoid(ctx context.Context, o Order, actor string) (why string, _ error) {
	refusal := s.checkEntitled(ctx, o)
	if fault.HasReason(refusal, reasonVoid) {
		return fault.From(refusal).Message, s.withdraw(ctx, o, refusal, actor)
	}
	return "", refusal
}

func (s *Service) withdraw(ctx context.Context, o Order, refusal error, actor string) error {
	return ignoreTried(s.Propose(ctx, o.Name, actor, "", &clusterv1.AdvanceSignerOrder{Name: o.Name, Revision: o.Revision,
		State: string(Replaced), Problem: fault.From(refusal).Message}))
}

// holdBack records the result of Permit for an order that does not leave now.
func (s *Service) holdBack(ctx context.Context, o Order, refusal error) error {
	if fault.HasReason(refusal, reasonVoid) {
		return s.withdraw(ctx, o, refusal, actor)
	}
	return s.advance(ctx, o, heldBack(refusal))
}

// heldBack returns the answer that leaves an order unanswered. It has no problem if refusal is nil.
func heldBack(refusal error) signer.Answer {
	a := signer.Answer{Outcome: signer.Unreachable}
	if f := fault.From(refusal); f != nil {
		a.Problem, a.Remedy = clip.Ellipsis("CSM holds the request back: "+f.Message, maxText), f.Remedy
	}
	return a
}

// ForExport returns the order without its request, and with the reason, unless Permit lets the request leave.
func (s *Service) ForExport(ctx context.Context, o Order) Order {
	if !o.State.IsUnanswered() {
		return o
	}

	if refusal := s.Permit(ctx, o); refusal != nil {
		a := heldBack(refusal)
		o.CSR, o.Problem, o.Remedy = nil, a.Problem, a.Remedy
	}
	return o
}
