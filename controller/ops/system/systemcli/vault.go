package systemcli

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// vaultState is Vault as one controller sees it.
type vaultState struct {
	Name, State, Problem string
	StateTime            time.Time
}

// vaultsOf lists the controllers that use Vault. It is nil when that is not known: an older controller cannot say.
func vaultsOf(s *cli.Session) ([]vaultState, error) {
	all, _, _, err := cli.List[vaultState](s, "system/vaults", nil, 0)
	switch {
	case fault.Is(err, fault.NotFound):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return append([]vaultState{}, all...), nil
}

// vaultRule names the controllers that cannot use Vault. It leaves a controller that does not answer to other rules.
func vaultRule(f facts, _ limits) (out []finding) {
	severity := critical
	if slices.ContainsFunc(f.vaults, func(v vaultState) bool { return v.State == "ready" || v.State == "connecting" }) {
		severity = warning
	}
	for _, v := range f.vaults {
		if v.Problem == "" || v.State == "unknown" {
			continue
		}
		name := resource.Last(v.Name)
		message := fmt.Sprintf("the controller has a problem with Vault, %s since %s: %s", v.State, ui.Ago(f.now, v.StateTime), v.Problem)
		out = append(out, found(severity, "vault-out", name, "csm vault test "+name, message).book("vault-out"))
	}
	if f.vaults == nil || len(f.vaults) > 0 {
		return out
	}
	for _, a := range f.authorities {
		if a.KeyProtection == "vault" {
			const message = "the keys of this authority are in Vault, and no controller has a Vault: it signs nothing"
			out = append(out, found(critical, "no-vault", cli.Short(a.Name), "csm vault status", message).book("vault-out"))
		}
	}
	return out
}
