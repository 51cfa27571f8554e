package authority

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// IssuerAt is IssuerFor at a future time. If Upkeep will have replaced the issuer by then, it returns the current issuer
// and the expiry of its successor. It also fails if this controller cannot use the issuer's keys now.
func (s *Authorities) IssuerAt(ctx context.Context, authority, region string, at time.Time) (*Issuer, time.Time, error) {
	a, err := s.getCached(ctx, authority)
	if err != nil {
		return nil, time.Time{}, err
	}
	i, end := s.issuerAt(ctx, a, region, at, func(i *Issuer) bool { return s.keysReachable(ctx, i) })
	if i != nil {
		return i, end, nil
	}
	if i, _ = s.issuerAt(ctx, a, region, at, nil); i != nil {
		return nil, end, fault.New(fault.Unavailable, "signer", "this controller cannot use the key of %s", i.Name).
			Do("`csm doctor` shows which seal, HSM or Vault is unavailable")
	}
	return nil, end, fault.New(fault.Unavailable, "no-issuer", "CA %s has no active issuer that is valid for another day on %s",
		resource.Last(authority), at.UTC().Format(time.DateOnly)).
		Do("create one with `csm ca create-issuer`; if the root expires too, move to another CA with `csm rotation plan`")
}

func (s *Authorities) issuerAt(ctx context.Context, a *Authority, region string, at time.Time, usable func(*Issuer) bool) (
	*Issuer, time.Time) {
	if !s.options.KeepIssuers {
		for _, i := range a.planUpkeep(at).replace {
			root := newestRoot(a)
			if i != chooseIssuer(a, region, s.clock.Now(), usable) || !s.keysReachable(ctx, root) {
				continue
			}
			if end := at.Add(IssuerValidity); end.Before(root.Certificate.NotAfter) {
				return i, end
			}
			return i, root.Certificate.NotAfter
		}
	}
	if i := chooseIssuer(a, region, at, usable); i != nil {
		return i, i.Certificate.NotAfter
	}
	return nil, time.Time{}
}
