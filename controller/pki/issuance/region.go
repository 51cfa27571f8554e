package issuance

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// regionChanged is the fault reason if an issuer of another region has to sign, so that the rules must run again.
const regionChanged = "region-changed"

// ruleRegion returns the region that templates and policies see, if any of them depends on it. It is the region of the
// issuer that will sign. The region in the request is only a preference, so a caller could evade the rules with one
// that has no issuer.
func (s *Issuance) ruleRegion(ctx context.Context, b *rules.Book, r *Request) (string, error) {
	if !b.ByRegion() {
		return "", nil
	}
	i, err := s.authorities.IssuerFor(ctx, r.Authority, r.Region)
	if err != nil {
		return "", err
	}
	return i.Region, nil
}

// checkRegion refuses an issuer whose region differs from the one that the rules saw.
func (o order) checkRegion(i *authority.Issuer) error {
	if o.ruledIn == "" || o.ruledIn == i.Region {
		return nil
	}
	return fault.New(fault.Unavailable, regionChanged, "the rules decided for region %s, but %s has to sign", o.ruledIn, i.Name).
		Do("try again")
}

// issuesIn reports whether a tenant has an issuing CA in a region.
func (s *Issuance) issuesIn(ctx context.Context, tenant, region string) (bool, error) {
	all, err := s.authorities.List(ctx, tenant)
	return slices.ContainsFunc(all, func(a authority.Authority) bool {
		return slices.ContainsFunc(a.Issuers, func(i authority.Issuer) bool { return i.Region == region })
	}), err
}
