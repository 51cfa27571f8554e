package apitls

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/pki/identity/identitytest"
)

const day = 24 * time.Hour

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// selfSigned returns a certificate that is valid for 90 days, and its key, as PEM.
func selfSigned(t *testing.T, name string, from time.Time) (cert, key []byte) {
	k, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	c := &x509.Certificate{Subject: pkix.Name{CommonName: name}, DNSNames: []string{name}, NotBefore: from,
		NotAfter: from.Add(90 * day)}
	der, err := x509.CreateCertificate(rand.Reader, c, c, k.Public(), k)
	must(t, err)
	key, err = certificate.EncodeKeyPEM(k)
	must(t, err)
	return certificate.EncodeDER(der), key
}

func newPort(source Source, clock clockwork.Clock) *Port {
	return &Port{Source: source, Clock: clock, Logger: slog.New(slog.DiscardHandler), AskClientCertificate: true}
}

func wantConditions(t *testing.T, p *Port, want ...string) {
	t.Helper()
	got := p.conditions("csm1")
	if len(got) != len(want) {
		t.Fatalf("conditions are %+v, want %q", got, want)
	}
	for i, c := range got {
		if text := c.Severity + ": " + c.Message; !strings.Contains(text, want[i]) || c.Remedy == "" {
			t.Fatalf("condition is %q with remedy %q, want %q", text, c.Remedy, want[i])
		}
	}
}

func TestEachClientGetsTheCertificateThatItCanVerify(t *testing.T) {
	clock := clockwork.NewFakeClockAt(time.Now())
	ca := identitytest.New(t, clock.Now())
	own := ca.Certificate(identity.ControllerID("0123456789abcdef.csm", "csm1"))
	cert, key := selfSigned(t, "csm.example", clock.Now().Add(-time.Hour))
	path := filepath.Join(t.TempDir(), "api.pem")
	must(t, os.WriteFile(path, slices.Concat(key, cert), 0o600))
	p := newPort(&File{Config: Config{Certificate: path}, Clock: clock}, clock)
	p.Roots = func() []*x509.Certificate { return []*x509.Certificate{ca.Root} }
	server := p.TLSConfig(rest.TLSConfig(func() (*tls.Certificate, error) { return own, nil }))

	// handshake returns whether the server presented its system identity, and its request for a client certificate.
	handshake := func(curves ...tls.CurveID) (system bool, asked *tls.CertificateRequestInfo) {
		a, b := net.Pipe()
		defer a.Close()
		go func() { _ = tls.Server(b, server).Handshake(); b.Close() }()
		c := tls.Client(a, &tls.Config{CurvePreferences: curves, InsecureSkipVerify: true,
			GetClientCertificate: func(i *tls.CertificateRequestInfo) (*tls.Certificate, error) {
				asked = i
				return &tls.Certificate{}, nil
			}})
		must(t, c.Handshake())
		return len(c.ConnectionState().PeerCertificates[0].DNSNames) == 0, asked
	}
	if system, _ := handshake(tls.X25519); !system {
		t.Error("without a loaded certificate, the port must present the system identity")
	}
	p.Refresh(t.Context())
	for _, curves := range [][]tls.CurveID{{tls.X25519MLKEM768, tls.X25519}, {tls.CurveP256}} {
		system, asked := handshake(curves...)
		if system || asked == nil || len(asked.AcceptableCAs) != 1 ||
			!slices.Equal(asked.AcceptableCAs[0], ca.Root.RawSubject) {
			t.Errorf("%v: got system identity %t and request %+v, want the file and a request for the system CA", curves,
				system, asked)
		}
	}
	p.AskClientCertificate = false
	if _, asked := handshake(tls.X25519); asked != nil {
		t.Error("a browser was asked for a certificate")
	}
	if system, asked := handshake(identity.Hybrid...); !system || asked == nil {
		t.Errorf("a pinned csm got system identity %t and request %v", system, asked)
	}
}

func TestABadFileLeavesThePreviousCertificate(t *testing.T) {
	clock, dir := clockwork.NewFakeClockAt(time.Now()), t.TempDir()
	certPath, keyPath := filepath.Join(dir, "api.pem"), filepath.Join(dir, "api.key")
	p := newPort(&File{Config: Config{Certificate: certPath, Key: config.Reference("file:" + keyPath)}, Clock: clock},
		clock)
	write := func(cert, key []byte, want string) {
		t.Helper()
		must(t, os.WriteFile(certPath, cert, 0o600))
		must(t, os.WriteFile(keyPath, key, 0o600))
		p.Refresh(t.Context())
		if got := p.Certificate().Subject.CommonName; got != want {
			t.Fatalf("the port presents %s, want %s", got, want)
		}
	}
	p.Refresh(t.Context())
	wantConditions(t, p, "error: the API port has no certificate for browsers")

	first, firstKey := selfSigned(t, "first", clock.Now().Add(-time.Hour))
	second, secondKey := selfSigned(t, "second", clock.Now().Add(-time.Hour))
	expired, expiredKey := selfSigned(t, "expired", clock.Now().Add(-100*day))
	write(first, firstKey, "first")
	wantConditions(t, p)
	write(second, firstKey, "first")
	wantConditions(t, p, "does not belong to the certificate")
	write(second[:len(second)/2], secondKey, "first")
	wantConditions(t, p, "warning: the API port keeps its previous certificate")
	write(nil, secondKey, "first")
	wantConditions(t, p, "warning: the API port keeps its previous certificate")
	write(expired, expiredKey, "first")
	wantConditions(t, p, "valid only from")
	write(second, secondKey, "second")
	wantConditions(t, p)
	clock.Advance(80 * day)
	wantConditions(t, p, "warning: the certificate of the API port expires")
	clock.Advance(20 * day)
	wantConditions(t, p, "error: the certificate of the API port expired")
}

