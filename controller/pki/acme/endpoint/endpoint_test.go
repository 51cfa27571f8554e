package endpoint_test

import (
	"crypto/elliptic"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"golang.org/x/crypto/acme"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestRegistrationNeedsAnUnusedGenuineKey(t *testing.T) {
	w := newWorld(t)
	binding, c := w.bindingKey(map[string]any{"uses": 2}), w.stranger()
	w.refused(c.register(nil), "externalAccountRequired", "csm acme key create")
	w.refused(c.register(&acme.ExternalAccountBinding{KID: binding.KID, Key: make([]byte, 32)}), "unauthorized", "wrong MAC")
	w.ok(c.register(binding))
	if err := c.register(binding); err != acme.ErrAccountAlreadyExists {
		t.Errorf("registering twice: %v", err)
	}
	w.ok(w.stranger().register(binding))
	w.refused(w.stranger().register(binding), "unauthorized", "used up")
	late := w.bindingKey(map[string]any{"ttl": "1h"})
	w.Pass(2 * time.Hour)
	w.refused(w.stranger().register(late), "unauthorized", "expired")

	w.update(map[string]any{"open": true})
	unbound := w.stranger()
	w.ok(unbound.register(nil))
	o := unbound.ready("a.apps.test")
	w.update(map[string]any{"open": false})
	w.refused(errorOf(unbound.finalize(o, newKey(elliptic.P384()), "a.apps.test")), "unauthorized", "now needs")
}

func TestAnAccountChangesItsKeyAndEnds(t *testing.T) {
	w := newWorld(t)
	c, other := w.registered(), w.registered()
	old := c.Key
	w.refused(c.AccountKeyRollover(t.Context(), other.Key), "malformed", "has this key")
	w.ok(c.AccountKeyRollover(t.Context(), newKey(elliptic.P384())))
	c.obtain("a.apps.test")
	current := c.Key
	c.Key = old
	w.refused(errorOf(c.order("a.apps.test")), "malformed", "does not fit")
	c.Key = current
	w.refused(errorOf(c.UpdateReg(t.Context(), &acme.Account{Contact: []string{"mailto:a b"}})), "invalidContact", "")
	w.ok(c.DeactivateReg(t.Context()))
	w.refused(errorOf(c.order("a.apps.test")), "unauthorized", "deactivated")

	kid := string(other.KID)
	w.admin("DELETE", directory+"/acmeAccounts/"+kid[strings.LastIndexByte(kid, '/')+1:], nil)
	w.refused(errorOf(other.order("a.apps.test")), "accountDoesNotExist", "register again")
}

func TestAnOrderGivesOneCertificateForItsProvedNames(t *testing.T) {
	w := newWorld(t)
	c, key := w.registered(), newKey(elliptic.P384())
	for _, name := range []string{"apps.test", "evilapps.test", "a.apps.test.evil", "*.apps.test", "a.*.apps.test", "127.0.0.1"} {
		w.refused(errorOf(c.order(name)), "rejectedIdentifier", name)
	}
	names := []string{"a.apps.test", "b.apps.test"}
	o := must(c.order("A.apps.test", "b.apps.test"))
	c.prove(o.AuthzURLs[0])
	w.refused(errorOf(c.finalize(o, key, names...)), "orderNotReady", "pending")
	c.prove(o.AuthzURLs[1])
	w.refused(errorOf(w.registered().finalize(o, key, names...)), "malformed", "no such order")
	w.refused(errorOf(c.finalize(o, key, names[0])), "badCSR", "the order has")
	w.refused(errorOf(c.finalize(o, key, append(names, "c.apps.test")...)), "badCSR", "the order has")
	c.UserAgent = "lego-cli"
	w.refused(errorOf(c.finalize(o, newKey(elliptic.P256()), names...)), "badCSR", "key: for lego add --key-type ec384")
	if leaf := must(c.finalize(o, key, names...)); !slices.Equal(leaf.DNSNames, names) {
		t.Errorf("the certificate has %v", leaf.DNSNames)
	}
	w.refused(errorOf(c.finalize(o, newKey(elliptic.P384()), names...)), "orderNotReady", "valid")

	// A controller that has checked an order too early is refused in Apply.
	kid := string(c.KID)
	_, err := w.Issue.Issue(t.Context(), issuance.Request{RequestID: o.URI[strings.LastIndexByte(o.URI, '/')+1:], Tenant: "default",
		Actor: "acme:" + kid[strings.LastIndexByte(kid, '/')+1:], Authority: "tenants/default/authorities/internal", Template: "server",
		CSR: must(base64.StdEncoding.DecodeString(w.CSR())), Names: certificate.Names{DNS: names[1:]}})
	if !fault.HasReason(err, "order-not-ready") {
		t.Errorf("a second certificate for the order: %v", err)
	}
}

func TestOrdersExpireAndArePruned(t *testing.T) {
	w := newWorld(t)
	c := w.registered()
	late, withdrawn, done := c.ready("a.apps.test"), c.ready("a.apps.test"), c.ready("a.apps.test")
	must(c.finalize(done, newKey(elliptic.P384()), "a.apps.test"))
	w.ok(c.RevokeAuthorization(t.Context(), withdrawn.AuthzURLs[0]))
	w.refused(errorOf(c.finalize(withdrawn, newKey(elliptic.P384()), "a.apps.test")), "orderNotReady", "invalid")
	w.Pass(25 * time.Hour)
	w.refused(errorOf(c.finalize(late, newKey(elliptic.P384()), "a.apps.test")), "orderNotReady", "invalid")
	w.RunLoop("prune ACME orders")
	w.refused(errorOf(c.GetOrder(t.Context(), late.URI)), "malformed", "no such order")
	w.ok(errorOf(c.GetOrder(t.Context(), done.URI)))
	w.Pass(400 * 24 * time.Hour)
	w.RunLoop("prune ACME orders")
	w.refused(errorOf(c.order("a.apps.test")), "accountDoesNotExist", "")
}

func TestWildcardsAddressesAndApplications(t *testing.T) {
	w := newWorld(t)
	w.update(map[string]any{"wildcards": true, "ipAddresses": true})
	c := w.registered()
	leaf := c.obtain("*.shop.apps.test", "127.0.0.1")
	w.ok(leaf.VerifyHostname("www.shop.apps.test"))
	w.ok(leaf.VerifyHostname("127.0.0.1"))
	w.refused(errorOf(c.order("127.0.0.2")), "rejectedIdentifier", "127.0.0.2")
	challenge, _ := c.challenge(must(c.order("*.other.apps.test")).AuthzURLs[0])
	asHTTP := *challenge
	asHTTP.URI = strings.Replace(challenge.URI, "dns-01", "http-01", 1)
	w.refused(errorOf(c.Accept(t.Context(), &asHTTP)), "malformed", "no challenge")
	w.refused(c.accept(challenge), "unauthorized", "_acme-challenge.other.apps.test")

	w.admin("POST", tenant+"/applications", map[string]any{"id": "orders", "dns": []string{"orders.apps.test"}})
	bound := w.stranger()
	w.ok(bound.register(w.bindingKey(map[string]any{"application": "orders"})))
	w.refused(errorOf(bound.order("a.apps.test")), "rejectedIdentifier", "application orders")
	if uris := bound.obtain("orders.apps.test").URIs; len(uris) != 1 || !strings.HasSuffix(uris[0].Path, "/default/orders") {
		t.Errorf("the application's certificate has the URIs %v", uris)
	}
}

func TestChallengesReachOnlyAllowedAddresses(t *testing.T) {
	w := newWorld(t)
	c, port := w.registered(), w.responder.Port()
	var reached atomic.Bool
	forbidden := must(net.Listen("tcp", fmt.Sprintf("127.0.0.2:%d", port)))
	defer forbidden.Close()
	go http.Serve(forbidden, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { reached.Store(true) }))
	w.dns.Addresses.Store("far.apps.test", netip.MustParseAddr("127.0.0.2"))
	url := func(host, path string) string { return fmt.Sprintf("http://%s:%d/%s", host, port, path) }
	w.responder.Answers.Store("loop", url("a.apps.test", "loop"))

	for _, test := range []struct{ name, answer, kind, text string }{
		{"far.apps.test", "", "connection", "outside the directory's networks"},
		{"a.apps.test", url("127.0.0.2", "x"), "connection", "outside the directory's networks"},
		{"a.apps.test", url("[::ffff:127.0.0.2]", "x"), "connection", "outside the directory's networks"},
		{"a.apps.test", url("far.apps.test", "x"), "connection", "outside the directory's networks"},
		{"a.apps.test", w.Server.URL + "/healthz", "connection", "which is not allowed"},
		{"a.apps.test", url("a.apps.test", "loop"), "connection", "more than 5 times"},
		{"a.apps.test", "", "unauthorized", "status 404"},
		{"a.apps.test", "internal-secret", "unauthorized", "did not answer with the key authorization"},
	} {
		o := must(c.order(test.name))
		challenge, _ := c.challenge(o.AuthzURLs[0])
		w.responder.Answers.Store(challenge.Token, test.answer)
		err := c.accept(challenge)
		if w.refused(err, test.kind, test.text); strings.Contains(fmt.Sprint(err), "internal-secret") {
			t.Errorf("the error quotes the response: %v", err)
		}
		w.responder.Answers.Store(challenge.Token, must(c.HTTP01ChallengeResponse(challenge.Token)))
		if c.accept(challenge) == nil || must(c.GetOrder(t.Context(), o.URI)).Status != "invalid" {
			t.Errorf("%+v: a second attempt has repaired the order", test)
		}
	}
	if reached.Load() {
		t.Error("a challenge reached 127.0.0.2")
	}
	challenge, _ := c.challenge(must(c.order("a.apps.test")).AuthzURLs[0])
	w.responder.Answers.Store(challenge.Token, url("b.apps.test", "moved"))
	w.responder.Answers.Store("moved", must(c.HTTP01ChallengeResponse(challenge.Token)))
	w.ok(c.accept(challenge))

	own, _, _ := w.Holder("tom", "administrator", "tenants/default")
	w.settings["networks"] = []string{"127.0.0.1", "127.0.0.2"}
	if status, body := w.call(&own, "POST", directory+":update", w.settings); status != http.StatusForbidden {
		t.Errorf("a tenant's administrator added a network: %d %v", status, body)
	}
}

