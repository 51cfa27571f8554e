package rest

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// IsProgram reports whether the caller uses an API key or the token of a trust rule.
func (p *Principal) IsProgram() bool { return p.Method == ByAPIKey || p.Method == ByTrustRule }

// RefuseLimited keeps a limited API key from obtaining a credential without limits.
func RefuseLimited(ctx context.Context) error {
	if PrincipalOf(ctx).Limit == nil {
		return nil
	}
	return fault.New(fault.Refused, "not-allowed", "an API key with limits cannot create or reset credentials").
		Do("log in with `csm login`, or use a client certificate")
}

// CapExpiry returns when a credential that the caller creates must expire. The zero time means never. A program gets no
// more than the rest of its own lifetime, and a warning if it wanted more.
func CapExpiry(ctx context.Context, wanted time.Time) time.Time {
	who := PrincipalOf(ctx)
	if !who.IsProgram() || !wanted.IsZero() && !wanted.After(who.Expires) {
		return wanted
	}
	if e, ok := ctx.Value(exchangeKey{}).(*exchange); ok {
		e.AddHeader(plan.WarningHeader, "it expires with your own credential, at "+who.Expires.UTC().Format(time.RFC3339)+
			"; for a longer lifetime, log in as a person")
	}
	return who.Expires
}
