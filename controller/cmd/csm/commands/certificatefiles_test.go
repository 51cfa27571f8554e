//go:build components

package commands_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// as returns the same user with another client certificate.
func (u user) as(c tls.Certificate) user {
	u.t.Helper()
	home := u.env["HOME"]
	chain, err := certificate.ParseAll(c.Certificate)
	if err != nil {
		u.t.Fatal(err)
	}
	key, err := certificate.EncodeKeyPEM(c.PrivateKey.(crypto.Signer))
	if err != nil {
		u.t.Fatal(err)
	}
	u.env = maps.Clone(u.env)
	u.env["HOME"] = u.t.TempDir()
	u.env["CSM_CONFIG"] = filepath.Join(home, ".config", "csm", "config.yaml")
	u.env["CSM_CERT"] = u.file("other.pem", string(certificate.EncodePEM(chain...)))
	u.env["CSM_KEY"] = u.file("other.key", string(key))
	return u
}

func TestACertificateComesWithAKeyThatCSMMade(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	out := filepath.Join(u.env["HOME"], "app.pem")
	issue := []string{"certificate", "issue", "--server-key", "P-384", "--ca", "internal", "--dns", "app.example"}
	u.says(0, u.run(append(issue, "--dry-run")...), "nothing was changed")
	u.ok(u.run(append(issue, "--out", out)...))
	pair, err := tls.LoadX509KeyPair(out, out)
	if err != nil || len(pair.Certificate) != 2 || pair.Leaf.DNSNames[0] != "app.example" {
		t.Fatalf("%d certificates, %v", len(pair.Certificate), err)
	}
	if info, err := os.Stat(out); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
	finger := certificate.Hex(certificate.Fingerprint(pair.Certificate[0]))
	u.says(2, u.run("certificate", "take-key", finger, "--out", out), "never replaces a file")
	u.says(3, u.run("certificate", "take-key", finger, "--out", out+".2"), "taken by ada on 2026-03-01T12:00:00Z")
	u.says(0, u.run("audit", "search"), "key.export", "private key of")

	// Try several users and formats. No mistake may lose the key.
	u.says(2, u.run(append(issue, "--format", "pkcs12", "--out", out+".p12")...), "--password-file")
	u.says(2, u.run(append(issue, "--format", "pkcs12", "--out", out+".p12", "--password-file", u.file("short", "abc\n"))...),
		"six characters")
	u.says(2, u.run(append(issue, "--csr", out)...), "one of --csr, --server-key and --key")
	u.says(2, u.run("certificate", "issue", "--server-key", "P-384", "--ca", "internal", "--ttl", "1h", "--dns", "x.example"),
		"validity")
	if all := u.ok(u.run("certificate", "keys", "-o", "name")).out; all != "" {
		t.Errorf("keys are left of what was refused: %s", all)
	}
	store := out + ".p12"
	u.ok(u.run(append(issue, "--format", "pkcs12", "--out", store, "--alias", "app", "--password-file", u.file("pass", "changeit\r\n"))...))
	if k, err := keystore.DecodeKeyStore(keystore.PKCS12, u.read(store), []byte("changeit")); err != nil ||
		k.Alias != "app" || len(k.Chain) != 2 {
		t.Errorf("%+v, %v", k, err)
	}
}

func TestAKeyThatWaitsIsTakenByOnePerson(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	bob := u.as(u.w.Admin("bob"))
	viewer, _, _ := u.w.Viewer("eve")
	eve := u.as(viewer)
	issue := func() string {
		t.Helper()
		r := u.ok(u.run("certificate", "issue", "--server-key", "P-521", "--ca", "internal", "--dns", "app.example", "-o", "json"))
		if !strings.Contains(r.err, "csm certificate take-key") {
			t.Errorf("%s", r.err)
		}
		var v struct{ Name string }
		if err := json.Unmarshal([]byte(r.out), &v); err != nil {
			t.Fatal(err)
		}
		return v.Name
	}
	out := filepath.Join(u.env["HOME"], "app.key")
	take := func(name string) []string { return []string{"certificate", "take-key", name, "--key-out", out} }

	name := issue()
	u.says(0, u.run("certificate", "keys"), "waiting", "P-521")
	u.says(3, eve.run(take(name)...), "certificateKey:take")
	weak, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	public, err := x509.MarshalPKIXPublicKey(weak.Public())
	if err != nil {
		t.Fatal(err)
	}
	recipient := u.file("weak.pem", string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})))
	u.says(3, u.run(append(take(name), "--recipient", recipient)...), "weaker")
	u.ok(bob.run(take(name)...))
	if _, err := certificate.DecodeKeyPEM(u.read(out)); err != nil {
		t.Error(err)
	}
	u.says(3, u.run("certificate", "take-key", name, "--out", out+"2"), "taken by bob")

	late := issue()
	u.w.Pass(serverkeys.KeepFor)
	u.says(3, u.run("certificate", "take-key", late, "--out", out+"2"), "the private key was not taken until 2026-03-08")

	u.w.Pass(time.Hour)
	unwanted := issue()
	u.ok(u.run("certificate", "take-key", unwanted, "--discard", "--yes"))
	u.says(3, u.run("certificate", "take-key", unwanted, "--out", out+"2"), "deleted by ada")
	sealed := out + ".cms"
	u.ok(u.run("certificate", "take-key", issue(), "--recipient", u.w.AdaCert, "--key-out", sealed))
	if b, _ := pem.Decode(u.read(sealed)); b == nil || b.Type != "CMS" {
		t.Errorf("%s", u.read(sealed))
	}
}

