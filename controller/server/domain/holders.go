package domain

import (
	"context"
	"log/slog"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultkeys"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
)

// ConnectHolders connects the keyring to the configured HSMs and Vault, for init and restore. It records their operations.
// The tokens stay open until stop is called.
func (d *Domain) ConnectHolders(ctx context.Context, cfg settings.Config, log *slog.Logger) (stop func(), _ error) {
	uses := hsmlog.NewRecorder(cfg.Name, d.Log, clockwork.NewRealClock())
	d.Keyring.SetUseLog(uses)

	client, err := settings.UseVault(cfg, log) // first, because a PIN may be in Vault
	if err != nil {
		return nil, err
	}
	if client != nil {
		d.Keyring.Use(keyring.Vault, uses.VaultKeys(vaultkeys.New(client, d.Keyring)))
	}
	if len(cfg.HSM.Tokens) == 0 {
		return func() {}, nil
	}

	tokens, err := hsm.New(cfg.HSM, log)
	if err != nil {
		return nil, err
	}
	tokens.Observe(uses.Note)
	d.Keyring.Use(keyring.HSM, tokens)

	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = tokens.Run(ctx) // returns nil when ctx ends
	}()
	return func() { cancel(); <-done }, nil
}
