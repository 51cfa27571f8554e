package hsmapi

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func (d Deps) diagnose(ctx context.Context) ([]health.Condition, error) {
	tokens, err := d.Peers.Tokens(ctx, d.Tokens)
	if err != nil {
		return nil, err
	}
	authorities, err := d.Requiring(ctx, keyring.HSM)
	return tokenConditions(tokens, authorities, d.Env.Clock.Now()), err
}

var (
	tokenOut = health.Define(health.Kind{Type: "token-out", Scope: health.Controller, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckControllers, Runbook: "hsm-token-lost",
		Doc: "An HSM token is locked or fails. It is an error if no token works."})
	noToken = health.Define(health.Kind{Type: "no-token", Scope: health.Anywhere, Severity: health.Error,
		Check: health.CheckControllers, Runbook: "hsm-token-lost",
		Doc: "The keys of a CA are in HSMs, and no controller reports one."})
)

// tokenConditions reports tokens that are out of use. If there is no token at all, it reports the authorities that need
// one. It skips tokens that are still opening, and unreachable controllers, which have their own condition.
func tokenConditions(tokens []Token, authorities []string, now time.Time) (out []health.Condition) {
	usable := slices.ContainsFunc(tokens, func(t Token) bool { return t.State == "ready" || t.State == "opening" })
	for _, t := range tokens {
		c := tokenOut.On(t.Name, "the HSM token is out of use, %s since %s: %s", t.State, term.Ago(now, t.StateTime), t.Problem).
			WorstIf(!usable).From(t.StateTime).Run("csm key hsm list")
		if t.State == "locked" {
			c = c.Run("csm key hsm activate " + resource.Last(t.Name) + "   # after you corrected the PIN")
		}
		if t.State == "locked" || t.State == "failing" {
			out = append(out, c)
		}
	}
	if slices.ContainsFunc(tokens, func(t Token) bool { return t.State != "unreachable" }) {
		return out
	}
	for _, name := range authorities {
		out = append(out, noToken.On(name, "the keys of this authority are in HSMs, and no controller reports one: it signs nothing").
			Run("csm key hsm list"))
	}
	return out
}
