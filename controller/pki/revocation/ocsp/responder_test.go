package ocsp

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"
	"golang.org/x/crypto/cryptobyte"
	reference "golang.org/x/crypto/ocsp"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// office is a responder for one issuer whose key signs or fails as a test likes.
type office struct {
	*Responder
	clock  *clockwork.FakeClock
	issuer *x509.Certificate
	status Status
	broken error
	asked  int
}

func newOffice(t *testing.T) *office {
	t.Helper()
	o := &office{clock: clockwork.NewFakeClock(), status: Status{Issued: true}}
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"}, NotBefore: o.clock.Now(),
		NotAfter: o.clock.Now().AddDate(0, 1, 0), IsCA: true, BasicConstraintsValid: true}
	der, err := certificate.Create(tmpl, tmpl, key.Public(), certificate.Signing{Key: key})
	if err != nil {
		t.Fatal(err)
	}
	if o.issuer, err = x509.ParseCertificate(der); err != nil {
		t.Fatal(err)
	}
	ca := &CA{Certificate: o.issuer, Key: func(context.Context) (crypto.Signer, error) { o.asked++; return key, o.broken },
		Status: func(context.Context, *big.Int) (Status, error) { return o.status, nil }}
	o.Responder = New(func(context.Context, string) (*CA, error) { return ca, nil }, func() error { return nil }, o.clock, rand.Reader)
	return o
}

func (o *office) ask(t *testing.T, more func(*cryptobyte.Builder)) []byte {
	t.Helper()
	r, err := o.Answer(t.Context(), "", askOf(t, o.issuer, 1, more))
	if err != nil {
		t.Fatal(err)
	}
	return r.DER
}

func TestAFloodForcesNoMoreSignaturesThanTheLimit(t *testing.T) {
	o := newOffice(t)
	nonce := append([]byte{4, 32}, bytes.Repeat([]byte{7}, 32)...)
	with := extension(oidNonce, false, nonce)
	for n := range forcedAtOnce + 5 {
		der := o.ask(t, with)
		if r, err := reference.ParseResponse(der, o.issuer); err != nil || r.Status != reference.Good ||
			bytes.Contains(der, nonce) != (n < forcedAtOnce) {
			t.Fatalf("request %d: %v %v", n, r, err)
		}
	}
	o.status = Status{}
	if der := o.ask(t, with); !bytes.Equal(der, tryLater.der()) {
		t.Errorf("an unknown serial in a flood: %x", der)
	}
	o.clock.Advance(time.Second)
	if r, err := reference.ParseResponse(o.ask(t, with), o.issuer); err != nil || r.Status != reference.Unknown {
		t.Errorf("a second later: %v %v", r, err)
	}
	if o.asked != 1 {
		t.Errorf("the issuer's key signed %d times", o.asked)
	}
}

func TestAnIssuerOutOfReachIsAskedAgainAfterAWhile(t *testing.T) {
	o := newOffice(t)
	o.broken = fault.New(fault.Unavailable, "token", "out of reach")
	none := func(*cryptobyte.Builder) {}
	for range 3 {
		if der := o.ask(t, none); !bytes.Equal(der, tryLater.der()) {
			t.Errorf("without a signer: %x", der)
		}
	}
	if o.asked != 1 {
		t.Errorf("the key was asked %d times at once", o.asked)
	}
	o.broken = nil
	o.clock.Advance(retry)
	first := o.ask(t, none)
	o.broken = fault.New(fault.Unavailable, "token", "out of reach")
	o.clock.Advance(4 * 24 * time.Hour) // a renewal is due, and the signer still serves
	if r, err := reference.ParseResponse(o.ask(t, none), o.issuer); err != nil || r.Status != reference.Good || bytes.Equal(first, r.Raw) {
		t.Errorf("with the old signer: %v %v", r, err)
	}
	o.clock.Advance(4 * 24 * time.Hour)
	if der := o.ask(t, none); !bytes.Equal(der, tryLater.der()) {
		t.Errorf("with a signer that has ended: %x", der)
	}
}
