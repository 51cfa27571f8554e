//go:build components

package commands_test

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/refresh/fileset"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// refreshes runs one check of `csm app refresh`.
func (u user) refreshes(code int, arguments, hook string, parts ...string) {
	u.t.Helper()
	u.says(code, u.run(append(u.words("app refresh --once "+arguments), "--exec", hook)...), parts...)
}

func TestABundleRenewsItselfUntilItIsReplacedOrRevoked(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	u.prints(0, "app create orders --self-renewal=false")
	u.prints(0, "bundle create orders --role shop_reader --ttl 1d --out ~/b.zip")
	u.refreshes(3, "~/b.zip", "true", "csm app update orders --self-renewal")
	u.prints(0, "app update orders --self-renewal")
	u.refreshes(0, "~/b.zip", "false", "the files are current")
	first, record := unzip(t, u.path("b.zip")), u.prints(0, "bundle get orders-prod -o json")
	u.file("copy.zip", string(u.read(u.path("b.zip"))))
	u.must(os.Chmod(u.path("b.zip"), 0o640))

	u.w.Pass(20 * time.Hour)
	u.refreshes(8, "~/b.zip", "false", "the hook failed")
	u.prints(0, "bundle get orders-prod -o json", u.find(`"certificate": "(.*)"`, record))
	u.prints(0, "inventory expiries --renewed-by person", "bundle orders-prod")
	u.refreshes(0, "~/b.zip", "true", "ran the hook")
	u.prints(0, "inventory expiries --renewed-by csm", "bundle orders-prod")
	u.omits("inventory expiries --kind application", "CN=bundle_")
	u.refreshes(0, "~/copy.zip", "true")
	second := unzip(t, u.path("b.zip"))
	if second["cert"] == first["cert"] || second["cert.pfx"] == first["cert.pfx"] || second["config.json"] != first["config.json"] ||
		second["key"] == first["key"] || unzip(t, u.path("copy.zip"))["key"] == second["key"] {
		t.Error("the file and its copy must each get a new key and certificate, and keep the login")
	}
	if info, err := os.Stat(u.path("b.zip")); err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("the mode was lost: %v", err)
	}

	u.w.Pass(5 * time.Hour)
	u.w.RunLoop("end bundles")
	u.refreshes(0, "~/b.zip --force", "true", "ran the hook")
	u.prints(0, "bundle renew orders-prod --out ~/next.zip")
	u.refreshes(3, "~/b.zip", "true", "was replaced")
	u.prints(0, "bundle revoke orders-prod --yes")
	u.refreshes(3, "~/next.zip", "true", "has ended")
	u.w.RunLoop("end bundles")
	if out := u.prints(0, "certificate search bundle_orders"); strings.Count(out, "revoked") < 4 {
		t.Errorf("an earlier certificate of the version is not revoked:\n%s", out)
	}
}

func TestABundleLastsAYearUntilItsHostRenewsIt(t *testing.T) {
	t.Parallel()
	u, _ := withDatabase(t)
	u.prints(0, "app create orders", "self-renewal:  yes")
	u.prints(0, "bundle create orders --role shop_reader --out ~/b.zip")
	u.prints(0, "bundle get orders-prod", "(in 364d)")

	u.refreshes(0, "~/b.zip --force", "true", "ran the hook")
	u.prints(0, "bundle get orders-prod", "(in 29d)")
	u.refreshes(0, "~/b.zip", "false", "the files are current")
}

func TestStoresRenewThemselvesUntilAnyOfTheirCertificatesIsRevoked(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.file("pass", "changeit")
	u.prints(0, "app create sidecar --dns n1.example --ca internal --self-renewal")
	id := u.onlyID("certificate issue --app sidecar --profile server --server-key P-384 --out ~/cert.pem --key-out ~/key.pem")
	export := "certificate export " + id + " --password-file ~/pass "
	u.prints(0, export+"--format pkcs12 --alias https --key-file ~/key.pem --out ~/keys.p12")
	u.prints(0, export+"--format truststore-jks --out ~/trust.jks")
	const files = "~/cert.pem ~/key.pem ~/keys.p12 ~/trust.jks --password-file ~/pass"
	u.refreshes(2, "~/keys.p12", "true", "--password-file")
	u.refreshes(2, "~/cert.pem", "true", "private key")

	before := u.read(u.path("cert.pem"))
	u.refreshes(0, files+" --force", `test -z "$CSM_NEW_CA"`, "ran the hook")
	u.prints(0, "ca create next --region eu")
	u.prints(0, "app update sidecar --ca next")
	u.refreshes(0, files, `test "$CSM_NEW_CA" = 1`, "ran the hook")
	keys, err := keystore.DecodeKeyStore(keystore.PKCS12, u.read(u.path("keys.p12")), []byte("changeit"))
	u.must(err)
	trusted, err := keystore.DecodeTrustStore(keystore.JKS, u.read(u.path("trust.jks")), []byte("changeit"))
	u.must(err)
	if leaf := keys.Leaf(); keys.Alias != "https" || len(trusted) != 2 || leaf.VerifyHostname("n1.example") != nil ||
		!strings.Contains(leaf.Issuer.String(), "next") || bytes.Equal(before, u.read(u.path("cert.pem"))) {
		t.Errorf("alias %q, %d anchors, names %v, issuer %s", keys.Alias, len(trusted), leaf.DNSNames, leaf.Issuer)
	}
	u.prints(0, "certificate revoke "+id+" --yes")
	u.refreshes(3, files, "true", "is revoked")
}

func TestOverlappingRenewalsTakeTurns(t *testing.T) {
	t.Parallel()
	u := withSelfRenewal(t)
	u.prints(0, "certificate issue --app orders --server-key P-384 --out ~/cert.pem --key-out ~/key.pem")

	unlock, err := fileset.Lock(t.Context(), []string{u.path("key.pem")})
	u.must(err)
	u.refreshes(5, "~/cert.pem ~/key.pem --force --timeout 1ms", "true", "another program is renewing")
	unlock()

	// The hook fails if another hook runs at the same time.
	hook := fmt.Sprintf("mkdir %[1]s && rmdir %[1]s", u.path("running"))
	var runs sync.WaitGroup
	for _, files := range []string{"~/cert.pem ~/key.pem", "~/key.pem ~/cert.pem", "~/cert.pem ~/key.pem"} {
		runs.Go(func() { u.refreshes(0, files+" --force", hook, "ran the hook") })
	}
	runs.Wait()

	_, err = tls.LoadX509KeyPair(u.path("cert.pem"), u.path("key.pem"))
	u.must(err)
}
