//go:build linux

package secrets

import (
	"bytes"
	"context"
	"crypto/x509"
	"database/sql"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/tink-crypto/tink-go/v2/aead"
	"github.com/tink-crypto/tink-go/v2/keyset"
)

// The kinds of Opened.Credentials.
const (
	passwordHash     = "password hash"
	auditKey         = "audit signing key"
	tokenKey         = "key that signs access tokens"
	ticketKey        = "session ticket key"
	databasePassword = "password of the controllers' database role"
)

func unseal(deks map[string]*keyset.Handle, aad string, sealed []byte) ([]byte, error) {
	end := 1 + int(sealed[0])
	a, err := aead.New(deks[string(sealed[1:end])])
	if err != nil {
		return nil, err
	}
	return a.Decrypt(sealed[end:], []byte(aad))
}

// openCredentials decrypts the secrets that no API returns. One that is not sealed is an error.
func openCredentials(ctx context.Context, db *sql.DB, data string, deks map[string]*keyset.Handle) (map[string][][]byte, error) {
	out := map[string][][]byte{}
	add := func(kind, aad string, sealed []byte) error {
		plain, err := unseal(deks, aad, sealed)
		if err == nil {
			plain, err = secretPart(kind, plain)
		}
		out[kind] = append(out[kind], plain)
		return err
	}
	addText := func(kind, aad, text string, encoding *base64.Encoding) error {
		encoded, isSealed := strings.CutPrefix(text, "sealed:")
		sealed, err := encoding.DecodeString(encoded)
		if !isSealed || err != nil {
			return fmt.Errorf("the %s is not sealed", kind)
		}
		return add(kind, aad, sealed)
	}

	var errs []error
	for kind, query := range map[string]string{
		tokenKey:         `SELECT 'system/signingKeys/' || id, sealed_key FROM login_token_keys`,
		ticketKey:        `SELECT 'csm session ticket key v1', sealed FROM ticket_keys`,
		databasePassword: `SELECT cluster || '/database', sealed_password FROM databases`,
	} {
		errs = append(errs, rows(ctx, db, query, func(aad string, sealed []byte) error { return add(kind, aad, sealed) }))
	}
	errs = append(errs, rows(ctx, db, `SELECT uid, password_hashes FROM login_users`, func(uid string, hashes []byte) (err error) {
		for hash := range strings.FieldsSeq(string(hashes)) {
			err = errors.Join(err, addText(passwordHash, "csm password hash v1 "+uid, hash, base64.RawURLEncoding))
		}
		return err
	}))

	file, err := os.ReadFile(filepath.Join(data, "audit", "key"))
	if private, verifier, _ := strings.Cut(strings.TrimSpace(string(file)), "\n"); !errors.Is(err, fs.ErrNotExist) {
		errs = append(errs, err, addText(auditKey, "csm audit key v1 "+verifier, private, base64.StdEncoding))
	}
	return out, errors.Join(errs...)
}

// secretPart leaves out what is public, such as names, parameters and a modulus.
func secretPart(kind string, plain []byte) ([]byte, error) {
	switch kind {
	case passwordHash:
		return base64.RawStdEncoding.DecodeString(string(plain[bytes.LastIndexByte(plain, '$')+1:]))
	case auditKey: // PRIVATE+KEY+name+hash+key
		parts := strings.SplitN(string(plain), "+", 5)
		return base64.StdEncoding.DecodeString(parts[len(parts)-1])
	case tokenKey:
		key, err := x509.ParsePKCS1PrivateKey(plain)
		if err != nil {
			return nil, err
		}
		return key.Primes[0].Bytes(), nil
	}
	return plain, nil
}
