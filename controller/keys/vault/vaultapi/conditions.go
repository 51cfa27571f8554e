package vaultapi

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
	vaults, err := askAll(ctx, d, d.statusOf)
	if err != nil {
		return nil, err
	}
	vaults = slices.DeleteFunc(vaults, func(v Vault) bool { return v.State == "" })
	authorities, err := d.Local.Authorities.Requiring(ctx, keyring.Vault)
	return vaultConditions(vaults, authorities, d.Env.Clock.Now()), err
}

var (
	vaultMissing = health.Define(health.Kind{Type: "no-vault", Scope: health.Anywhere, Severity: health.Error,
		Check: health.CheckControllers, Runbook: "vault-out",
		Doc: "The keys of a CA are in Vault, and no controller has a Vault."})
	vaultOut = health.Define(health.Kind{Type: "vault-out", Scope: health.Controller, Severity: health.Warning,
		Worst: health.Error, Check: health.CheckControllers, Runbook: "vault-out",
		Doc: "A controller cannot use Vault. It is an error if none can."})
)

// vaultConditions reports controllers that cannot use Vault. If no controller has a Vault, it reports the authorities
// that need one. It skips unreachable controllers, which have their own condition.
func vaultConditions(vaults []Vault, authorities []string, now time.Time) (out []health.Condition) {
	if len(vaults) == 0 {
		for _, name := range authorities {
			out = append(out, vaultMissing.On(name,
				"the keys of this authority are in Vault, and no controller has a Vault: it signs nothing").
				Run("csm key vault status"))
		}
	}
	usable := slices.ContainsFunc(vaults, func(v Vault) bool { return v.State == "ready" || v.State == "connecting" })
	for _, v := range vaults {
		if v.Problem == "" || v.State == "unknown" {
			continue
		}
		out = append(out, vaultOut.On(v.Name, "the controller has a problem with Vault, %s since %s: %s",
			v.State, term.Ago(now, v.StateTime), v.Problem).
			WorstIf(!usable).From(v.StateTime).Run("csm key vault test "+resource.Last(v.Name)))
	}
	return out
}
