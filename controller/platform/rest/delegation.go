package rest

import (
	"context"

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
