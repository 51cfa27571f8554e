package endpoint_test

import (
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"path"
	"regexp"
	"testing"

	"golang.org/x/crypto/acme"
)

func TestANewApplicationInheritsNoKeyAndNoAccount(t *testing.T) {
	w := newWorld(t)
	orders := map[string]any{"id": "orders", "dns": []string{"orders.apps.test"}}
	w.admin("POST", tenant+"/applications", orders)
	old, key := w.stranger(), w.bindingKey(map[string]any{"application": "orders", "uses": 2})
	w.ok(old.register(key))
	w.admin("POST", tenant+"/applications/orders:delete", nil)
	w.admin("POST", tenant+"/applications", orders)
	w.refused(errorOf(old.order("orders.apps.test")), "accountDoesNotExist", "")
	w.refused(w.stranger().register(key), "unauthorized", "")
}

func TestAClientWithoutABindingLearnsNothingOfASuspension(t *testing.T) {
	w := newWorld(t)
	w.admin("POST", tenant+":suspend", map[string]any{"reason": "unpaid"})
	w.refused(w.stranger().register(nil), "externalAccountRequired", "")
}

func TestOnlyItsHolderBlocksAKeyInOtherTenants(t *testing.T) {
	w := newWorld(t)
	w.admin("POST", "/v1/tenants", map[string]any{"id": "other"})
	w.admin("POST", "/v1/tenants/other/authorities", map[string]any{"id": "main", "regions": []string{"eu"}})
	c, key := w.registered(), newKey(elliptic.P384())
	first := must(c.finalize(c.ready("a.apps.test"), key, "a.apps.test"))
	second := must(c.finalize(c.ready("b.apps.test"), key, "b.apps.test"))
	csr := must(x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{"c.example"}}, key))
	const issue = "/v1/tenants/other/certificates:issue"
	body := map[string]any{"authority": "main", "csr": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr}))}

	w.ok(c.RevokeCert(t.Context(), nil, first.Raw, acme.CRLReasonKeyCompromise))
	w.admin("POST", issue, body)
	w.ok(c.RevokeCert(t.Context(), key, second.Raw, acme.CRLReasonKeyCompromise))
	if _, answer := w.call(&w.Ada, "POST", issue, body); answer["reason"] != "key-compromised" {
		t.Errorf("after a revocation with the key itself: %v", answer)
	}
}

func TestAnAccountThatWasDeletedOnTheLeaderOrdersNothingHere(t *testing.T) {
	w := newWorld(t)
	c := w.registered()

	w.Quorum.Lag(func() { w.admin("DELETE", directory+"/acmeAccounts/"+path.Base(string(c.KID)), nil) })
	w.refused(errorOf(c.order("a.apps.test")), "accountDoesNotExist", "register again")
}

func TestAnAccountGetsANodesNameOnlyByItsApplicationsException(t *testing.T) {
	w := newWorld(t)
	const name, refusal = "n1.apps.test", "could pose as a Cassandra node"
	w.admin("POST", tenant+"/applications", map[string]any{"id": "sidecar", "dns": []string{name}})
	unbound, bound := w.registered(), w.stranger()
	w.ok(bound.register(w.bindingKey(map[string]any{"application": "sidecar"})))
	early := unbound.ready(name)

	w.Cluster("prod")
	w.admin("POST", tenant+"/clusters/prod/joinTokens", map[string]any{"node": "n1", "dns": []string{name}})
	w.refused(errorOf(unbound.finalize(early, newKey(elliptic.P384()), name)), "rejectedIdentifier", refusal)
	w.refused(errorOf(bound.order(name)), "rejectedIdentifier", refusal)

	w.admin("POST", tenant+"/applications/sidecar:update", map[string]any{"dns": []string{name}, "allowNodeNames": true})
	bound.obtain(name)
	w.refused(errorOf(unbound.order(name)), "rejectedIdentifier", refusal)
}

func TestTheDoctorReportsAnAccountThatItsOwnApplicationDoesNotExcept(t *testing.T) {
	w := newWorld(t)
	const name = "n1.apps.test"
	w.admin("POST", tenant+"/applications", map[string]any{"id": "sidecar", "dns": []string{name}, "allowNodeNames": true})
	unbound, bound := w.registered(), w.stranger()
	w.ok(bound.register(w.bindingKey(map[string]any{"application": "sidecar"})))
	unbound.obtain(name)
	bound.obtain(name)

	w.Cluster("prod")
	w.admin("POST", tenant+"/clusters/prod/joinTokens", map[string]any{"node": "n1", "dns": []string{name}})
	got := fmt.Sprint(w.admin("GET", tenant+"/diagnosis", nil))
	if want := `a certificate has the name of a node: \w+ of acme:`; !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("diagnosis: got %s, want %q in it", got, want)
	}
}
