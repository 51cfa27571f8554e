package fileset

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// CheckNewKey returns why the files must keep their key.
func (s *Set) CheckNewKey() error {
	for _, f := range s.stores {
		if f.encrypted {
			return fmt.Errorf("%s is an encrypted PEM key, which csm cannot write", f.path)
		}
		if f.key == nil || len(f.certs) > 0 {
			continue
		}

		// A separate key may be on a read-only mount, or belong to another user.
		if err := checkReplaceable(f.path); err != nil {
			return notWritten(f.path, err)
		}
	}
	return nil
}

// checkReplaceable replaces a second name of the file, so the file itself never changes. The link fails for a file that is
// immutable or mounted by itself, and the update fails if the owner or ACL cannot be kept.
func checkReplaceable(path string) error {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}

	probe := notePath(target, probeSuffix)
	if err := os.Remove(probe); err != nil && !errors.Is(err, fs.ErrNotExist) { // left by a crash
		return err
	}
	if err := os.Link(target, probe); err != nil {
		return err
	}

	err = update(probe, nil)
	return errors.Join(err, os.Remove(probe))
}

func isKeyBlock(b *pem.Block) bool { return strings.HasSuffix(b.Type, "PRIVATE KEY") }

// encodeKeyLike keeps the form of the previous key, because some programs read only one.
func encodeKeyLike(previous *pem.Block, key crypto.Signer) ([]byte, error) {
	if k, ok := key.(*ecdsa.PrivateKey); ok && previous.Type == "EC PRIVATE KEY" {
		der, err := x509.MarshalECPrivateKey(k)
		return pem.EncodeToMemory(&pem.Block{Type: previous.Type, Bytes: der}), err
	}
	if k, ok := key.(*rsa.PrivateKey); ok && previous.Type == "RSA PRIVATE KEY" {
		return pem.EncodeToMemory(&pem.Block{Type: previous.Type, Bytes: x509.MarshalPKCS1PrivateKey(k)}), nil
	}
	return certificate.EncodeKeyPEM(key)
}
