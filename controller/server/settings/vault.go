package settings

import (
	"context"
	"fmt"
	"log/slog"
	"strings"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// UseVault makes the client of a configuration that names a Vault, and lets references to it be read; nil without one.
func UseVault(cfg Config, log *slog.Logger) (*vault.Client, error) {
	if cfg.Vault.Address == "" {
		return nil, nil
	}
	c, err := vault.New(cfg.Vault, clockwork.NewRealClock(), log)
	if err != nil {
		return nil, err
	}
	if cfg.DataDir != "" {
		c.RecordRefusalsIn(datadir.Dir(cfg.DataDir).Path("vault-refused"))
	}
	config.ReadVault(func(reference string) ([]byte, error) {
		secret, err := c.Read(context.Background(), reference) // the client bounds its time
		return secret.Reveal(), err
	})
	return c, nil
}

// checkVault checks the section and what needs it.
func (c *Config) checkVault(p *config.Problems) {
	c.Vault.Check(p)
	inVault := func(r config.Reference) bool { return strings.HasPrefix(string(r), vault.Scheme) }
	if inVault(c.Vault.Login.Secret) {
		p.Add("vault.login.secret", "is in Vault itself", "write file:/path, env:NAME or credential:NAME")
	} else if inVault(c.Vault.Login.Key) {
		p.Add("vault.login.key", "is in Vault itself", "write file:/path, env:NAME or credential:NAME")
	}
	for i, t := range c.HSM.Tokens {
		if !inVault(t.PIN) {
			continue
		}
		key := fmt.Sprintf("hsm.tokens[%d].pin", i)
		if _, err := vault.ParseReference(string(t.PIN)); err != nil {
			p.Add(key, fault.From(err).Message, fault.From(err).Remedy)
		} else if c.Vault.Address == "" {
			p.Add(key, "is in Vault, but no Vault is configured", "set vault.address and vault.login")
		}
	}
}
