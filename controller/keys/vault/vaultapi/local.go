package vaultapi

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha512"
	"log/slog"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Local holds this controller's Vault client and the keys that depend on it.
type Local struct {
	Controller string
	// Client is nil if the controller has no Vault.
	Client *vault.Client
	// SealKey is the name of the transit key that seals KEK. It is empty if Vault is not one of the seals.
	SealKey     string
	KEK         *keyring.KEK
	Keyring     *keyring.Keyring
	Authorities Authorities
	Uses        *hsmlog.Recorder
	Logger      *slog.Logger
}

// Authorities reports which keys the CAs need. *authority.Authorities implements it.
type Authorities interface {
	// Requiring returns the names of the authorities whose keys have that protection.
	Requiring(ctx context.Context, p keyring.Protection) ([]string, error)
	// IsActiveKey reports whether a key signs for an active issuer.
	IsActiveKey(ctx context.Context, key string) (bool, error)
}

func errNoVault(controller string) error {
	return fault.New(fault.NotFound, "no-vault", "the controller %s has no Vault", controller).
		Do("set vault.address in its controller.yaml")
}

// problemAndRemedy returns an error's message and remedy, truncated to fit the protocol. Both are empty if err is nil.
func problemAndRemedy(err error) (problem, remedy string) {
	f := fault.From(err)
	if f == nil {
		return "", ""
	}
	return clip.Bytes(f.Error(), 2048), clip.Bytes(f.Remedy, 2048)
}

func (l *Local) status() *clusterv1.VaultStatusResponse {
	if l.Client == nil {
		return &clusterv1.VaultStatusResponse{}
	}
	s := l.Client.Status()
	out := &clusterv1.VaultStatusResponse{Address: s.Address, LoginMethod: s.LoginMethod, State: string(s.State),
		Since: timestamppb.New(s.Since)}
	if s.Problem != nil {
		out.Problem, out.Remedy = problemAndRemedy(s.Problem)
	}
	if !s.TokenExpires.IsZero() {
		out.TokenExpires = timestamppb.New(s.TokenExpires)
	}
	return out
}

// runChecks tests what the controller needs now and after a restart: its login, its seal, and the keys of the active issuers.
func (l *Local) runChecks(ctx context.Context, r *clusterv1.VaultTestRequest) (*clusterv1.VaultTestResponse, error) {
	if l.Client == nil {
		return nil, errNoVault(l.Controller)
	}
	out := &clusterv1.VaultTestResponse{}
	report := func(check, subject string, err error) {
		problem, remedy := problemAndRemedy(err)
		out.Checks = append(out.Checks, &clusterv1.VaultCheck{Check: check, Subject: subject, Problem: problem, Remedy: remedy})
	}
	err := l.Client.Test(ctx, r.GetRetryLogin())
	if report("login", l.Client.Status().LoginMethod, err); err != nil {
		return out, nil
	}
	if sealed, aad := l.KEK.SealedCopy(string(keyring.Vault)); l.SealKey != "" && sealed != nil {
		sealer := l.Client.Sealer(l.SealKey)
		record := l.Uses.StartVault()
		_, err := sealer.Rewrap(sealed, aad) // tests both decrypt and encrypt; the result is discarded
		record(transitUse("test", r.GetActor(), kekName(l.Controller), nil), err)
		report("seal", sealer.Path(), err)
	}
	keys, err := l.Keyring.VaultKeys(ctx)
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		issuer, _, _ := strings.Cut(key.Name, "/keys/")
		active, err := l.Authorities.IsActiveKey(ctx, key.Name)
		switch {
		case err != nil:
			return nil, err
		case !active:
		case len(key.Ciphertext) == 0:
			report("sign", issuer, l.testSignature(ctx, key.Name, r.GetActor()))
		default:
			record := l.Uses.StartVault()
			plain, err := l.Client.KeySealer().Open(key.Ciphertext, key.SPKI)
			plain.Zero()
			record(transitUse("test", r.GetActor(), key.Name, key.SPKI), err)
			report("decrypt", issuer, err)
		}
	}
	return out, nil
}

// transitUse describes the decryption or re-encryption of a key.
func transitUse(operation, actor, key string, spki []byte) hsmlog.VaultUse {
	return hsmlog.VaultUse{Operation: operation, Mechanism: hsmlog.Transit, Purpose: keyring.Purpose{Actor: actor, Key: key}, SPKI: spki}
}

