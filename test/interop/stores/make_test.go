//go:build linux && components

package stores_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/interop/stores"
)

const password = "changeit"

// maker makes stores with the tools that people use.
type maker struct {
	t   *testing.T
	jvm *stores.JVM
	dir string
	n   int64

	root, issuer, other          *x509.Certificate
	rootKey, issuerKey, otherKey crypto.Signer
	key, rsaKey                  crypto.Signer
	leaf, rsaLeaf                *x509.Certificate
}

func newMaker(t *testing.T, j *stores.JVM) *maker {
	t.Helper()
	m := &maker{t: t, jvm: j, dir: t.TempDir()}
	ec := func() crypto.Signer {
		k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		m.must(err)
		return k
	}
	m.rootKey, m.issuerKey, m.otherKey, m.key = ec(), ec(), ec(), ec()
	k, err := rsa.GenerateKey(rand.Reader, 2048)
	m.must(err)
	m.rsaKey = k
	m.root = m.sign(pkix.Name{CommonName: "root"}, true, nil, m.rootKey.Public(), m.rootKey)
	m.other = m.sign(pkix.Name{CommonName: "other root"}, true, nil, m.otherKey.Public(), m.otherKey)
	m.issuer = m.sign(pkix.Name{CommonName: "issuer"}, true, m.root, m.issuerKey.Public(), m.rootKey)
	m.leaf = m.sign(pkix.Name{CommonName: "n1"}, false, m.issuer, m.key.Public(), m.issuerKey)
	m.rsaLeaf = m.sign(pkix.Name{CommonName: "n1 RSA"}, false, m.issuer, m.rsaKey.Public(), m.issuerKey)
	return m
}

func (m *maker) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// sign makes a certificate; without a parent it is its own.
func (m *maker) sign(subject pkix.Name, ca bool, parent *x509.Certificate, pub crypto.PublicKey, by crypto.Signer) *x509.Certificate {
	m.t.Helper()
	m.n++
	c := &x509.Certificate{SerialNumber: big.NewInt(m.n), Subject: subject, NotBefore: time.Now().Add(-time.Hour),
		NotAfter: time.Now().AddDate(1, 0, 0), IsCA: ca, BasicConstraintsValid: true}
	if parent == nil {
		parent = c
	}
	der, err := x509.CreateCertificate(rand.Reader, c, parent, pub, by)
	m.must(err)
	out, err := x509.ParseCertificate(der)
	m.must(err)
	return out
}

func (m *maker) pem(cs ...*x509.Certificate) string { return m.file(certificate.EncodePEM(cs...)) }

func (m *maker) keyPEM(k crypto.Signer) string {
	data, err := certificate.EncodeKeyPEM(k)
	m.must(err)
	return m.file(data)
}

func (m *maker) path() string {
	m.n++
	return filepath.Join(m.dir, big.NewInt(m.n).String())
}

func (m *maker) file(data []byte) string {
	p := m.path()
	m.must(os.WriteFile(p, data, 0o600))
	return p
}

func (m *maker) read(path string) []byte {
	m.t.Helper()
	data, err := os.ReadFile(path)
	m.must(err)
	return data
}

func (m *maker) run(name string, args ...string) {
	m.t.Helper()
	c := exec.Command(name, args...)
	c.Env = append(os.Environ(), "LC_ALL=C.UTF-8")
	if out, err := c.CombinedOutput(); err != nil {
		m.t.Fatalf("%s %s: %v\n%s", filepath.Base(name), strings.Join(args, " "), err, out)
	}
}

// openssl makes a PKCS#12 keystore of the node's leaf and chain.
func (m *maker) openssl(secret string, args ...string) []byte {
	m.t.Helper()
	out := m.path()
	m.run("openssl", append([]string{"pkcs12", "-export", "-in", m.pem(m.leaf), "-inkey", m.keyPEM(m.key), "-certfile",
		m.pem(m.issuer), "-out", out, "-passout", "pass:" + secret}, args...)...)
	return m.read(out)
}

// keytool runs commands on one store, one after the other, and returns it.
func (m *maker) keytool(kind, secret string, commands ...[]string) []byte {
	m.t.Helper()
	out := m.path()
	for _, c := range commands {
		m.run(m.jvm.Keytool, slices.Concat([]string{"-J-XX:TieredStopAtLevel=1", "-J-Dfile.encoding=UTF-8"}, c,
			[]string{"-noprompt", "-keystore", out, "-storetype", kind, "-storepass", secret})...)
	}
	return m.read(out)
}

func importing(alias, path string) []string {
	return []string{"-importcert", "-alias", alias, "-file", path}
}

func generating(alias, kind string) []string {
	return []string{"-genkeypair", "-alias", alias, "-keyalg", kind, "-dname", "CN=" + alias}
}

// selfSigned makes a certificate with options that crypto/x509 does not offer, and returns its file.
func (m *maker) selfSigned(args ...string) string {
	m.t.Helper()
	out := m.path()
	m.run("openssl", append([]string{"req", "-x509", "-nodes", "-keyout", m.path(), "-out", out, "-days", "300", "-subj", "/CN=odd"},
		args...)...)
	return out
}
