package authority_test

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/base64"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ocsp"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
)

// published is a system whose certificates name a server of this test. Its clock is that of the programs that the tests run.
type published struct {
	*world
	server *httptest.Server
	root   *authority.Issuer
	issuer *authority.Issuer
	// known and revoked are in the ledger; stranger is signed by the same issuer and is not.
	known, revoked, stranger *x509.Certificate
	key                      crypto.Signer
	// name of the known one in the ledger.
	name string
}

func publish(t testing.TB) *published {
	t.Helper()
	p := &published{}
	p.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { p.PKIHandler().ServeHTTP(w, r) }))
	t.Cleanup(p.server.Close)
	p.world = newWorldAt(t, time.Now(), authority.Options{BaseURLs: []string{p.server.URL}, CRLShards: 2, NameResponder: true})
	a := p.world.root(t)
	p.root, p.issuer = &a.Issuers[0], p.world.issuer(t, a, "eu")
	p.known, p.key = p.leaf(t, p.issuer, 1002)
	p.revoked, _ = p.leaf(t, p.issuer, 1004)
	p.stranger, _ = p.leaf(t, p.issuer, 1006)
	p.name = p.record(t, p.issuer, 1002)
	p.revoke(t, p.issuer, 1004)
	return p
}

func (p *published) ask(t testing.TB, request []byte) []byte {
	t.Helper()
	r, err := http.Post(p.server.URL+"/ocsp/"+p.issuer.PublicID, "application/ocsp-request", bytes.NewReader(request))
	must(t, err)
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	must(t, err)
	if r.StatusCode != 200 || r.Header.Get("Content-Type") != "application/ocsp-response" {
		t.Fatalf("%s %s", r.Status, body)
	}
	return body
}

func TestTheResponderKnowsGoodRevokedAndUnknownCertificates(t *testing.T) {
	t.Parallel()
	p := publish(t)
	for _, c := range []struct {
		of      *x509.Certificate
		status  int
		issuer  *x509.Certificate
		refused bool
	}{{p.known, ocsp.Good, p.issuer.Certificate, false}, {p.revoked, ocsp.Revoked, p.issuer.Certificate, false},
		{p.stranger, ocsp.Unknown, p.issuer.Certificate, false},
		{p.issuer.Certificate, 0, p.root.Certificate, true}} {
		for _, hash := range []crypto.Hash{crypto.SHA1, crypto.SHA256} {
			request, err := ocsp.CreateRequest(c.of, c.issuer, &ocsp.RequestOptions{Hash: hash})
			must(t, err)
			r, err := ocsp.ParseResponseForCert(p.ask(t, request), c.of, c.issuer)
			if c.refused {
				if e, ok := err.(ocsp.ResponseError); !ok || e.Status != ocsp.Unauthorized {
					t.Errorf("a certificate of another issuer: %v %v", r, err)
				}
				continue
			}
			must(t, err)
			if r.Status != c.status || r.Certificate == nil || r.Certificate.NotAfter.Before(r.NextUpdate) ||
				c.status == ocsp.Revoked && r.RevocationReason != ocsp.KeyCompromise {
				t.Errorf("serial %d: %+v", c.of.SerialNumber, r)
			}
		}
	}
}

func TestAResponseIsSignedOnceUntilItsCertificateIsRevoked(t *testing.T) {
	t.Parallel()
	p := publish(t)
	request, err := ocsp.CreateRequest(p.known, p.issuer.Certificate, nil)
	must(t, err)
	path := p.server.URL + "/ocsp/" + p.issuer.PublicID + "/" + url.PathEscape(base64.StdEncoding.EncodeToString(request))
	get := func(etag string) (*http.Response, []byte) {
		q, err := http.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
		must(t, err)
		q.Header.Set("If-None-Match", etag)
		r, err := http.DefaultClient.Do(q)
		must(t, err)
		defer r.Body.Close()
		body, err := io.ReadAll(r.Body)
		must(t, err)
		return r, body
	}
	first, body := get("")
	if first.StatusCode != 200 || !strings.Contains(first.Header.Get("Cache-Control"), "max-age=3600") ||
		first.Header.Get("Expires") == "" {
		t.Errorf("%s %v", first.Status, first.Header)
	}
	if again, _ := get(first.Header.Get("ETag")); again.StatusCode != http.StatusNotModified {
		t.Errorf("asked again: %s", again.Status)
	}
	if r := fetch(p.PKIHandler(), strings.Replace(path, p.issuer.PublicID, p.issuer.PublicID+"/", 1)); !bytes.Equal(r.Body.Bytes(), body) {
		t.Error("an address with a slash at its end has another response")
	}
	if !bytes.Equal(p.ask(t, request), body) {
		t.Error("POST has another response than GET")
	}
	p.revoke(t, p.issuer, 2000) // another one
	if _, again := get(""); !bytes.Equal(again, body) {
		t.Error("signed again although the certificate did not change")
	}
	p.log.Clock.Advance(13 * time.Hour)
	if _, again := get(""); bytes.Equal(again, body) {
		t.Error("not signed again after half of its life")
	}
	p.revokeCertificate(t, p.name)
	_, last := get("")
	if r, err := ocsp.ParseResponseForCert(last, p.known, p.issuer.Certificate); err != nil || r.Status != ocsp.Revoked {
		t.Errorf("%v %v", r, err)
	}
}

