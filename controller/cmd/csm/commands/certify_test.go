//go:build components

package commands_test

import (
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestOneAuthoritySignsAnotherByHandAndInOneStep(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	u.ok(u.run("ca", "create", "corp", "--levels", "2"))
	csr := u.file("prod.csr", u.ok(u.run("ca", "csr", "prod", "--region", "eu")).out)
	sign := []string{"ca", "sign", "corp", "--csr", csr, "--permit", "DNS:corp.example,IP:10.0.0.0/8"}
	shown := u.ok(u.run(append(sign, "--dry-run")...)).out
	for _, want := range []string{"prod eu 1", "corp/issuers/root", "DNS:corp.example, IP:10.0.0.0/8"} {
		if !strings.Contains(shown, want) {
			t.Errorf("the dry run does not show %s:\n%s", want, shown)
		}
	}
	signed := u.ok(u.run(sign...))
	u.ok(u.run("ca", "install", "prod", "--chain", u.file("prod.pem", signed.out)))
	_, name, _ := strings.Cut(signed.err, "recorded as ")
	if got := u.ok(u.run("certificate", "get", strings.TrimSpace(name))).out; !strings.Contains(got, "corp") {
		t.Errorf("the ledger says %s", got)
	}

	// The third level, in one step, under an issuing CA.
	u.ok(u.run("ca", "create", "team", "--region", "eu", "--parent", "ca:prod/eu-1"))
	leaf := u.ok(u.run("certificate", "issue", "--ca", "team", "--csr", u.file("n1.csr", u.w.CSR("n1.corp.example")))).out
	chain, err := certificate.DecodePEM([]byte(leaf))
	if err != nil || len(chain) != 3 {
		t.Fatalf("%d certificates, %v", len(chain), err)
	}
	if r := u.run("certificate", "issue", "--ca", "team", "--csr", u.file("n2.csr", u.w.CSR("n2.other.example"))); r.code != 3 ||
		!strings.Contains(r.err, "does not permit") {
		t.Errorf("a name that the second level excludes: exit %d, %s", r.code, r.err)
	}
	if r := u.run("ca", "create", "deep", "--region", "eu", "--parent", "ca:team/eu-1"); r.code != 3 ||
		!strings.Contains(r.err, "--levels") {
		t.Errorf("a fourth level: exit %d, %s", r.code, r.err)
	}
	u.exits(4, u.run("ca", "get", "deep"))
	u.exits(4, u.run("ca", "create", "deep", "--region", "eu", "--parent", "ca:none"))

	// Another tenant, and the other signatures: directly below a hybrid root.
	u.prints(0, "tenant create acme")
	u.ok(u.run("ca", "create", "apart", "-T", "acme", "--region", "eu", "--parent", "ca:tenants/default/authorities/corp"))
	if got := u.ok(u.run("ca", "get", "apart", "-T", "acme")).out; !strings.Contains(got, "ML-DSA-65") {
		t.Errorf("the issuing CA of the other tenant: %s", got)
	}

	root := u.file("root.pem", u.ok(u.run("ca", "chain", "internal", "--anchors")).out)
	cross, err := certificate.DecodePEM([]byte(u.ok(u.run("ca", "cross-sign", "corp", "--certificate", root, "--path-length", "1")).out))
	if err != nil || len(cross) != 2 || !strings.Contains(cross[0].Subject.CommonName, "internal") ||
		!strings.Contains(cross[0].Issuer.CommonName, "corp") {
		t.Fatalf("the cross-certificate: %v, %v", cross, err)
	}

	// The reverse case: the CA whose root was cross-signed stores the certificate and gives it to servers.
	file := u.file("cross.pem", string(certificate.EncodePEM(cross...)))
	u.ok(u.run("ca", "install", "internal", "--cross", "--chain", file, "--dry-run"))
	if got := u.ok(u.run("ca", "chain", "internal", "--cross")).out; strings.TrimSpace(got) != "" {
		t.Errorf("a dry run kept %s", got)
	}
	u.ok(u.run("ca", "install", "internal", "--cross", "--chain", file))
	if got := u.ok(u.run("ca", "chain", "internal", "--cross")).out; got != string(certificate.EncodePEM(cross[0])) {
		t.Errorf("a server would send %s", got)
	}
	if r := u.run("ca", "install", "corp", "--cross", "--chain", file); !strings.Contains(r.err, "not for the name and the key") {
		t.Errorf("a cross-certificate of another CA: %s", r.err)
	}
	u.says(0, u.run("ca", "cross-remove", "internal", certificate.Describe(cross[0]).SHA256[:8], "--reason", "over", "-o", "json"), "deleted")
	if got := u.ok(u.run("ca", "chain", "internal", "--cross")).out; strings.TrimSpace(got) != "" {
		t.Errorf("it was not removed: %s", got)
	}
}
