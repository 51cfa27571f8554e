package push

import (
	"context"
	"crypto/ed25519"
	"encoding/json"
	"encoding/pem"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Sealer encrypts secrets. *keyring.Keyring implements it.
type Sealer interface {
	SealFor(ctx context.Context, name, aad string, plaintext keyring.Secret) ([]byte, error)
	Open(ctx context.Context, aad string, blob []byte) (keyring.Secret, error)
}

// SecretReader reads secrets by reference. *vault.Client implements it.
type SecretReader interface {
	Read(ctx context.Context, reference string) (keyring.Secret, error)
}

// NewKey returns a private SSH key in OpenSSH's format.
func NewKey() (keyring.Secret, error) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return keyring.Secret{}, err
	}
	block, err := ssh.MarshalPrivateKey(key, "")
	if err != nil {
		return keyring.Secret{}, err
	}
	return keyring.NewSecret(pem.EncodeToMemory(block)), nil
}

// SaveSettings stores new settings, or changed ones from ReadSettings. A non-empty key replaces the sealed one. If the
// settings would have no key, SaveSettings generates one.
func (p *Pusher) SaveSettings(ctx context.Context, actor, cluster string, s Settings, key keyring.Secret) (err error) {
	if err := s.applyDefaults(); err != nil {
		return err
	}
	switch {
	case s.VaultKey != "" && (key.Len() > 0 || s.Certificate != ""):
		return fault.New(fault.Invalid, "two-keys", "a key in Vault excludes another key or certificate").
			Do("store them in the secret, as the fields private_key and certificate")
	case s.VaultKey != "":
		s.sealedKey, s.PublicKey = nil, ""
	case key.Len() == 0 && len(s.sealedKey) == 0:
		if key, err = NewKey(); err != nil {
			return err
		}
		fallthrough
	case key.Len() > 0:
		defer key.Zero()
		signer, err := parseSigner(key, "")
		if err != nil {
			return err
		}
		s.PublicKey = strings.TrimSpace(string(ssh.MarshalAuthorizedKey(signer.PublicKey())))
		if s.sealedKey, err = p.Keyring.SealFor(ctx, cluster, SettingsName(cluster), key); err != nil {
			return err
		}
	}
	if _, err := p.openSigner(ctx, cluster, s); err != nil {
		return err
	}
	s.Certificate = onlyCertificate(s.Certificate)
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return p.Propose(ctx, actor, cluster,
		&clusterv1.SetPushSettings{Cluster: cluster, Settings: text, SealedKey: s.sealedKey, Revision: s.revision})
}

// onlyCertificate returns the line that the parser uses. It skips all others, which may hold the private key.
func onlyCertificate(text string) string {
	for line := range strings.Lines(text) {
		if _, _, _, _, err := ssh.ParseAuthorizedKey([]byte(line)); err == nil {
			return strings.TrimSpace(line)
		}
	}
	return ""
}

// openSigner opens the cluster's SSH key. Each push calls it, so that it uses a key or certificate that was renewed in Vault.
func (p *Pusher) openSigner(ctx context.Context, cluster string, s Settings) (ssh.Signer, error) {
	if s.VaultKey == "" {
		key, err := p.Keyring.Open(ctx, SettingsName(cluster), s.sealedKey)
		if err != nil {
			return nil, err
		}
		defer key.Zero()
		return parseSigner(key, s.Certificate)
	}
	if p.Vault == nil || p.Config.Vault == "" {
		return nil, fault.New(fault.Refused, "no-vault-folder", "no folder in Vault is configured for SSH keys").
			Do("an administrator sets vault.address and push.vault in controller.yaml")
	}
	tenant := resource.Segment(cluster, "tenants")
	key, err := p.Vault.Read(ctx, p.Config.vaultReference(tenant, s.VaultKey, "private_key"))
	if err != nil {
		return nil, err
	}
	defer key.Zero()
	certificate, err := p.Vault.Read(ctx, p.Config.vaultReference(tenant, s.VaultKey, "certificate"))
	if err != nil && !fault.HasReason(err, vault.NotFound) {
		return nil, err
	}
	return parseSigner(key, string(certificate.Reveal()))
}

func parseSigner(key keyring.Secret, certificate string) (ssh.Signer, error) {
	signer, err := ssh.ParsePrivateKey(key.Reveal())
	if err != nil { // the parser's message may quote the input
		return nil, fault.New(fault.Invalid, "bad-ssh-key", "the SSH key is not a private key without a passphrase").
			Do("create one with `ssh-keygen -t ed25519 -N ''`")
	}
	if certificate == "" {
		return signer, nil
	}
	parsed, _, _, _, _ := ssh.ParseAuthorizedKey([]byte(certificate))
	if cert, ok := parsed.(*ssh.Certificate); ok && cert.CertType == ssh.UserCert {
		if certified, err := ssh.NewCertSigner(cert, signer); err == nil {
			return certified, nil
		}
	}
	return nil, fault.New(fault.Invalid, "bad-ssh-certificate", "the certificate is not an SSH user certificate for the key %s",
		ssh.FingerprintSHA256(signer.PublicKey())).Do("have your SSH CA sign that key")
}
