package issuance_test

import (
	"crypto/rand"
	"crypto/x509"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/signqueue"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

// issuanceAt is the service of a controller whose clock stands elsewhere.
func (w *world) issuanceAt(now time.Time, o issuance.Options) *issuance.Issuance {
	return issuance.New(w.authorities, w.log, clockwork.NewFakeClockAt(now), rand.Reader, o)
}

func TestANodesCertificateHoldsExactlyWhatItShould(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	now := w.log.Clock.Now()
	r := w.nodeRequest(t, "a")
	r.CSR = csr(t, key(t, algorithm.P384), certificate.Names{}) // a request without names gets the allowed ones
	out, err := w.issuance.Issue(ctx, r)
	must(t, err)
	chain, err := certificate.ParseChain(out.Chain)
	must(t, err)
	leaf := chain[0]
	anchors, err := w.authorities.Anchors(ctx, w.authority)
	must(t, err)
	must(t, certificate.VerifyChain(leaf, chain[1:], anchors, now, x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth))
	system, err := w.authorities.SystemBundle(ctx)
	must(t, err)
	if certificate.VerifyChain(leaf, chain[1:], system, now) == nil {
		t.Error("a tenant's leaf chains to the system CA")
	}
	if len(chain) != 2 || !certificate.OfCertificate(leaf).Equal(r.Names) || leaf.Subject.CommonName != "n1" ||
		leaf.NotBefore != now.Add(-10*time.Minute) || leaf.NotAfter != now.Add(90*24*time.Hour) ||
		leaf.SignatureAlgorithm != x509.ECDSAWithSHA384 ||
		leaf.SerialNumber.BitLen() > 159 || leaf.SerialNumber.BitLen() < 100 || leaf.KeyUsage != x509.KeyUsageDigitalSignature ||
		!strings.HasPrefix(leaf.CRLDistributionPoints[0], "http://csm1.example:9643/crl/") ||
		!strings.HasPrefix(leaf.IssuingCertificateURL[0], "http://csm1.example:9643/ca/") {
		t.Errorf("leaf = %+v", certificate.Describe(leaf))
	}
	got, err := w.ledger.Get(ctx, out.Name)
	must(t, err)
	if string(got.DER) != string(out.Leaf()) || got.Node != node || got.Issuer != out.Issuer ||
		!got.RenewAt.Equal(out.RenewAt) || got.Actor != actor || got.Serial != out.Serial {
		t.Errorf("recorded %+v, handed out %+v", got, out)
	}
	if part := float64(out.RenewAt.Sub(now)) / float64(90*24*time.Hour); part < 0.6 || part > 0.7 {
		t.Errorf("renewal at %.0f %% of the life", 100*part)
	}
}

func TestAnApplicationsCertificateTakesTheNamesOfItsRequestOnlyWhenToldTo(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	n := names(t, []string{"app.example"}, nil)
	r := issuance.Request{RequestID: "a", Actor: actor, Tenant: "default", Authority: w.authority, Template: "application",
		Subject: "shop", CSR: csr(t, key(t, algorithm.P384), n)}
	_, err := w.issuance.Issue(ctx, r)
	wantReason(t, err, "name-not-allowed")
	r.FromCSR = true
	out, err := w.issuance.Issue(ctx, r)
	must(t, err)
	leaf, err := certificate.Parse(out.Leaf())
	must(t, err)
	if !certificate.OfCertificate(leaf).Equal(n) || leaf.Subject.CommonName != "shop" ||
		!slices.Equal(leaf.ExtKeyUsage, []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}) ||
		leaf.NotAfter.Sub(w.log.Clock.Now()) != 30*24*time.Hour {
		t.Errorf("leaf = %+v", certificate.Describe(leaf))
	}
}

func TestNamesThatRealClustersHavePassTheLints(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	for _, dns := range []string{"localhost", "cass-1", "cassandra-0.cassandra.default.svc.cluster.local", "n_1.example",
		"ip-10-0-0-1.ec2.internal", "xn--bcher-kva.example", "1.example"} {
		r := w.nodeRequest(t, dns)
		r.Names = names(t, []string{dns}, []string{"2001:db8::1", "127.0.0.1"})
		r.Names.URIs = []string{identity.NodeID("0123456789abcdef.csm", "default", "prod", "n1").String()}
		r.CSR = csr(t, key(t, algorithm.P384), r.Names)
		if _, err := w.issuance.Issue(ctx, r); err != nil {
			t.Errorf("%s: %v", dns, err)
		}
	}
}

