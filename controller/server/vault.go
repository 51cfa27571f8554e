package server

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/controller/keys/vault/vaultapi"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// useVault makes the client of a configuration that names a Vault, and lets references to it be read; nil without one.
func useVault(cfg Config, log *slog.Logger) (*vault.Client, error) {
	if cfg.Vault.Address == "" {
		return nil, nil
	}
	c, err := vault.New(cfg.Vault, clockwork.NewRealClock(), log)
	if err != nil {
		return nil, err
	}
	if cfg.DataDir != "" {
		c.RecordRefusalsIn(dataDir(cfg.DataDir).path("vault-refused"))
	}
	config.ReadVault(func(reference string) ([]byte, error) {
		secret, err := c.Read(context.Background(), reference) // the client bounds its time
		return secret.Reveal(), err
	})
	return c, nil
}

// vaultKeys are signing keys in the transit engine, for the keyring. The engine knows no post-quantum keys: it encrypts
// them, and this process signs.
type vaultKeys struct {
	client *vault.Client
	ring   *keyring.Keyring
	mu     sync.Mutex
	failed time.Time
	// opened are the keys that the engine decrypted, by their SubjectPublicKeyInfo.
	opened map[string]crypto.Signer
}

var _ keyring.Holder = (*vaultKeys)(nil)

func newVaultKeys(c *vault.Client, ring *keyring.Keyring) *vaultKeys {
	return &vaultKeys{client: c, ring: ring, opened: map[string]crypto.Signer{}}
}

func (v *vaultKeys) Generate(ctx context.Context, _ string, k algorithm.Key, _ []byte, label string) (crypto.PublicKey, []byte, error) {
	if k.PostQuantum() {
		return v.seal(ctx, k)
	}
	made, err := v.client.CreateKey(ctx, strings.TrimPrefix(label, "csm "), k)
	return made.Public, nil, err
}

func (v *vaultKeys) seal(ctx context.Context, k algorithm.Key) (crypto.PublicKey, []byte, error) {
	key, err := algorithm.Generate(k, rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	spki, err := certificate.EncodePublicKey(key.Public())
	if err != nil {
		return nil, nil, err
	}
	der, err := certificate.EncodeKey(key)
	if err != nil {
		return nil, nil, err
	}
	plain := keyring.NewSecret(der)
	defer plain.Zero()
	s, err := v.client.MakeKeySealer(ctx)
	if err != nil {
		return nil, nil, err
	}
	sealed, err := s.Seal(plain, spki)
	return key.Public(), sealed, err
}

// open gives a key that the engine encrypted, and keeps it.
func (v *vaultKeys) open(ctx context.Context, spki, sealed []byte) (crypto.Signer, error) {
	v.mu.Lock()
	known := v.opened[string(spki)]
	v.mu.Unlock()
	if known != nil {
		return known, nil
	}
	stored, err := v.ring.VaultKeys(ctx)
	if err != nil {
		return nil, err
	}
	for _, key := range stored { // the caller's ciphertext may be from before a rewrap
		if bytes.Equal(key.SPKI, spki) && vault.KeyVersion(key.Ciphertext) > vault.KeyVersion(sealed) {
			sealed = key.Ciphertext
		}
	}
	plain, err := v.client.KeySealer().Open(sealed, spki)
	if err != nil {
		return nil, err
	}
	defer plain.Zero()
	key, err := certificate.ParseKey(plain.Reveal())
	if err != nil {
		return nil, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.opened[string(spki)] = key
	return key, nil
}

func (v *vaultKeys) Sign(ctx context.Context, public crypto.PublicKey, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	spki, err := certificate.EncodePublicKey(public)
	if err != nil {
		return nil, err
	}
	sig, err := v.sign(ctx, spki, reference, digest, opts)
	if err == nil && !algorithm.Verify(public, digest, sig, opts) {
		err = fault.New(fault.Unavailable, "wrong-signature", "Vault gave a wrong signature")
	}
	if err != nil {
		v.mu.Lock()
		v.failed = time.Now()
		v.mu.Unlock()
	}
	return sig, err
}

func (v *vaultKeys) sign(ctx context.Context, spki, reference, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	if _, sealed := keyring.SplitReference(reference); len(sealed) > 0 {
		key, err := v.open(ctx, spki, sealed)
		if err != nil {
			return nil, err
		}
		return key.Sign(rand.Reader, digest, opts)
	}
	return v.client.Sign(ctx, sha256.Sum256(spki), digest, opts)
}

// SignNow is Sign: the client tries again within its time limit, and fails at once while Vault is known to be down.
func (v *vaultKeys) SignNow(ctx context.Context, public crypto.PublicKey, reference, digest []byte,
	opts crypto.SignerOpts) ([]byte, error) {
	return v.Sign(ctx, public, reference, digest, opts)
}

func (v *vaultKeys) Reached(crypto.PublicKey) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return time.Since(v.failed) > 2*time.Second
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

// localVault is this controller's use of Vault, for administrators.
func (s *Server) localVault(kek *keyring.KEK) *vaultapi.Local {
	l := &vaultapi.Local{Controller: s.in.Name, Client: s.vault, KEK: kek, Keyring: s.dom.keyring, Authorities: s.dom.authorities,
		Uses: s.uses, Logger: s.log}
	for _, seal := range s.cfg.Seal.all() {
		if seal.Type == "vault" {
			l.SealKey = seal.Name
		}
	}
	return l
}
