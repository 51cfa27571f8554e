package authority

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// All returns every authority, including the system authority.
func (s *Authorities) All(ctx context.Context) ([]Authority, error) {
	// Revocations are read apart, because each new certificate changes their table.
	stored, err := s.stored.Get(ctx, s.store, s.clock.Now(), func(ctx context.Context) ([]Authority, error) {
		return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) ([]Authority, error) { return readStored(ctx, q, `1 = 1`) })
	})
	if err != nil {
		return nil, err
	}

	all := slices.Clone(stored)
	for i := range all {
		all[i].Issuers = slices.Clone(all[i].Issuers)
	}
	return all, s.store.View(ctx, func(ctx context.Context, q state.Querier) error { return markAllRevoked(ctx, q, all) })
}

// SigningIssuers returns the issuers of all authorities that sign new certificates: the newest active one of each region.
func (s *Authorities) SigningIssuers(ctx context.Context) (out []Issuer, err error) {
	all, err := s.All(ctx)
	for _, a := range all {
		for k := range a.Issuers {
			if i := &a.Issuers[k]; i.Kind == Issuing && i.State == Active && !i.Shredded() && a.Signs(i) {
				out = append(out, *i)
			}
		}
	}
	return out, err
}

// Requiring returns the names of the authorities whose keys must have this protection, unless they are shredded.
func (s *Authorities) Requiring(ctx context.Context, p keyring.Protection) (names []string, err error) {
	all, err := s.All(ctx)
	for _, a := range all {
		isHeld := a.KeyProtection == p || a.Name == SystemName && a.ActiveRoot() != nil && a.ActiveRoot().Holder() == p
		if isHeld && !slices.ContainsFunc(a.Issuers, func(i Issuer) bool { return i.Shredded() }) {
			names = append(names, a.Name)
		}
	}
	return names, err
}

// Active returns the active issuers whose keys CSM holds, including those of the system authority.
func (s *Authorities) Active(ctx context.Context) (out []Issuer, err error) {
	err = s.store.View(ctx, func(ctx context.Context, q state.Querier) error {
		all, err := readAuthorities(ctx, q, `1 = 1`)
		for _, a := range all {
			for _, i := range a.Issuers {
				if i.State == Active && !i.External() && !i.Shredded() {
					out = append(out, i)
				}
			}
		}
		return err
	})
	return out, err
}

// Names returns the full names of all authorities, sorted.
func (s *Authorities) Names(ctx context.Context) ([]string, error) {
	return state.Select(ctx, s.store, state.Text, `SELECT name FROM authorities ORDER BY name`)
}

// Named returns the authorities with these full names, sorted.
func (s *Authorities) Named(ctx context.Context, names []string) ([]Authority, error) {
	list, _ := json.Marshal(names) // strings always encode
	return state.Read(ctx, s.store, func(ctx context.Context, q state.Querier) ([]Authority, error) {
		return readAuthorities(ctx, q, `a.name IN (SELECT value FROM json_each(?))`, string(list))
	})
}
