package externalca

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

var now = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func keyOf(t *testing.T, f File, ticket string) []byte {
	t.Helper()
	key, err := f.KeyFor(ticket, algorithm.P384)
	must(t, err)
	return KeySum(key.Public())
}

func issue(t *testing.T, ca *signertest.CA, usage x509.ExtKeyUsage) (crypto.Signer, []*x509.Certificate) {
	key := signertest.NewKey(t)
	leaf := ca.Sign(&x509.CertificateRequest{PublicKey: key.Public(), DNSNames: []string{"n1"}}, now,
		func(c *x509.Certificate) { c.ExtKeyUsage[0] = usage })
	return key, []*x509.Certificate{leaf}
}

func TestATicketKeepsItsKey(t *testing.T) {
	dir := t.TempDir()
	first, second := keyOf(t, In(dir), "first"), keyOf(t, In(dir), "second")

	if bytes.Equal(first, second) {
		t.Error("got one key for two tickets, want two")
	}
	if got := keyOf(t, In(dir), "first"); !bytes.Equal(got, first) {
		t.Errorf("got the key %x, want %x again", got, first)
	}
	if key, err := In(dir).Key(first); key == nil {
		t.Errorf("got no key by its sum: %v", err)
	}
}

func TestAChainUnderAnEarlierRootIsStillRecognised(t *testing.T) {
	f := In(t.TempDir())
	earlier, later, other := signertest.NewRoot(t, "Earlier", now), signertest.NewRoot(t, "Later", now), signertest.NewRoot(t, "Other", now)
	must(t, f.AddRoots([][]byte{earlier.Certificate.Raw}))
	must(t, f.AddRoots([][]byte{later.Certificate.Raw}))

	for ca, want := range map[*signertest.CA]bool{earlier: true, later: true, other: false} {
		if _, chain := issue(t, ca, x509.ExtKeyUsageServerAuth); f.Signed(chain) != want {
			t.Errorf("%s: got %t, want %t", ca.Certificate.Subject, !want, want)
		}
	}
}

func TestThePortsAnchorsChooseTheClientCertificate(t *testing.T) {
	f := In(t.TempDir())
	previous, next := signertest.NewRoot(t, "Previous", now), signertest.NewRoot(t, "Next", now)
	for _, ca := range []*signertest.CA{previous, next} {
		must(t, f.AddClient(issue(t, ca, x509.ExtKeyUsageClientAuth)))
	}

	anchors := []*x509.Certificate{previous.Certificate}
	if got := f.Client(anchors, now); got == nil || got.Leaf.Issuer.CommonName != "Previous" {
		t.Errorf("got %v, want the certificate of the previous CA", got)
	}
	if got := f.Client(anchors, now.AddDate(1, 0, 0)); got != nil {
		t.Error("got an expired certificate, want none")
	}
}

func TestADamagedFileIsReportedAndKept(t *testing.T) {
	const damaged = `{"keys": [{"ticket": "first", "key": "MIG2`
	f := In(t.TempDir())
	must(t, os.WriteFile(string(f), []byte(damaged), 0o600))

	if _, err := f.KeyFor("first", algorithm.P384); !errors.Is(err, ErrDamaged) {
		t.Errorf("a new key: got %v, want %v", err, ErrDamaged)
	}
	if err := f.AddRoots([][]byte{{1}}); !errors.Is(err, ErrDamaged) {
		t.Errorf("new roots: got %v, want %v", err, ErrDamaged)
	}

	must(t, f.SetAside())
	keyOf(t, f, "first")
	if got, err := os.ReadFile(string(f) + ".damaged"); string(got) != damaged {
		t.Errorf("got %q and %v, want the damaged content", got, err)
	}
}