func TestRSAKeysOf4096BitsAreCertified(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	r := w.nodeRequest(t, "a")
	r.CSR = csr(t, key(t, algorithm.RSA4096), r.Names)
	application := issuance.Request{Tenant: r.Tenant, Authority: r.Authority, Actor: r.Actor, CSR: r.CSR, FromCSR: true}
	for want, r := range map[x509.KeyUsage]issuance.Request{x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment: r,
		x509.KeyUsageDigitalSignature: application} {
		out, err := w.issuance.Issue(ctx, r)
		must(t, err)
		leaf, err := certificate.Parse(out.Leaf())
		must(t, err)
		if leaf.KeyUsage != want {
			t.Errorf("key usage %v, want %v", leaf.KeyUsage, want)
		}
	}
}

func TestSystemIdentitiesAreIssuedByKind(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	const td = "0123456789abcdef.csm"
	both := []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	for id, usages := range map[identity.ID][]x509.ExtKeyUsage{
		identity.ControllerID(td, "csm1"): both, identity.AgentID(td, "uid-1", 3): both[1:], identity.AdminID(td, "alice"): both[1:],
	} {
		k := key(t, algorithm.P384)
		chain, bundle, err := w.issuance.IssueIdentity(ctx, id, csr(t, k, certificate.Names{}), actor, "r")
		must(t, err)
		certs, err := certificate.ParseChain(chain)
		must(t, err)
		roots, err := certificate.ParseChain(bundle)
		must(t, err)
		v := identity.Verifier{Roots: func() []*x509.Certificate { return roots }, TrustDomain: td,
			Kinds: []identity.Kind{id.Kind}, Now: w.log.Clock.Now}
		if got, err := v.Verify(certs); err != nil || got != id {
			t.Errorf("%s verifies as %s: %v", id, got, err)
		}
		if !slices.Equal(certs[0].ExtKeyUsage, usages) || certs[0].NotAfter.Sub(w.log.Clock.Now()) != 30*24*time.Hour {
			t.Errorf("%s: %+v", id, certificate.Describe(certs[0]))
		}
		cs, _, err := w.ledger.List(ctx, ledger.Filter{System: true, Identity: id.String()}, ledger.Page{})
		if err != nil || len(cs) != 1 || string(cs[0].DER) != string(chain[0]) {
			t.Errorf("%s: %d recorded, %v", id, len(cs), err)
		}
	}
}

func TestAnIdentityThatIsNotItsOwnIsRefused(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	const td = "0123456789abcdef.csm"
	k := key(t, algorithm.P384)
	other := csr(t, k, certificate.Names{URIs: []string{identity.AdminID(td, "root").String()}})
	plain := csr(t, k, certificate.Names{})
	for _, c := range []struct {
		id     identity.ID
		csr    []byte
		reason string
	}{
		{identity.AdminID(td, "alice"), other, "name-not-allowed"},
		{identity.AdminID("another.csm", "alice"), plain, "wrong-identity"},
		{identity.NodeID(td, "default", "prod", "n1"), plain, "no-template"},
		{identity.AdminID(td, "a/b"), plain, "bad-identity"},
		{identity.AdminID(td, "alice"), []byte("rubbish"), "bad-csr"},
	} {
		_, _, err := w.issuance.IssueIdentity(ctx, c.id, c.csr, actor, "r")
		wantReason(t, err, c.reason)
	}
	_, _, err := w.issuance.IssueIdentity(ctx, identity.AdminID(td, "alice"), plain, actor, "")
	wantReason(t, err, "bad-request-id")
}

func TestRevokingSaysWhatItDoesNotDo(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	out, err := w.issuance.Issue(ctx, w.nodeRequest(t, "a"))
	must(t, err)
	r, err := w.issuance.Revoke(ctx, out.Name, ledger.Superseded, actor)
	must(t, err)
	if r.Already || r.Reason != ledger.Superseded || !strings.Contains(r.Note, "Cassandra checks no revocation list") {
		t.Errorf("%+v", r)
	}
	at := r.Time
	w.log.Clock.Advance(time.Hour)
	for _, again := range []ledger.Reason{ledger.KeyCompromise, ledger.Superseded} {
		if r, err = w.issuance.Revoke(ctx, out.Name, again, actor); err != nil || !r.Already || r.Reason != ledger.KeyCompromise ||
			!r.Time.Equal(at) {
			t.Errorf("%s after superseded: %+v, %v", again, r, err)
		}
	}
	_, err = w.issuance.Revoke(ctx, out.Name, 6, actor)
	wantReason(t, err, "bad-reason")
	_, err = w.issuance.Revoke(ctx, "tenants/default/certificates/00", ledger.Unspecified, actor)
	wantReason(t, err, "no-certificate")
}