func TestRevocationNeedsTheAccountTheKeyOrTheNames(t *testing.T) {
	w := newWorld(t)
	c, other, key := w.registered(), w.registered(), newKey(elliptic.P384())
	leaf := must(c.finalize(c.ready("a.apps.test"), key, "a.apps.test"))
	w.refused(other.RevokeCert(t.Context(), nil, leaf.Raw, 0), "unauthorized", "another account's")
	w.refused(other.RevokeCert(t.Context(), newKey(elliptic.P384()), leaf.Raw, 0), "unauthorized", "certificate's key")
	w.refused(c.RevokeCert(t.Context(), nil, leaf.Raw, acme.CRLReasonCACompromise), "badRevocationReason", "")
	other.ready("a.apps.test")
	w.refused(other.RevokeCert(t.Context(), nil, leaf.Raw, acme.CRLReasonKeyCompromise), "unauthorized", "key compromise")
	w.ok(other.RevokeCert(t.Context(), nil, leaf.Raw, acme.CRLReasonSuperseded))
	w.ok(w.stranger().RevokeCert(t.Context(), key, leaf.Raw, acme.CRLReasonKeyCompromise))
	w.refused(errorOf(c.finalize(c.ready("a.apps.test"), key, "a.apps.test")), "badCSR", "compromised")

	issued := w.admin("POST", tenant+"/certificates:issue", map[string]any{"authority": "internal", "csr": w.CSR("a.apps.test")})
	foreign := must(certificate.DecodePEM([]byte(issued["pem"].(string))))[0]
	w.refused(other.RevokeCert(t.Context(), nil, foreign.Raw, 0), "malformed", "not issued the certificate by ACME")
}

