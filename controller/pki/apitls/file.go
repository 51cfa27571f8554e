package apitls

import (
	"bytes"
	"context"
	"crypto/tls"
	"io"
	"os"
	"strings"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// maxFile limits a certificate file, in bytes.
const maxFile = 1 << 20

// File is the Source for Config.Certificate. It compares contents, so it also notices a replaced symbolic link.
type File struct {
	Config Config
	Clock  clockwork.Clock

	loaded []byte
}

// Refresh loads the file if it has changed. A half-written file, or a certificate whose new key is not there yet, is an
// error that leaves the current certificate in place.
func (f *File) Refresh(context.Context) (*tls.Certificate, error) {
	cert, err := f.load()
	if err != nil {
		cause := fault.From(err)
		return nil, fault.New(fault.Invalid, "bad-api-certificate",
			"cannot use %s: %s", f.Config.Certificate, cause.Message).
			Do("%s", cause.Remedy)
	}
	return cert, nil
}

// CheckFile tries to load the configured file. It skips one whose key is in Vault or in a systemd credential, which only
// the running controller can read.
func (c Config) CheckFile() error {
	if c.Certificate == "" || c.Key != "" && !strings.HasPrefix(string(c.Key), "file:") {
		return nil
	}
	_, err := (&File{Config: c, Clock: clockwork.NewRealClock()}).Refresh(context.Background())
	return err
}

func (f *File) load() (*tls.Certificate, error) {
	data, err := readFile(f.Config.Certificate)
	if err != nil || f.loaded != nil && bytes.Equal(data, f.loaded) {
		return nil, err
	}
	key := data
	if f.Config.Key != "" {
		if key, err = f.Config.Key.Bytes(); err != nil {
			return nil, err
		}
		defer clear(key)
	}
	cert, err := parsePair(data, key)
	if err != nil {
		return nil, err
	}
	if now := f.Clock.Now(); now.Before(cert.Leaf.NotBefore) || now.After(cert.Leaf.NotAfter) {
		return nil, fault.New(fault.Invalid, "bad-api-certificate", "the certificate is valid only from %s to %s",
			cert.Leaf.NotBefore.UTC().Format(time.RFC3339), cert.Leaf.NotAfter.UTC().Format(time.RFC3339)).
			Do("replace it, or check this host's clock")
	}
	f.loaded = data
	return cert, nil
}

func readFile(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, unreadable(err)
	}
	defer file.Close()
	data, err := io.ReadAll(io.LimitReader(file, maxFile+1))
	if err != nil {
		return nil, unreadable(err)
	}
	if len(data) > maxFile {
		return nil, fault.New(fault.Invalid, "bad-api-certificate", "the file is larger than 1 MiB").
			Do("keep only the certificate, its intermediate CAs and its key in it")
	}
	return data, nil
}

func unreadable(err error) error {
	return fault.Wrap(err, fault.Invalid, "bad-api-certificate", "the file cannot be read").
		Do("check that it exists and that the controller's user may read it")
}

// parsePair reads a chain in any order, and the key of its leaf.
func parsePair(chainFile, keyFile []byte) (*tls.Certificate, error) {
	chain, err := certificate.ReadCertificates(chainFile)
	if err != nil {
		return nil, err
	}
	if chain, err = certificate.Order(chain); err != nil {
		return nil, err
	}
	keys, err := certificate.ReadKeys(keyFile, func([]byte) ([]byte, error) {
		return nil, fault.New(fault.Invalid, "bad-api-certificate", "the private key is encrypted").
			Do("decrypt it with `openssl pkey`; to protect it, let api_tls.key name a systemd credential or Vault")
	})
	if fault.HasReason(err, "no-key") {
		return nil, fault.New(fault.Invalid, "bad-api-certificate", "no private key was found").
			Do("set api_tls.key to file:/path/of/the/key, or append the key to the certificate's file")
	}
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		if certificate.SameKey(key.Public(), chain[0].PublicKey) {
			return &tls.Certificate{Certificate: certificate.Raw(chain), PrivateKey: key, Leaf: chain[0]}, nil
		}
	}
	return nil, fault.New(fault.Invalid, "bad-api-certificate", "the private key does not belong to the certificate").
		Do("replace the certificate and its key together")
}
