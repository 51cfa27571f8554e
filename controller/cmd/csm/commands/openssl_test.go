//go:build components

package commands_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestIssueTellsWhatChangedAndSendsTheRequestAlone(t *testing.T) {
	t.Parallel()
	u, dir := newUser(t), t.TempDir()
	cmd := exec.Command("openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes",
		"-keyout", "app.key", "-out", "app.csr",
		"-subj", "/OU=Payments/CN=web/emailAddress=web@example", "-addext", "subjectAltName=DNS:web.example", "-addext",
		"extendedKeyUsage=serverAuth,clientAuth")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var both []byte // the key before the request, and a byte-order mark before that
	for _, name := range []string{"app.key", "app.csr"} {
		b, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		both = append(both, b...)
	}
	file, out := filepath.Join(dir, "both.pem"), filepath.Join(dir, "out.pem")
	if err := os.WriteFile(file, append([]byte("\xef\xbb\xbf"), both...), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, more := range [][]string{{"--dry-run"}, {"--out", out}} {
		r := u.ok(u.run(append([]string{"certificate", "issue", "--csr", file, "--ca", "internal", "--ttl", "45d", "-o", "json"},
			more...)...))
		var v struct {
			Changes []struct{ Field, Asked string }
		}
		if err := json.Unmarshal([]byte(r.out), &v); err != nil || len(v.Changes) != 1 ||
			v.Changes[0].Asked != "emailAddress=web@example" ||
			!strings.Contains(r.err, "changed: subject: emailAddress=web@example was left out") {
			t.Errorf("%v: %s\n%s", err, r.out, r.err)
		}
	}
	b, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	chain, err := certificate.DecodePEM(b)
	if err != nil {
		t.Fatal(err)
	}
	if d := certificate.Describe(chain[0]); d.Subject != "CN=web,OU=Payments,O=default" || len(d.ExtKeyUsage) != 2 ||
		!d.NotAfter.Equal(u.w.Log.Clock.Now().Add(45*24*time.Hour).UTC().Truncate(time.Second)) {
		t.Errorf("%+v", d)
	}
	u.exits(2, u.run("certificate", "issue", "--csr", file, "--ca", "internal", "--ttl", "soon"))
}

// stockCA makes a CA in the folders that OpenSSL's own configuration expects. Of that file, it only turns on copy_extensions.
const stockCA = `mkdir -p demoCA/newcerts demoCA/private && touch demoCA/index.txt && echo 01 >demoCA/serial
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-384 -sha384 -days 36500 -nodes -subj '/C=DE/ST=Bayern/O=Acme, Inc./CN=Root' \
  -keyout demoCA/private/cakey.pem -out demoCA/cacert.pem
sed 's/^# *copy_extensions/copy_extensions/' "$(openssl version -d | cut -d'"' -f2)/openssl.cnf" >ca.cnf`

func TestStockOpenSSLSignsARequestWithASubject(t *testing.T) {
	t.Parallel()
	n := newOrderingNode(newUser(t), "person")
	shell := func(script string) (string, error) {
		c := exec.CommandContext(t.Context(), "sh", "-ec", script)
		c.Dir = n.path("")
		out, err := c.CombinedOutput()
		return string(out), err
	}
	sign := func() (string, error) {
		n.mustOrder()
		n.prints(0, "ca orders corp --out-dir ~/requests")
		return shell("openssl ca -config ca.cnf -batch -md sha384 -in requests/prod_n1.csr -out n1.pem")
	}
	if out, err := shell(stockCA); err != nil {
		t.Fatalf("make the CA: %v\n%s", err, out)
	}

	if out, err := sign(); err == nil || !strings.Contains(out, "countryName") {
		t.Fatalf("without a subject: got %v, want a refusal for the country:\n%s", err, out)
	}
	n.ok(n.run("ca", "set-signer", "corp", "--signer", "person", "--subject", "/C=DE/ST=Bayern/O=Acme, Inc.", "--yes"))
	if out, err := sign(); err != nil {
		t.Fatalf("with the subject: got %v, want a certificate:\n%s", err, out)
	}
}
