package datadir

import (
	"crypto"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io/fs"
	"os"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// credentials are the controller's key, chain (leaf first) and the system bundle.
type credentials struct {
	cert   *tls.Certificate
	bundle []*x509.Certificate
	// cross holds the cross-certificates while there are two roots.
	cross []*x509.Certificate
}

// KeyHash returns the SHA-256 of a public key (SPKI). It identifies a controller in the members table.
func KeyHash(pub crypto.PublicKey) ([32]byte, error) {
	spki, err := x509.MarshalPKIXPublicKey(pub)
	if err != nil {
		return [32]byte{}, err
	}
	return sha256.Sum256(spki), nil
}

// WriteChain stores the controller's chain and the system bundle.
func (d Dir) WriteChain(chain, bundle [][]byte) error {
	return errors.Join(
		atomicfile.Replace(d.Path("identity", "bundle.pem"), EncodePEM(bundle), 0o644),
		atomicfile.Replace(d.Path("identity", "chain.pem"), EncodePEM(chain), 0o644))
}

// writeCross stores the cross-certificates of two roots. If ders is empty, it removes the file.
func (d Dir) writeCross(ders [][]byte) error {
	if len(ders) > 0 {
		return atomicfile.Replace(d.Path("identity", "cross.pem"), EncodePEM(ders), 0o644)
	}
	if err := os.Remove(d.Path("identity", "cross.pem")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (d Dir) readCross() ([]*x509.Certificate, error) {
	certs, err := readCertificates(d.Path("identity", "cross.pem"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return certs, err
}

// EncodePEM returns certificates in PEM.
func EncodePEM(ders [][]byte) []byte {
	var out []byte
	for _, der := range ders {
		out = append(out, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return out
}

// ReadChain reads the chain and the bundle from disk.
func (d Dir) ReadChain() (chain, bundle []*x509.Certificate, err error) {
	if chain, err = readCertificates(d.Path("identity", "chain.pem")); err != nil {
		return nil, nil, err
	}
	bundle, err = readCertificates(d.Path("identity", "bundle.pem"))
	return chain, bundle, err
}

func readCertificates(path string) ([]*x509.Certificate, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	var certs []*x509.Certificate
	for {
		var block *pem.Block
		if block, b = pem.Decode(b); block == nil {
			break
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fault.Wrap(err, fault.Internal, "broken-installation", "%s", path)
		}
		certs = append(certs, c)
	}
	if len(certs) == 0 {
		return nil, fault.New(fault.Internal, "broken-installation", "%s holds no certificate", path)
	}
	return certs, nil
}

// RawCertificates returns the DER of certificates.
func RawCertificates(certs []*x509.Certificate) [][]byte {
	var out [][]byte
	for _, c := range certs {
		out = append(out, c.Raw)
	}
	return out
}
