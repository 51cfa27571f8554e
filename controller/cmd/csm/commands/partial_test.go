//go:build components

package commands_test

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// joined writes a new file of several parts and returns its path.
func (u user) joined(parts ...[]byte) string {
	u.t.Helper()
	path := filepath.Join(u.t.TempDir(), "file")
	u.must(os.WriteFile(path, slices.Concat(parts...), 0o600))
	return path
}

// foreignCA makes a root with a padding of some bytes, its key and its revocation list, all as PEM.
func (u user) foreignCA(padding int) (cert, key, crl []byte) {
	u.t.Helper()
	signer, err := algorithm.Generate(algorithm.P384, rand.Reader)
	u.must(err)
	now := u.w.Log.Clock.Now()
	c := &x509.Certificate{Subject: pkix.Name{CommonName: "foreign"}, NotBefore: now.Add(-time.Hour), NotAfter: now.AddDate(10, 0, 0),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		ExtraExtensions: []pkix.Extension{{Id: []int{1, 3, 6, 1, 4, 1, 32473, 1}, Value: make([]byte, padding)}}}
	der, err := x509.CreateCertificate(rand.Reader, c, c, signer.Public(), signer)
	u.must(err)
	c, err = x509.ParseCertificate(der)
	u.must(err)
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: now, NextUpdate: now.Add(time.Hour)}
	der, err = x509.CreateRevocationList(rand.Reader, list, c, signer)
	u.must(err)
	key, err = certificate.EncodeKeyPEM(signer)
	u.must(err)
	return certificate.EncodePEM(c), key, pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der})
}

func TestAnImportThatLeavesOutACertificateExitsWith8(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	small, _, _ := u.foreignCA(1)
	large, _, _ := u.foreignCA(50 << 10)
	r := u.exits(8, u.run("certificate", "import", u.joined(small, large)))
	if !strings.Contains(r.out, "imported 1 ") || !strings.Contains(r.err, "left out") {
		t.Errorf("%+v", r)
	}
}

func TestAnImportThatStopsHalfwayExitsWith8AndCanBeRepeated(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	var certs [][]byte
	for range 6 { // more than one request holds
		c, _, _ := u.foreignCA(40 << 10)
		certs = append(certs, c)
	}
	file := u.joined(certs...)
	u.w.LoseAnswer(3) // the first request is two commands
	if r := u.exits(8, u.run("certificate", "import", file)); !strings.Contains(r.err, "stopped after 4 of 6") {
		t.Errorf("%+v", r)
	}
	if r := u.ok(u.run("certificate", "import", file)); !strings.Contains(r.out, "imported 6 ") {
		t.Errorf("%+v", r)
	}
}

func TestAFileWithSeveralRevocationListsIsRefused(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	cert, key, crl := u.foreignCA(1)
	args := []string{"ca", "import", "ring", "--key-file", u.joined(key), "--chain", u.joined(cert), "--region", "eu", "--crl"}
	if r := u.exits(2, u.run(append(args, u.joined(crl, crl))...)); !strings.Contains(r.err, "several revocation lists") {
		t.Error(r.err)
	}
	u.exits(4, u.run("ca", "get", "ring"))
	u.ok(u.run(append(args, u.joined(crl))...))
}

// cutOff is a controller that is too far behind to sign lists.
type cutOff struct{}

func (cutOff) Removed() error          { return nil }
func (cutOff) StateAge() time.Duration { return 2 * revocation.DefaultMaxStateAge }

func TestCompleteListsArePrintedAfterTheDeltaListsExpired(t *testing.T) {
	t.Parallel()
	var publisher *revocation.Publisher
	u := newUserWith(t, func(_ *rest.Deps, s *server.Services) { publisher = s.Publisher })
	before := u.ok(u.run("ca", "crl", "internal", "--pem")).out
	publisher.JudgeState(cutOff{})
	u.w.Pass(2 * 24 * time.Hour)
	u.exits(5, u.run("ca", "crl", "internal", "--delta"))
	if after := u.ok(u.run("ca", "crl", "internal", "--pem")).out; after != before || !strings.Contains(after, "X509 CRL") {
		t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}