func TestTheSignerIsRenewedAndASealedControllerAnswersWhatItSigned(t *testing.T) {
	t.Parallel()
	p := publish(t)
	first, err := p.SignerEnd(ctx, p.issuer.PublicID)
	must(t, err)
	p.log.Clock.Advance(3 * 24 * time.Hour)
	if end, err := p.SignerEnd(ctx, p.issuer.PublicID); err != nil || !end.Equal(first) {
		t.Errorf("renewed too early: %s, %v", end, err)
	}
	p.log.Clock.Advance(24 * time.Hour)
	if end, err := p.SignerEnd(ctx, p.issuer.PublicID); err != nil || end.Sub(first) != 4*24*time.Hour {
		t.Errorf("not renewed after half of its life: %s, %v", end, err)
	}
	sealed := p.other(t, false)
	_, err = sealed.SignerEnd(ctx, p.issuer.PublicID)
	wantReason(t, err, "sealed")
	request, err := ocsp.CreateRequest(p.known, p.issuer.Certificate, nil)
	must(t, err)
	r := httptest.NewRecorder()
	sealed.PKIHandler().ServeHTTP(r, httptest.NewRequest("POST", "/ocsp/"+p.issuer.PublicID, bytes.NewReader(request)))
	if _, err := ocsp.ParseResponse(r.Body.Bytes(), nil); err == nil || !strings.Contains(err.Error(), "try later") ||
		r.Header().Get("Cache-Control") != "no-store" {
		t.Errorf("%v %v", err, r.Header())
	}
}

func TestBadRequestsAreAnsweredAsTheRFCSays(t *testing.T) {
	t.Parallel()
	p := publish(t)
	h := p.PKIHandler()
	do := func(method, path string, body []byte) *httptest.ResponseRecorder {
		r := httptest.NewRecorder()
		h.ServeHTTP(r, httptest.NewRequest(method, path, bytes.NewReader(body)))
		return r
	}
	here := "/ocsp/" + p.issuer.PublicID
	for _, r := range []*httptest.ResponseRecorder{do("POST", here, []byte("nonsense")), do("GET", here, nil),
		do("GET", here+"/@@@", nil), do("GET", here+"/a//b", nil)} {
		if r.Code != 200 || !bytes.Equal(r.Body.Bytes(), []byte{0x30, 3, 0x0a, 1, 1}) {
			t.Errorf("%d %x", r.Code, r.Body)
		}
	}
	for want, r := range map[int]*httptest.ResponseRecorder{404: do("POST", "/ocsp/none", nil), 405: do("PUT", here, nil),
		413: do("POST", here, make([]byte, 20<<10))} {
		if r.Code != want {
			t.Errorf("%d, want %d", r.Code, want)
		}
	}
}

func TestOnlyNewIssuersOfAConfiguredControllerNameTheResponder(t *testing.T) {
	t.Parallel()
	p := publish(t)
	for _, c := range []*x509.Certificate{p.known, p.issuer.Certificate} {
		if len(c.OCSPServer) != 1 || !strings.HasPrefix(c.OCSPServer[0], p.server.URL+"/ocsp/") {
			t.Errorf("%s names %v", c.Subject, c.OCSPServer)
		}
	}
	ring := keyring.New(p.log.Store, p.log, p.kek, "c1")
	must(t, ring.Unseal(ctx))
	plain := authority.New(p.log.Store, p.log, ring, p.log.Clock, nil, authority.Options{BaseURLs: []string{base}})
	if i, err := plain.Issuer(ctx, p.issuer.Name); err != nil || !i.Responder {
		t.Errorf("another controller takes the address from an issuer: %v", err)
	}
	old := newWorld(t)
	leaf, _ := old.leaf(t, old.issuer(t, old.root(t), "eu"), 5)
	if len(leaf.OCSPServer) != 0 {
		t.Errorf("named without being asked: %v", leaf.OCSPServer)
	}
}
