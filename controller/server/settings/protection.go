package settings

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// KeyProtection parses --key-protection, and checks that a command can use that place while no controller runs.
func (c *Config) KeyProtection(flag string) (keyring.Protection, error) {
	p, err := keyring.ParseProtection(flag)
	hasPIN := func(t hsm.TokenConfig) bool { return !t.Custodians }

	switch {
	case p == keyring.HSM && !slices.ContainsFunc(c.HSM.Tokens, hasPIN):
		return "", fault.New(fault.Invalid, "no-token", "--key-protection hsm needs a token with a pin").
			Do("add it to hsm.tokens in controller.yaml; custodians can open a token only for a running controller")
	case p == keyring.Vault && c.Vault.Address == "":
		return "", fault.New(fault.Invalid, "no-vault", "--key-protection vault needs a Vault").
			Do("set vault.address and vault.login in controller.yaml")
	}
	return p, err
}
