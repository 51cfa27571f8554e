//go:build linux

package secrets

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/x509"
	"database/sql"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/tink-crypto/tink-go/v2/aead/aesgcm"
	"github.com/tink-crypto/tink-go/v2/hybrid"
	"github.com/tink-crypto/tink-go/v2/hybrid/hpke"
	"github.com/tink-crypto/tink-go/v2/insecurecleartextkeyset"
	"github.com/tink-crypto/tink-go/v2/insecuresecretdataaccess"
	"github.com/tink-crypto/tink-go/v2/keyset"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Opened are the keys of a system as one reads them who holds a controller's disk and what seals its key encryption key.
type Opened struct {
	// KEK is the controller's key encryption key.
	KEK []byte
	// DEKs and Keys (of CAs) by name.
	DEKs, Keys map[string][]byte
	// Credentials holds the other sealed secrets by kind.
	Credentials map[string][][]byte
}

// Open reads the data folder of a controller, which may run.
func Open(ctx context.Context, data, controller string, seal keyring.SealConfig) (o Opened, err error) {
	handle, err := openKEK(filepath.Join(data, "kek", "kek.json"), seal)
	if err != nil {
		return o, err
	}
	o = Opened{DEKs: map[string][]byte{}, Keys: map[string][]byte{}}
	if o.KEK, err = rawKey(handle); err != nil {
		return o, err
	}
	generation, err := os.ReadFile(filepath.Join(data, "state", "CURRENT"))
	if err != nil {
		return o, err
	}
	db, err := sql.Open("sqlite", "file:"+filepath.Join(data, "state", string(bytes.TrimSpace(generation)), "state.db")+
		"?_pragma=query_only(1)&_pragma=busy_timeout(5000)")
	if err != nil {
		return o, err
	}
	defer db.Close()
	unwrap, err := hybrid.NewHybridDecrypt(handle)
	if err != nil {
		return o, err
	}
	deks := map[string]*keyset.Handle{}
	err = rows(ctx, db, `SELECT dek, wrapped FROM dek_wraps WHERE recipient = '`+controller+`'`, func(id string, wrapped []byte) error {
		raw, err := unwrap.Decrypt(wrapped, []byte("csm dek v1\x00"+id+"\x00"+controller))
		if err != nil {
			return err
		}
		if deks[id], err = insecurecleartextkeyset.Read(keyset.NewBinaryReader(bytes.NewReader(raw))); err != nil {
			return err
		}
		o.DEKs[id], err = rawKey(deks[id])
		return err
	})
	if err != nil {
		return o, err
	}
	if o.Credentials, err = openCredentials(ctx, db, data, deks); err != nil {
		return o, err
	}
	return o, rows(ctx, db, `SELECT name, sealed FROM keys`, func(name string, sealed []byte) error {
		der, err := unseal(deks, "csm key v1\x00"+name, sealed)
		if err != nil {
			return err
		}
		o.Keys[name], err = scalar(der)
		return err
	})
}

func rows(ctx context.Context, db *sql.DB, query string, each func(name string, blob []byte) error) error {
	rs, err := db.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rs.Close()
	for rs.Next() {
		var name string
		var blob []byte
		if err := errors.Join(rs.Scan(&name, &blob), each(name, blob)); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return rs.Err()
}

func openKEK(path string, seal keyring.SealConfig) (*keyset.Handle, error) {
	s, err := keyring.NewSealer(seal)
	if err != nil {
		return nil, err
	}
	var file struct{ Public, Sealed []byte }
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(b, &file); err != nil {
		return nil, err
	}
	plain, err := s.Open(file.Sealed, file.Public)
	if err != nil {
		return nil, err
	}
	return insecurecleartextkeyset.Read(keyset.NewBinaryReader(bytes.NewReader(plain.Reveal())))
}

// rawKey returns the bytes of the key in a key set of one.
func rawKey(h *keyset.Handle) ([]byte, error) {
	e, err := h.Primary()
	if err != nil {
		return nil, err
	}
	switch k := e.Key().(type) {
	case *hpke.PrivateKey:
		return k.PrivateKeyBytes().Data(insecuresecretdataaccess.Token{}), nil
	case *aesgcm.Key:
		return k.KeyBytes().Data(insecuresecretdataaccess.Token{}), nil
	}
	return nil, fmt.Errorf("a key of kind %T", e.Key())
}

// scalar is the secret number in a PKCS#8 key, or the seed of a post-quantum one: everything else of the key is public, or made of it.
func scalar(der []byte) ([]byte, error) {
	key, err := certificate.ParseKey(der)
	if err != nil {
		return nil, err
	}
	switch k := key.(type) {
	case *ecdsa.PrivateKey:
		return k.Bytes()
	case *algorithm.PrivateKey:
		return k.Seed(), nil
	}
	return nil, fmt.Errorf("a key of kind %T", key)
}

// KeyOfPEM is the scalar of the first private key in a file.
func KeyOfPEM(path string) ([]byte, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return keyOfPEM(b)
}

func keyOfPEM(b []byte) ([]byte, error) {
	for block, rest := pem.Decode(b); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "PRIVATE KEY" {
			return scalar(block.Bytes)
		}
	}
	return nil, errors.New("there is no private key")
}

func pkcs8(key crypto.Signer) ([]byte, error) { return x509.MarshalPKCS8PrivateKey(key) }
