package audit

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Keyring is the part of *keyring.Keyring that seals a witness's key.
type Keyring interface {
	Unsealed() bool
	Seal(ctx context.Context, aad string, plaintext keyring.Secret) ([]byte, error)
	Open(ctx context.Context, aad string, blob []byte) (keyring.Secret, error)
}

// The key's file has two lines: the private key, and its verifier key. sealedPrefix begins a sealed private key.
const (
	keyFile      = "key"
	sealedPrefix = "sealed:"
)

func keyAAD(verifier string) string { return "csm audit key v1 " + verifier }

func (w Witness) readKey() (private, verifier string, err error) {
	saved, err := os.ReadFile(filepath.Join(w.Dir, keyFile))
	private, verifier, _ = strings.Cut(strings.TrimSpace(string(saved)), "\n")
	return private, verifier, err
}

func (w Witness) saveKey(ctx context.Context, private, verifier string) error {
	sealed, err := w.Keyring.Seal(ctx, keyAAD(verifier), keyring.NewSecret([]byte(private)))
	if err != nil {
		return fmt.Errorf("seal the audit signing key: %w", err)
	}
	return w.write(keyFile, sealedPrefix+base64.StdEncoding.EncodeToString(sealed)+"\n"+verifier+"\n")
}

// sealOldKey seals a key that is stored unsealed. The key stays the same, because auditors have saved its public half.
func (w Witness) sealOldKey(ctx context.Context) error {
	private, verifier, err := w.readKey()
	if errors.Is(err, fs.ErrNotExist) || strings.HasPrefix(private, sealedPrefix) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the audit signing key: %w", err)
	}

	return w.saveKey(ctx, private, verifier)
}

// loadKey returns the signing key and its verifier key. It generates them at the first use.
func (w Witness) loadKey(ctx context.Context) (signer note.Signer, verifier string, err error) {
	private, verifier, err := w.readKey()
	isForeign := verifier != "" && !strings.HasPrefix(verifier, w.Controller+"+")
	switch {
	case errors.Is(err, fs.ErrNotExist), isForeign:
		private, verifier, err = w.createKey(ctx)
	case strings.HasPrefix(private, sealedPrefix):
		private, verifier, err = w.openKey(ctx, private, verifier)
	}

	if err == nil {
		signer, err = note.NewSigner(private)
	}
	if err != nil {
		return nil, "", fmt.Errorf("load %s (delete it if it is damaged): %w", filepath.Join(w.Dir, keyFile), err)
	}
	return signer, verifier, nil
}

func (w Witness) createKey(ctx context.Context) (private, verifier string, err error) {
	if private, verifier, err = note.GenerateKey(rand.Reader, w.Controller); err != nil {
		return "", "", err
	}
	return private, verifier, w.saveKey(ctx, private, verifier)
}

// openKey replaces a key that this state cannot open. The folder then outlived a restore, or another system.
func (w Witness) openKey(ctx context.Context, stored, verifier string) (string, string, error) {
	sealed, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(stored, sealedPrefix))
	if err != nil {
		return "", "", err
	}

	private, err := w.Keyring.Open(ctx, keyAAD(verifier), sealed)
	if fault.HasReason(err, "unsealable") {
		return w.createKey(ctx)
	}
	defer private.Zero()
	return string(private.Reveal()), verifier, err
}
