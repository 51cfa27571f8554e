package rotation

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// judgeCross protects the clients that trust only the CA that cross-signed the old root. An emergency does not wait for that CA.
func judgeCross(served []authority.CrossCertificate, before string, w Wanted, now time.Time) (blockers []Reason, notes []string) {
	old, next := authority.CurrentCross(served, before, now), authority.CurrentCross(served, w.Authority, now)
	if old == nil || before == w.Authority {
		return nil, nil
	}

	signer, from, to := certificate.Subject(old.Root()), resource.Last(before), resource.Last(w.Authority)
	notes = []string{fmt.Sprintf("clients that trust %s accept certificates of %s until its cross-certificate ends on %s; "+
		"have it revoked after the retire", signer, from, old.End().UTC().Format(time.DateOnly))}
	if next != nil && certificate.SameKey(old.Root().PublicKey, next.Root().PublicKey) {
		return nil, notes
	}

	loss := fmt.Sprintf("clients that trust only %s would refuse the nodes, because it has cross-signed %s but not %s", signer, from, to)
	if w.Emergency {
		return nil, append(notes, loss)
	}
	why := cause.Cause{Code: cause.NotCrossSigned, Detail: loss, Name: to, Others: from, Except: fmt.Sprintf("%.12s", resource.Last(old.Name))}
	return []Reason{{Code: "not-cross-signed", Cause: why}}, notes
}

// planCross is for plans and proposals. Apply does not use it.
func planCross(ctx context.Context, q state.Querier, w Wanted, now time.Time) (blockers []Reason, notes []string, err error) {
	served, err := authority.ReadServed(ctx, q, "")
	if len(served) == 0 || w.Peers {
		return nil, nil, err
	}
	t, err := trust.TrustOf(ctx, q, w.Cluster)
	if err != nil {
		return nil, nil, err
	}

	blockers, notes = judgeCross(served, t.Authority, w, now)
	return blockers, notes, nil
}

func (r *Rotations) refuseLostCross(ctx context.Context, w Wanted) error {
	return r.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		blockers, _, err := planCross(ctx, q, w, r.clock.Now())
		if len(blockers) == 0 {
			return err
		}
		return fault.New(fault.Refused, "not-cross-signed", "%s", blockers[0].Cause.Message()).Do("%s", blockers[0].Cause.Remedy(w.Cluster))
	})
}