func renewalID(c *x509.Certificate) string {
	return base64.RawURLEncoding.EncodeToString(c.AuthorityKeyId) + "." + base64.RawURLEncoding.EncodeToString(c.SerialNumber.Bytes())
}

func (w *world) renewsNow(c *x509.Certificate) bool {
	w.t.Helper()
	status, body := w.call(nil, "GET", "/acme/default/web/renewal-info/"+renewalID(c), nil)
	if status != http.StatusOK {
		w.t.Fatal(status, body)
	}
	return must(time.Parse(time.RFC3339, body["suggestedWindow"].(map[string]any)["end"].(string))).Before(w.Log.Clock.Now())
}

func TestRenewalInformationMovesClientsEarly(t *testing.T) {
	w := newWorld(t)
	w.update(map[string]any{"authority": "", "cluster": w.Cluster("prod")})
	c := w.registered()
	revoked, kept := c.obtain("a.apps.test"), c.obtain("b.apps.test")
	w.ok(c.RevokeCert(t.Context(), nil, revoked.Raw, 0))
	if !w.renewsNow(revoked) || w.renewsNow(kept) {
		t.Error("only the revoked certificate should be renewed now")
	}
	w.admin("POST", tenant+"/authorities", map[string]any{"id": "next", "regions": []string{"eu"}})
	w.update(map[string]any{"authority": "next", "cluster": ""})
	if !w.renewsNow(kept) || w.renewsNow(c.obtain("b.apps.test")) {
		t.Error("only the certificate of the previous authority should be renewed now")
	}

	replace := `{"identifiers":[{"type":"dns","value":"b.apps.test"}],"replaces":"` + renewalID(kept) + `"}`
	_, order := c.post(c.sign("new-order", replace), "new-order")
	c.prove(order["authorizations"].([]any)[0].(string))
	must(c.finalize(&acme.Order{FinalizeURL: order["finalize"].(string)}, newKey(elliptic.P384()), "b.apps.test"))
	c.postRefused(c.sign("new-order", replace), "new-order", "alreadyReplaced")
}