func TestManyClientsAtOnceGetOneCertificateEach(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{HourlyCap: -1})
	var wg sync.WaitGroup
	seen := sync.Map{}
	for c := range 16 {
		wg.Go(func() {
			r := w.nodeRequest(t, "r"+string(rune('a'+c)))
			for range 3 { // each asks three times
				out, err := w.issuance.Issue(ctx, r)
				if err != nil {
					t.Error(err)
					return
				}
				if old, loaded := seen.LoadOrStore(r.RequestID, out.Name); loaded && old != out.Name {
					t.Error("one request, two certificates")
				}
			}
		})
	}
	wg.Wait()
	if n := w.leaves(t, "node"); n != 16 {
		t.Errorf("%d recorded", n)
	}
}

func TestARequestThatHasNoTurnIsNotSignedAndLaterHasOne(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	line := signqueue.New(signqueue.Options{Rate: 0.01, Clock: w.log.Clock})
	service := issuance.New(w.authorities, w.log, w.log.Clock, rand.Reader, issuance.Options{Turns: line})
	_, err := service.Issue(ctx, w.nodeRequest(t, "a"))
	must(t, err)
	before := w.log.Store.Applied()
	late, soon := w.nodeRequest(t, "b"), w.nodeRequest(t, "c")
	late.Due, soon.Due = w.log.Clock.Now().Add(48*time.Hour), w.log.Clock.Now().Add(time.Hour)
	back := map[string]time.Duration{}
	for _, r := range []issuance.Request{late, soon, late} {
		_, err := service.Issue(ctx, r)
		wantReason(t, err, "signer-busy")
		back[r.RequestID] = fault.From(err).RetryAfter
	}
	if w.log.Store.Applied() != before {
		t.Error("something was recorded without a turn")
	}
	if back["b"] < back["c"]+time.Minute {
		t.Errorf("what ends in two days is to come back after %s, what ends within the hour after %s", back["b"], back["c"])
	}
	w.log.Clock.Advance(100 * time.Second)
	if _, err := service.Issue(ctx, soon); err != nil {
		t.Errorf("its turn has come: %v", err)
	}
	_, err = service.Issue(ctx, late)
	wantReason(t, err, "signer-busy")
}

func TestARequestThatItsKeyHasNotSignedIsRefusedAtItsTurn(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	line := signqueue.New(signqueue.Options{Rate: 0.01, Clock: w.log.Clock})
	service := issuance.New(w.authorities, w.log, w.log.Clock, rand.Reader, issuance.Options{Turns: line})
	forged := w.nodeRequest(t, "forged")
	forged.CSR[len(forged.CSR)-1] ^= 1
	before := w.log.Store.Applied()
	_, err := service.Validate(ctx, forged)
	wantReason(t, err, "bad-csr-signature")
	_, err = service.Issue(ctx, forged) // its turn is at once
	wantReason(t, err, "bad-csr-signature")
	forged.Due = w.log.Clock.Now().Add(48 * time.Hour)
	_, err = service.Issue(ctx, forged) // sent away before it is looked at so closely
	wantReason(t, err, "signer-busy")
	w.log.Clock.Advance(fault.From(err).RetryAfter + 10*time.Second)
	_, err = service.Issue(ctx, forged)
	wantReason(t, err, "bad-csr-signature")
	if here, away := line.Len(); here+away != 0 {
		t.Errorf("it keeps a place: %d, %d", here, away)
	}
	if w.log.Store.Applied() != before {
		t.Error("something was recorded")
	}
}

func TestARootCannotUseP256(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	_, err := w.authorities.CreateRoot(ctx, "default", "weak", authority.CreateOptions{Actor: actor, Algorithm: algorithm.P256})
	wantReason(t, err, "weak-key")
}
