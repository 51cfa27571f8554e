//go:build components

package commands_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// expiringIn returns a self-signed certificate with a lifetime of one year.
func (u user) expiringIn(days int, name string) tls.Certificate {
	public, key, err := ed25519.GenerateKey(nil)
	u.must(err)
	end := u.w.Log.Clock.Now().AddDate(0, 0, days)
	c := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: end.AddDate(-1, 0, 0), NotAfter: end}
	der, err := x509.CreateCertificate(rand.Reader, c, c, public, key)
	u.must(err)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}

func TestAnExpiredFileDoesNotHideTheNextExpiry(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	both := certificate.EncodeDER(u.expiringIn(-900, "ancient").Certificate[0], u.expiringIn(5, "next").Certificate[0])
	u.prints(0, "certificate import --source old "+u.file("old.pem", string(both)))
	u.prints(0, "inventory expiries --kind file", "CN=ancient", "CN=next")
}

func TestTheListHasTheFirstUnreplacedCertificateOfAnApplicationAndEachGateway(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.w.Cluster("prod")
	issue := func(flags string) {
		u.prints(0, "certificate issue --server-key P-384 --ca internal --out "+t.TempDir()+"/a.pem "+flags)
	}
	issue("--dns cql.example --ttl 24h --template server")
	u.prints(0, "gateway create prod/main --host cql.example")
	u.prints(0, "inventory expiries --kind gateway", "cql.example")
	issue("--dns orders.test --ttl 48h")
	issue("--dns shop.test --ttl 72h")
	u.prints(0, "inventory expiries --kind application", "orders.test")
	issue("--dns orders.test --ttl 96h")
	u.prints(0, "inventory expiries --kind application", "shop.test")
}

func TestTheOwnerOfAScanOwnsTheAlertOfItsPorts(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{Certificates: []tls.Certificate{u.expiringIn(5, "web")}}
	server.StartTLS()
	defer server.Close()
	host, port, _ := strings.Cut(server.Listener.Addr().String(), ":")
	u.prints(0, "inventory scan allow "+host+"/32 --yes")
	u.prints(0, "inventory scan create lab "+host+" --owner group:dba --ports "+port)
	u.prints(0, "inventory scan run lab")
	u.must(u.w.Env.Jobs.Claim(t.Context()))
	u.w.WaitForJobs()
	u.prints(0, "inventory expiries --owner group:dba", "scan lab")
	u.w.RunLoop("warn of expiring certificates")
	const alert, scan = "served-certificate-expires", "tenants/default/scans/lab"
	u.prints(0, "notify alerts -o json", alert, scan)
	if owners, err := u.w.Expiries.AlertOwners(t.Context(), alert, scan); !slices.Equal(owners, []string{"group:dba"}) {
		t.Errorf("owners %v, %v", owners, err)
	}
}

func TestAnAttestationAlertsUntilItIsRepeated(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	const attest = "compliance attest pci-dss 7.2.4 --ttl 20d --evidence SEC-412"
	u.prints(0, quickAlerts)
	u.prints(0, "compliance assess")
	u.prints(0, attest)
	u.passDays(16)
	u.settleAlerts()
	t.Log(u.prints(0, "notify alerts", "attestation of pci-dss 7.2.4"))
	u.prints(0, attest)
	u.settleAlerts()
	u.omits("notify alerts", "attestation")
}

func TestALoginThatCannotBeSavedWarnsAndHoldsTheRetire(t *testing.T) {
	t.Parallel()
	u := startController(t, "")
	stuck := strings.Repeat("a", 250) // leaves no room for a temporary name, even for root
	u.must(os.Rename(u.path("ada.pem"), u.path(stuck)))
	u.prints(0, "context set test --cert ~/"+stuck+" --key ~/"+stuck)
	hash := u.find(planHash.String(), u.prints(0, "rotation plan --system"))
	u.prints(0, "rotation start --system --reason yearly --plan "+hash)
	u.awaits("rotation status --system", "→ reissued")
	u.run("doctor") // sends several requests
	u.prints(0, "whoami", "stops working", "write access")
	u.prints(0, "rotation retire --system --dry-run", "[used]")
}