func TestReplacesCountsOnlyForTheAccountsOwnCertificate(t *testing.T) {
	w := newWorld(t)
	owner, other := w.registered(), w.registered()
	id := renewalID(owner.obtain("a.apps.test"))

	// The owner comes last: the orders before it must not have marked its certificate as replaced.
	for _, step := range []struct {
		name     string
		by       client
		replaces string
		want     any
	}{
		{"an unknown certificate", owner, "AAAA.AQIDBAUGBwgJCgsMDQ4PEA", nil},
		{"another account's certificate", other, id, nil},
		{"its own certificate", owner, id, id},
	} {
		c := step.by
		payload := `{"identifiers":[{"type":"dns","value":"a.apps.test"}],"replaces":"` + step.replaces + `"}`
		status, order := c.post(c.sign("new-order", payload), "new-order")
		if status != http.StatusCreated {
			t.Fatalf("%s: got %d %v, want an order", step.name, status, order)
		}
		if order["replaces"] != step.want {
			t.Errorf("%s: got replaces %v, want %v", step.name, order["replaces"], step.want)
		}

		c.prove(order["authorizations"].([]any)[0].(string))
		must(c.finalize(&acme.Order{FinalizeURL: order["finalize"].(string)}, newKey(elliptic.P384()), "a.apps.test"))
	}
}

func (c client) url(path string) string {
	return strings.TrimSuffix(c.DirectoryURL, "directory") + path
}

func (c client) sign(path, payload string) string {
	response := must(c.HTTPClient.Head(c.url("new-nonce")))
	options := (&jose.SignerOptions{}).WithHeader("url", c.url(path)).WithHeader("kid", string(c.KID)).
		WithHeader("nonce", response.Header.Get("Replay-Nonce"))
	return must(must(jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: c.Key}, options)).Sign([]byte(payload))).FullSerialize()
}

func (c client) post(message, path string) (int, map[string]any) {
	return decode(must(c.HTTPClient.Post(c.url(path), "application/jose+json", strings.NewReader(message))))
}

func (c client) postRefused(message, path, kind string) {
	c.w.t.Helper()
	if status, body := c.post(message, path); body["type"] != "urn:ietf:params:acme:error:"+kind {
		c.w.t.Errorf("got %d %v, want %s", status, body, kind)
	}
}

func TestMalformedAndReplayedRequestsAreRefused(t *testing.T) {
	c := newWorld(t).registered()
	const order = `{"identifiers":[{"type":"dns","value":"a.apps.test"}]}`
	message := c.sign("new-order", order)
	c.postRefused(message, "revoke-cert", "unauthorized")
	c.postRefused(`{"header":{},`+message[1:], "new-order", "malformed")
	if status, body := c.post(message, "new-order"); status != http.StatusCreated {
		t.Fatal(status, body)
	}
	c.postRefused(message, "new-order", "badNonce")
	c.postRefused(`{"protected":"eyJhbGciOiJub25lIn0","payload":"","signature":""}`, "new-order", "badSignatureAlgorithm")
	c.postRefused(c.sign("new-account", "{}"), "new-account", "malformed")
	c.postRefused(c.sign("new-order", "null"), "new-order", "malformed")
	c.postRefused(c.sign("new-order", strings.Replace(order, "dns", "email", 1)), "new-order", "unsupportedIdentifier")
}

func TestOrdersPassPoliciesQuotasAndApprovalRules(t *testing.T) {
	w := newWorld(t)
	c := w.registered()
	finalize := func(name string) error { return errorOf(c.finalize(c.ready(name), newKey(elliptic.P384()), name)) }
	w.admin("POST", tenant+"/policies/names/versions",
		map[string]any{"text": `rules: [{name: no-db, deny: '"db.apps.test" in names.dns', message: no databases, remedy: rename it}]`})
	w.refused(finalize("db.apps.test"), "unauthorized", "no databases")
	w.admin("POST", tenant+":setQuota", map[string]any{"certificatesPerDay": 1})
	w.ok(finalize("a.apps.test"))
	w.refused(finalize("b.apps.test"), "rateLimited", "certificates per day")
	w.admin("POST", tenant+"/approvalRules:set", map[string]any{"templates": []string{"server"}})
	w.refused(errorOf(c.order("a.apps.test")), "unauthorized", "approval")
	w.admin("POST", tenant+":suspend", map[string]any{"reason": "unpaid"})
	w.refused(errorOf(c.order("a.apps.test")), "unauthorized", "suspended")
}
