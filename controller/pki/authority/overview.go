package authority

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

func (s *Authorities) all(ctx context.Context) ([]Authority, error) {
	return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) ([]Authority, error) {
		return read(ctx, q, `1 = 1`)
	})
}

// SigningIssuers returns the issuers of all authorities that sign new certificates: the newest active one of each region.
func (s *Authorities) SigningIssuers(ctx context.Context) (out []Issuer, err error) {
	all, err := s.all(ctx)
	for _, a := range all {
		for k := range a.Issuers {
			if i := &a.Issuers[k]; i.Kind == Issuing && i.State == Active && !i.Shredded() && a.signs(i) {
				out = append(out, *i)
			}
		}
	}
	return out, err
}

// Requiring returns the names of the authorities whose keys must have this protection, unless they are shredded.
func (s *Authorities) Requiring(ctx context.Context, p keyring.Protection) (names []string, err error) {
	all, err := s.all(ctx)
	for _, a := range all {
		if a.KeyProtection == p && !slices.ContainsFunc(a.Issuers, func(i Issuer) bool { return i.Shredded() }) {
			names = append(names, a.Name)
		}
	}
	return names, err
}
