//go:build components

package ceremony

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestOpenSSLAndJavaReadWhatAHybridRootSigns(t *testing.T) {
	m := made(t)
	issuer, err := m.sign(request(t, "root eu-west 1", algorithm.MLDSA65))
	must(t, err)
	serial := strings.TrimSpace(strings.TrimPrefix(run(t, m.dir, "openssl x509 -noout -serial -in "+issuer), "serial="))
	crl, err := m.sign(list(fmt.Sprintf("{number: 1, date: 2026-03-14, days: 365, revoked: [{serial: \"%s\", date: 2026-03-14, reason: cACompromise}]}", serial)))
	must(t, err)
	out := run(t, m.dir, fmt.Sprintf(`
openssl verify -x509_strict -CAfile root/root.pem -attime %d %s
openssl crl -in %s -CAfile root/root.pem -noout -text
keytool -printcert -file %[2]s
keytool -printcrl -file %[3]s
keytool -importcert -noprompt -file root/root.pem -keystore trust.p12 -storepass changeit`, day0.Add(time.Hour).Unix(), issuer, crl))
	for _, word := range []string{": OK", "verify OK", "CA Compromise", "CN=root eu-west 1", "Certificate was added"} {
		if !strings.Contains(out, word) {
			t.Errorf("%q is missing in:\n%s", word, out)
		}
	}
	b, err := os.ReadFile(issuer)
	must(t, err)
	chain, err := certificate.DecodePEM(b)
	must(t, err)
	must(t, certificate.CheckAlternative(chain[0].RawTBSCertificate, m.root()))
	must(t, authority.CheckInstalled(append(chain, m.root()), day0.Add(time.Hour)))
	r, err := Verify(m.path("root"))
	must(t, err)
	if len(r.Lines) != 13 || r.Rehearsal {
		t.Errorf("%+v", r)
	}
}

func TestARootOfOpenSSLGetsACrossCertificateWithItsSubjectKeyAndKeyIdentifier(t *testing.T) {
	m := made(t)
	run(t, m.dir, `
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -keyout other.key -out other.pem -subj '/O=Other/CN=Other Root' -days 3650 -sha384 -addext subjectKeyIdentifier=0102030405 2>/dev/null
openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -keyout leaf.key -subj /CN=leaf -out leaf.csr 2>/dev/null
printf 'authorityKeyIdentifier=keyid\nsubjectAltName=DNS:leaf.example\n' > leaf.ext
openssl x509 -req -in leaf.csr -CA other.pem -CAkey other.key -CAcreateserial -days 30 -sha384 -extfile leaf.ext -out leaf.pem 2>/dev/null`)
	m.now = time.Now() // openssl has no other clock
	o, err := ReadOrder(CrossSigned, m.path("other.pem"))
	must(t, err)
	_, err = m.sign(o)
	wantReason(t, err, "not-in-plan")
	m.plan += "  cross:\n    - {sha256: \"" +
		strings.TrimSpace(run(t, m.dir, "openssl x509 -in other.pem -noout -fingerprint -sha256")) + "\", days: 365, path_length: 1}\n"
	cross, err := m.sign(o) // a later plan has another rule
	must(t, err)
	if out := run(t, m.dir,
		"openssl verify -x509_strict -CAfile root/root.pem -untrusted "+cross+" leaf.pem"); !strings.Contains(out, "OK") {
		t.Error(out)
	}
	if a, b := run(t, m.dir, "openssl x509 -noout -subject -pubkey -ext subjectKeyIdentifier -in other.pem"), run(t, m.dir,
		"openssl x509 -noout -subject -pubkey -ext subjectKeyIdentifier -in "+cross); a != b {
		t.Errorf("%s\n%s", a, b)
	}
	_, err = Verify(m.path("root"))
	must(t, err)
}

func TestAStaleListRequestIsRefused(t *testing.T) {
	m := made(t)
	issuer, err := m.sign(request(t, "root eu-west 1", ""))
	must(t, err)
	serial := strings.TrimSpace(strings.TrimPrefix(run(t, m.dir, "openssl x509 -noout -serial -in "+issuer), "serial="))
	entry := "revoked: [{serial: \"" + serial + "\", date: 2026-03-14}]"
	_, err = m.sign(list("{number: 1, date: 2026-03-14, days: 90, " + entry + "}"))
	must(t, err)
	m.now = day0.Add(60 * day)
	for text, reason := range map[string]string{
		"{number: 1, date: 2026-05-13, days: 90, " + entry + "}":                                 "stale-crl-request",
		"{number: 3, date: 2026-05-13, days: 90, " + entry + "}":                                 "stale-crl-request",
		"{number: 2, date: 2026-03-20, days: 90, " + entry + "}":                                 "stale-crl-request",
		"{number: 2, date: 2026-05-13, days: 90}":                                                "stale-crl-request", // what was revoked stays so
		"{number: 2, date: 2026-05-13, days: 90, revoked: [{serial: \"0a\", date: 2026-05-13}]}": "unknown-serial",
	} {
		_, err := m.sign(list(text))
		wantReason(t, err, reason)
	}
	_, err = m.sign(list("{number: 2, date: 2026-05-13, days: 90, " + entry + "}"))
	must(t, err)
}
