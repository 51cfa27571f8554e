package requests_test

import (
	"crypto"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/accessapi"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
)

const day = 24 * time.Hour

// renewalBody returns a renewal request for the certificate's own key.
func renewalBody(t *testing.T, c tls.Certificate) string {
	der, err := certificate.NewRequest(c.PrivateKey.(crypto.Signer), certificate.Names{})
	if err != nil {
		t.Fatal(err)
	}
	b, err := json.Marshal(map[string]string{"csr": base64.StdEncoding.EncodeToString(der)})
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestAViewerSeesAndIsRefusedByTheNameOfThePermission(t *testing.T) {
	w := resttest.New(t, nil)
	w.Cluster("prod")
	own, _, _ := w.Viewer("nagios")
	v := as(t, w, &own)
	for _, path := range []string{"/v1/system", "/v1/whoami", "/v1/system/authorities/system",
		"/v1/tenants/default/authorities", "/v1/tenants/default/clusters/-/nodes",
		"/v1/tenants/default/clusters/prod", "/v1/tenants/default/certificates", "/v1/system/controllers"} {
		if got := v.get(path); got.status != http.StatusOK {
			t.Errorf("%s: %d %s", path, got.status, got.body)
		}
	}
	for _, path := range []string{"/v1/system/controllerJoinTokens", "/v1/system/backups", "/v1/tenants/default/clusters/prod/joinTokens"} {
		v.refused(403, "not-allowed", v.get(path))
	}
	for _, path := range []string{"/v1/tenants/default/clusters/prod/joinTokens",
		"/v1/tenants/default/clusters/prod:freeze?validateOnly=true", "/v1/system:verify",
		"/v1/tenants/default/certificates:issue?validateOnly=true", "/v1/system:freeze"} {
		v.refused(403, "not-allowed", v.do("POST", path, `{}`))
	}
}

func TestAViewersCertificateIsRenewedUntilItIsRevoked(t *testing.T) {
	w := resttest.New(t, nil)
	own, _, _ := w.Viewer("nagios")
	v := as(t, w, &own)
	renew := func() answer { return v.do("POST", "/v1/whoami:renew", renewalBody(t, own)) }
	take := func(a answer) {
		t.Helper()
		var got accessapi.RenewedIdentity
		if a.status != http.StatusOK || json.Unmarshal(a.body, &got) != nil {
			t.Fatalf("%d %s", a.status, a.body)
		}
		chain, err := certificate.DecodePEM([]byte(got.Certificate))
		if err != nil || !got.CertificateEnd.Equal(chain[0].NotAfter) || got.CertificateEnd.Sub(w.Log.Clock.Now()) < 29*day {
			t.Fatalf("%v %v", got.CertificateEnd, err)
		}
		own = tls.Certificate{Certificate: certificate.Raw(chain), PrivateKey: own.PrivateKey}
		v = as(t, w, &own)
	}
	if a := v.get("/v1/whoami"); a.header.Get(rest.HeaderRenew) != "" {
		t.Error("a new certificate is to be renewed")
	}
	w.Pass(11 * day)
	if a := v.get("/v1/whoami"); a.header.Get(rest.HeaderRenew) == "" {
		t.Error("a third of its life is over, and no message says so")
	}
	first := renew()
	take(first)
	if again := renew(); string(again.body) != string(first.body) {
		t.Error("a second certificate on the same day")
	}
	if a := v.get("/v1/whoami"); a.status != 200 || a.header.Get(rest.HeaderRenew) != "" {
		t.Errorf("with the new one: %d %v", a.status, a.header)
	}

	w.Pass(200 * day)
	v.refused(401, "untrusted-peer", v.get("/v1/whoami"))
	take(renew())
	if a := v.get("/v1/whoami"); a.status != 200 {
		t.Errorf("after a long absence: %s", a.body)
	}
	other := w.Identity(identity.AdminID(resttest.TrustDomain, "nagios"))
	v.refused(403, "another-key", v.do("POST", "/v1/whoami:renew", renewalBody(t, other)))

	if err := w.People.RevokeAdmin(t.Context(), "nagios", "test", "lost"); err != nil {
		t.Fatal(err)
	}
	v.refused(403, "admin-revoked", renew())
	w.Pass(211 * day)
	v.refused(401, "untrusted-peer", renew())
}

func TestAControllerWhoseClockIsWrongSendsPeopleElsewhere(t *testing.T) {
	var wrong error
	w := resttest.New(t, func(d *rest.Deps, _ *server.Services) { d.JudgeClock = func() error { return wrong } })
	ada := as(t, w, &w.Ada)
	wrong = fault.New(fault.Unavailable, "clock-skew", "the clock of csm1 differs").Do("set the clocks")
	ada.ok(200, ada.get("/v1/whoami"))
	w.Pass(31 * day) // by its clock the certificate has expired
	ada.refused(503, "clock-skew", ada.get("/v1/whoami"))
	wrong = nil
	ada.refused(401, "untrusted-peer", ada.get("/v1/whoami"))
}