func TestAnIssuedCertificateIsReplacedOnlyWhenDue(t *testing.T) {
	ctx := t.Context()
	log := statetest.New(t, keyring.Module(), authority.Module(), orders.Module(), ledger.Module(authority.Issuers{}))
	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	must(t, err)
	keys := keyring.New(log.Store, log, kek, "csm1")
	recovery, _, err := keyring.NewRecovery()
	must(t, err)
	must(t, keys.Initialise(ctx, "test", recovery))
	cas := authority.New(log.Store, log, keys, log.Clock, rand.Reader,
		authority.Options{BaseURLs: []string{"http://csm1.example:9643"}})
	_, err = cas.Genesis(ctx, "0123456789abcdef", "test")
	must(t, err)
	issuer, records := issuance.New(cas, log, log.Clock, rand.Reader, issuance.Options{}),
		ledger.NewReplicated(log.Store, log.Clock)
	path, revoked := filepath.Join(t.TempDir(), "api.pem"), ""
	start := func(names ...string) *Port {
		p := newPort(&Issued{Config: Config{Authority: "web", Names: names}, Advertise: "csm1.example", Region: "eu",
			Actor: "csm1",
			Path:  path, Issue: issuer.Issue, Issuer: cas.Issuer, Clock: log.Clock,
			Record: func(ctx context.Context, name string) (*ledger.Certificate, error) {
				if !ledger.BodiesAreOptional(ctx) {
					return nil, errors.New("the ledger's ring is down")
				}

				c, err := records.Get(ctx, name)
				if err == nil && string(c.DER) == revoked {
					c.State = ledger.Revoked
				}
				return c, err
			}}, log.Clock)
		p.Refresh(ctx)
		return p
	}
	p := start()
	p.Refresh(ctx)
	wantConditions(t, p, "error: the API port has no certificate for browsers")

	root, err := cas.CreateRoot(ctx, "default", "web", authority.CreateOptions{Actor: "test"})
	must(t, err)
	_, err = cas.CreateIssuer(ctx, root.Name, "eu", "test")
	must(t, err)
	var last *x509.Certificate
	step := func(what string, after time.Duration, wantNew bool) {
		t.Helper()
		log.Clock.Advance(after)
		p.Refresh(ctx)
		wantConditions(t, p)
		if isNew := !p.Certificate().Equal(last); isNew != wantNew {
			t.Fatalf("%s: new certificate %t, want %t", what, isNew, wantNew)
		}
		last = p.Certificate()
	}
	step("the authority exists", 0, true)
	must(t, last.VerifyHostname("csm1.example"))
	step("half of the lifetime", 15*day, false)
	if p = start(); !p.Certificate().Equal(last) {
		t.Fatal("a restarted controller does not present the saved certificate at once")
	}
	step("restart", 0, false)
	step("three quarters of the lifetime", 8*day, true)
	revoked = string(last.Raw)
	step("revoked", issuePause, true)
	p = start("csm.example", "10.0.0.1")
	step("other names", 0, true)
	must(t, last.VerifyHostname("10.0.0.1"))
}

func TestMistakesInTheSectionAreNamed(t *testing.T) {
	for want, c := range map[string]Config{
		"api_tls.authority: cannot be combined":    {Certificate: "/a.pem", Authority: "root"},
		"api_tls.certificate: \"a.pem\" is not an": {Certificate: "a.pem"},
		"api_tls.key: has no effect":               {Key: "file:/a.key"},
		"api_tls.names: has no effect":             {Certificate: "/a.pem", Names: []string{"a"}},
		"api_tls.authority: \"acme/root\" is not":  {Authority: "acme/root"},
		"api_tls.names: ":                          {Authority: "root", Names: []string{"https://csm.example:9640"}},
	} {
		var p config.Problems
		c.Check(&p, "csm1.example")
		if got := p.List(); len(got) != 1 || !strings.HasPrefix(got[0].String(), want) {
			t.Errorf("%+v: got %v, want %s", c, got, want)
		}
	}
}