func TestACertificateIsExportedForOtherSoftware(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	out := filepath.Join(u.env["HOME"], "app.pem")
	u.ok(u.run("certificate", "issue", "--server-key", "P-384", "--ca", "internal", "--dns", "app.example", "--ttl",
		"24h", "--out", out))
	pair, err := tls.LoadX509KeyPair(out, out)
	if err != nil {
		t.Fatal(err)
	}
	finger := certificate.Hex(certificate.Fingerprint(pair.Certificate[0]))[:12]
	pass := u.file("pass", "changeit")
	export := func(args ...string) result {
		t.Helper()
		return u.run(append([]string{"certificate", "export", finger}, args...)...)
	}
	count := func(r result, want int) {
		t.Helper()
		if certs, err := certificate.ReadCertificates([]byte(u.ok(r).out)); err != nil || len(certs) != want {
			t.Errorf("%d certificates, want %d: %v", len(certs), want, err)
		}
	}
	count(export(), 2)
	count(export("--root"), 3)
	count(export("--format", "der"), 1)
	count(export("--format", "pkcs7"), 2)
	count(u.run("ca", "export", "internal"), 1)
	count(u.run("ca", "export", "internal", "--format", "pkcs7"), 1)

	for f, format := range map[string]keystore.Format{"pkcs12": keystore.PKCS12, "jks": keystore.JKS} {
		file := out + "." + f
		u.ok(export("--format", f, "--key-file", out, "--password-file", pass, "--out", file))
		if k, err := keystore.DecodeKeyStore(format, u.read(file), []byte("changeit")); err != nil || len(k.Chain) != 2 {
			t.Errorf("%s: %v", f, err)
		}
	}
	for _, what := range [][]string{{"certificate", "export", finger}, {"ca", "export", "internal"}} {
		file := out + "." + what[0]
		u.ok(u.run(append(what, "--format", "truststore-jks", "--password-file", pass, "--out", file)...))
		if anchors, err := keystore.DecodeTrustStore(keystore.JKS, u.read(file), []byte("changeit")); err != nil ||
			len(anchors) != 1 || !anchors[0].IsCA {
			t.Errorf("%v: %v", what, err)
		}
	}
	u.says(2, export("--format", "pkcs12", "--password-file", pass, "--out", out+".x"), "--key")
	u.says(2, export("--format", "pkcs12", "--key-file", u.w.AdaKey, "--password-file", pass, "--out", out+".x"),
		"does not hold the private key")
	u.says(2, export("--format", "pkcs12", "--key-file", out+".jks", "--password-file", pass, "--out", out+".x"), "--key-password-file")
	u.says(2, export("--format", "pkcs12", "--key-file", out+".jks", "--key-password-file", u.file("wrong", "nottheone"),
		"--password-file", pass, "--out", out+".x"), "does not open")
	u.ok(export("--format", "pem", "--key-file", out+".jks", "--key-password-file", pass, "--out", out+".again"))
	u.says(2, export("--format", "p12"), "pkcs12")
	u.w.Pass(25 * time.Hour)
	u.says(0, export(), "expired")
}

func TestCertificatesOfOtherCAsAreKnown(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	out, pass := filepath.Join(u.env["HOME"], "Trust Store.p12"), u.file("pass", "changeit")
	u.ok(u.run("ca", "export", "internal", "--format", "truststore", "--password-file", pass, "--out", out))
	u.says(2, u.run("certificate", "import", out, "--password-file", u.file("wrong", "nottheone")), "does not open")
	u.says(2, u.run("certificate", "import", out), "--password-file")
	u.says(0, u.run("certificate", "import", out, "--password-file", pass, "--dry-run"), "nothing was changed")
	u.says(0, u.run("certificate", "import", out, "--password-file", pass), "imported 1 certificate as trust-store.p12")
	u.says(0, u.run("certificate", "list", "--found"), "import trust-store.p12", "PKCS12")
	u.ok(u.run("ca", "export", "internal", "--format", "pkcs7", "--out", out+".p7b"))
	u.ok(u.run("certificate", "import", out+".p7b", "--source", "corp"))
	u.says(0, u.run("certificate", "list", "--found", "--filter", "import=corp"), "import corp")
	u.ok(u.run("certificate", "import", "--remove", "corp"))
	if r := u.ok(u.run("certificate", "list", "--found")); strings.Contains(r.out, "corp") {
		t.Errorf("%s", r.out)
	}
	u.says(2, u.run("certificate", "import", pass), "no certificate")
	u.says(2, u.run("certificate", "import", u.file("x.json", "{}")), "no entry")
}