// kekName returns the resource name of a controller's key-encryption key.
func kekName(controller string) string { return "system/keks/" + controller }

// testSignature signs a fixed text that is not a certificate. The key's holder verifies the signature.
func (l *Local) testSignature(ctx context.Context, key, actor string) error {
	signer, err := l.Keyring.Signer(ctx, key)
	if err != nil {
		return err
	}
	signer = keyring.SignerFor(signer, keyring.Purpose{Actor: actor, Object: keyring.TestText})
	digest := sha512.Sum384([]byte("csm vault test"))
	_, err = keyring.WithoutWaiting(ctx, signer).Sign(nil, digest[:], crypto.SHA384)
	return err
}

// resealKEK encrypts the key-encryption key with the newest version of its transit key.
func (l *Local) resealKEK(r *clusterv1.VaultResealRequest) (*clusterv1.VaultResealResponse, error) {
	if l.SealKey == "" {
		return &clusterv1.VaultResealResponse{}, nil
	}
	version := func() uint32 {
		sealed, _ := l.KEK.SealedCopy(string(keyring.Vault))
		return uint32(vault.KeyVersion(sealed))
	}
	out := &clusterv1.VaultResealResponse{Key: l.Client.Sealer(l.SealKey).Path(), PreviousVersion: version()}
	if !r.GetDryRun() {
		record := l.Uses.StartVault()
		err := l.KEK.Rewrap()
		if record(transitUse("rewrap", r.GetActor(), kekName(l.Controller), nil), err); err != nil {
			return nil, err
		}
		l.Logger.Info("rewrapped the key-encryption key", "key", out.Key, "version", version(), "actor", r.GetActor())
	}
	out.Version = version()
	return out, nil
}

// rewrapKeys encrypts the post-quantum keys in the state with the newest version of their transit key.
func (l *Local) rewrapKeys(ctx context.Context, tenant, actor, reason string, dryRun bool) ([]Rewrapped, error) {
	keys, err := l.Keyring.VaultKeys(ctx)
	if err != nil {
		return nil, err
	}
	var out []Rewrapped
	for _, key := range keys {
		if len(key.Ciphertext) == 0 || tenant != "" && resource.Segment(key.Name, "tenants") != tenant {
			continue
		}
		if l.Client == nil {
			return nil, errNoVault(l.Controller)
		}
		version := vault.KeyVersion(key.Ciphertext)
		item := Rewrapped{Name: key.Name, TransitKey: l.Client.KeySealer().Path(), PreviousVersion: version, Version: version}
		if !dryRun {
			item.Version, err = l.rewrapKey(ctx, key, actor, reason)
			item.Problem, item.Remedy = problemAndRemedy(err)
		}
		out = append(out, item)
	}
	return out, nil
}

// rewrapKey re-encrypts one key and returns the version of the transit key that now encrypts it.
func (l *Local) rewrapKey(ctx context.Context, key keyring.VaultKey, actor, reason string) (int, error) {
	previous := vault.KeyVersion(key.Ciphertext)
	record := l.Uses.StartVault()
	ciphertext, err := l.Client.KeySealer().Rewrap(key.Ciphertext, key.SPKI)
	record(transitUse("rewrap", actor, key.Name, key.SPKI), err)
	if err != nil || vault.KeyVersion(ciphertext) == previous {
		return previous, err
	}
	if err := l.Keyring.ReplaceCiphertext(ctx, key.Name, ciphertext, actor, reason); err != nil {
		return previous, err
	}
	return vault.KeyVersion(ciphertext), nil
}

// RewrapKeys is the part of `csm key rotate` for the signing keys that Vault encrypts, of one tenant or of all. It returns how
// many keys moved to a newer version, and the first problem.
func (l *Local) RewrapKeys(ctx context.Context, tenant, actor, reason string) (moved int, problem string) {
	items, err := l.rewrapKeys(ctx, tenant, actor, reason, false)
	problem, _ = problemAndRemedy(err)
	for _, item := range items {
		if item.Version != item.PreviousVersion {
			moved++
		}
		problem = cmp.Or(problem, item.Problem)
	}
	return moved, problem
}
