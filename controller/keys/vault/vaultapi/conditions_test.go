package vaultapi

import (
	"testing"
	"time"
)

func TestAProblemWithVaultIsAnErrorOnlyIfNoControllerCanUseIt(t *testing.T) {
	for want, vaults := range map[string][]Vault{
		"":                  {{State: "ready"}, {State: "unknown", Problem: "no answer"}},
		"warning vault-out": {{State: "ready"}, {State: "refused", Problem: "expired"}},
		"error vault-out":   {{State: "sealed", Problem: "sealed"}},
		"error no-vault":    nil,
	} {
		got := ""
		for _, c := range vaultConditions(vaults, []string{"tenants/default/authorities/prod"}, time.Time{}) {
			got += c.Severity + " " + c.Type
		}
		if got != want {
			t.Errorf("%v: %q, want %q", vaults, got, want)
		}
	}
}
