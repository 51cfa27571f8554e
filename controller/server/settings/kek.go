package settings

import (
	"context"
	"log/slog"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// CreateKEK creates the key-encryption key in d, under the configured seals.
func CreateKEK(d datadir.Dir, cfg Config) (*keyring.KEK, error) {
	if err := cfg.checkNewKeyFile(); err != nil {
		return nil, err
	}
	v, err := UseVault(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	s, err := cfg.sealers(v, nil)
	if err != nil {
		return nil, err
	}
	return keyring.CreateKEK(d.Path("kek"), s[0], s[1:]...)
}

// LoadKEK opens the key for a short-lived command, with custodians' shares if any are given. A running controller
// already has a Vault client and uses awaitKEK.
func LoadKEK(d datadir.Dir, cfg Config, shares ...string) (*keyring.KEK, error) {
	kek, err := ReadKEK(d, cfg)
	if err != nil {
		return nil, err
	}
	if len(shares) > 0 {
		return kek, kek.OpenByShares(shares)
	}
	return kek, kek.Open()
}

// ReadKEK reads the key without unsealing it. Its public half is still available.
func ReadKEK(d datadir.Dir, cfg Config) (*keyring.KEK, error) {
	v, err := UseVault(cfg, slog.New(slog.DiscardHandler))
	if err != nil {
		return nil, err
	}
	return cfg.readKEK(d, v, nil)
}

func (c *Config) readKEK(d datadir.Dir, v *vault.Client, log *slog.Logger) (*keyring.KEK, error) {
	s, err := c.sealers(v, log)
	if err != nil {
		return nil, err
	}
	return keyring.ReadKEK(d.Path("kek"), s[0], s[1:]...)
}

// sealWait is how long a start waits for an unreachable seal before the controller runs sealed.
const sealWait = 30 * time.Second

// AwaitKEK opens the key. It waits for a Vault, HSM or KMS that is down, because the controllers may start first.
// After sealWait it returns the key sealed, so that the controller votes; the keeper retries. A key that has custodians
// is returned sealed at once: they can only reach a running controller.
func AwaitKEK(ctx context.Context, d datadir.Dir, cfg Config, v *vault.Client, log *slog.Logger) (*keyring.KEK, error) {
	kek, err := cfg.readKEK(d, v, log)
	if err != nil {
		return nil, err
	}
	for began := time.Now(); ; {
		err := kek.Open()
		if err == nil {
			return kek, nil
		}
		if c, ok := kek.Custodians(); ok {
			if fault.HasReason(err, "reseal") { // the keeper retries the reseal
				err = kek.OpenBy(cfg.Seal.kinds()...)
			}
			if err != nil {
				log.Warn("this controller starts sealed and waits for its custodians", "need", c.Need, "of", c.Of, "set",
					c.Set[:8], "error", err)
			}
			return kek, nil
		}
		if len(cfg.Seal.Outside()) == 0 || !fault.Is(err, fault.Unavailable) {
			return nil, err
		}
		if time.Since(began) >= sealWait && !fault.HasReason(err, "reseal") { // a new seal must work before the old one is removed
			log.Warn("this controller starts sealed: it votes, and signs nothing until its seal is reachable", "error", err)
			return kek, nil
		}
		log.Warn("waiting for what opens the key-encryption key", "error", err)
		select {
		case <-time.After(2 * time.Second):
		case <-ctx.Done():
			return nil, err
		}
	}
}
