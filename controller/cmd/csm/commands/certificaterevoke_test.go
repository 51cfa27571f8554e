//go:build components

package commands_test

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// issued issues an application certificate, and returns its file and csm's description of it.
func (u user) issued(csr string) (file string, c map[string]any) {
	u.t.Helper()
	dir := u.t.TempDir()
	request, file := filepath.Join(dir, "app.csr"), filepath.Join(dir, "app.pem")
	if err := os.WriteFile(request, []byte(csr), 0o600); err != nil {
		u.t.Fatal(err)
	}
	out := u.ok(u.run("certificate", "issue", "--csr", request, "--ca", "internal", "--out", file, "-o", "json")).out
	if err := json.Unmarshal([]byte(out), &c); err != nil {
		u.t.Fatalf("%v: %s", err, out)
	}
	return file, c
}

func (u user) reason(c map[string]any) any {
	u.t.Helper()
	var now map[string]any
	if err := json.Unmarshal([]byte(u.ok(u.run("certificate", "get", c["name"].(string), "-o", "json")).out), &now); err != nil {
		u.t.Fatal(err)
	}
	return now["revokeReason"]
}

func TestACertificateIsRevokedBySerialThenForAGraverReason(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	_, c := u.issued(u.w.CSR("app.example"))
	serial := c["serial"].(string)
	u.ok(u.run("certificate", "revoke", "serial="+strings.ToUpper(serial), "--why", "superseded", "--reason", "INC-7", "--yes"))
	if events := u.auditEntries("--action", "certificate.revoke"); len(events) != 1 || events[0].Reason != "INC-7" {
		t.Errorf("the audit log has %+v", events)
	}
	r := u.ok(u.run("certificate", "revoke", "0x"+serial, "--why", "keyCompromise", "--yes"))
	if got := u.reason(c); got != "keyCompromise" || !strings.Contains(r.err, "revoked before") {
		t.Errorf("%v; %s", got, r.err)
	}
	u.exits(4, u.run("certificate", "revoke", "0x0102030405", "--yes"))
	u.exits(2, u.run("certificate", "revoke", "--yes"))
	u.exits(2, u.run("certificate", "revoke", serial, "--public-key", serial, "--yes"))
}

func TestEveryCertificateOfAKeyIsRevoked(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	csr := u.w.CSR("app.example")
	file, one := u.issued(csr)
	_, two := u.issued(csr)
	_, other := u.issued(u.w.CSR("other.example"))
	if r := u.ok(u.run("certificate", "revoke", "--public-key", file, "--why", "keyCompromise", "--yes")); !strings.Contains(r.out,
		"2 certificates") {
		t.Errorf("%s", r.out)
	}
	if u.reason(one) != "keyCompromise" || u.reason(two) != "keyCompromise" || u.reason(other) != nil {
		t.Errorf("%v, %v, %v", u.reason(one), u.reason(two), u.reason(other))
	}
	u.exits(4, u.run("certificate", "revoke", "--public-key", one["keySha256"].(string), "--why", "keyCompromise", "--yes"))
	private := filepath.Join(t.TempDir(), "key.pem")
	if err := os.WriteFile(private, []byte("-----BEGIN PRIVATE KEY-----\nMAA=\n-----END PRIVATE KEY-----\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if r := u.run("certificate", "revoke", "--public-key", private, "--yes"); r.code != 2 || !strings.Contains(r.err, "openssl pkey") {
		t.Errorf("%+v", r)
	}
}

func TestRevokingAllOfAnIssuerNeedsItsPlan(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	_, one := u.issued(u.w.CSR("app.example"))
	issuer := one["issuer"].(string)
	revoke := []string{"certificate", "revoke", "--issuer", issuer, "--why", "superseded"}
	u.exits(3, u.run(append(revoke, "--yes")...))
	planned := func() string {
		r := u.ok(u.run(append(revoke, "--dry-run")...))
		hash := regexp.MustCompile(`--plan ([0-9a-f]{16})`).FindStringSubmatch(r.err)
		if hash == nil || u.reason(one) != nil {
			t.Fatalf("%+v", r)
		}
		return hash[1]
	}
	old := planned()
	_, two := u.issued(u.w.CSR("other.example"))
	u.exits(6, u.run(append(revoke, "--plan", old)...)) // the selection has changed
	u.ok(u.run(append(revoke, "--plan", planned())...))
	if u.reason(one) != "superseded" || u.reason(two) != "superseded" {
		t.Errorf("%v, %v", u.reason(one), u.reason(two))
	}
	u.exits(4, u.run("certificate", "revoke", "--issuer", "internal/none", "--dry-run"))
}

func TestALongListIsPrintedPageByPage(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	for range 3 {
		u.issued(u.w.CSR("app.example"))
	}
	all := u.ok(u.run("certificate", "list", "--limit", "0", "-o", "jsonl")).out
	if n := strings.Count(all, "\n"); n < 4 ||
		strings.Count(u.ok(u.run("certificate", "list", "--limit", "2", "-o", "jsonl")).out, "\n") != 2 {
		t.Errorf("%d lines: %s", n, all)
	}
	for line := range strings.Lines(all) {
		if !json.Valid([]byte(line)) {
			t.Errorf("%q", line)
		}
	}
	if r := u.run("certificate", "list", "--limit", "0", "-o", "jsonl", "--timeout", "1ns"); r.code != 5 || r.out != "" {
		t.Errorf("%+v", r)
	}
}

func TestTheLengthOfACommonNameIsCountedInCharacters(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	name := strings.Repeat("я", 64)
	der, err := x509.CreateCertificateRequest(rand.Reader,
		&x509.CertificateRequest{Subject: pkix.Name{CommonName: name}, DNSNames: []string{"pay.example"}}, key)
	if err != nil {
		t.Fatal(err)
	}
	if _, c := u.issued(string(certificate.EncodeRequest(der))); !strings.Contains(c["subject"].(string), name) {
		t.Errorf("subject %s", c["subject"])
	}
}
