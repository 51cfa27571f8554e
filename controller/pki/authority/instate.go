package authority

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// InState reads an authority inside an open transaction, for handlers in Apply.
func InState(ctx context.Context, q state.Querier, name string) (*Authority, error) {
	list, err := readAuthorities(ctx, q, `name = ?`, name)
	if err != nil {
		return nil, err
	}
	if len(list) == 0 {
		return nil, errNoAuthority(name)
	}
	return &list[0], nil
}

// Roots returns the authority's unexpired roots in DER, sorted by name.
func (a *Authority) Roots(now time.Time) (out [][]byte) {
	for _, i := range a.Issuers {
		if i.Kind == Root && i.Certificate.NotAfter.After(now) {
			out = append(out, i.Certificate.Raw)
		}
	}
	return out
}

// Signing returns the issuer that would sign for a region at a time, or nil.
func (a *Authority) Signing(region string, now time.Time) *Issuer {
	return chooseIssuer(a, region, now, nil)
}

// ActiveRoot returns the newest active root, even if it has expired, or nil.
func (a *Authority) ActiveRoot() *Issuer { return newestRoot(a) }
