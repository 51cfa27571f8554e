//go:build components

package commands_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// ringCA creates a ring's self-signed CA, with its key encrypted by openssl. It also returns the key.
func ringCA(t *testing.T, now time.Time) (dir string, key []byte) {
	t.Helper()
	dir = t.TempDir()
	k, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ring CA"},
		NotBefore: now.Add(-time.Hour), NotAfter: now.Add(90000 * time.Hour), IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, template, template, k.Public(), k)
	if err != nil {
		t.Fatal(err)
	}
	ca, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	if key, err = certificate.EncodeKey(k); err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{"ca.pem": certificate.EncodePEM(ca), "plain.der": key, "pass": []byte("secret\n")} {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command("openssl", "pkcs8", "-topk8", "-v2", "aes-256-cbc", "-inform", "DER", "-in", "plain.der",
		"-passout", "file:pass", "-out", "ca.key")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return dir, key
}

func TestTheCAOfARingIsImportedAndItsKeyIsNeverSeen(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	dir, key := ringCA(t, u.w.Log.Clock.Now())
	args := []string{"ca", "import", "ring", "--key-file", filepath.Join(dir, "ca.key"), "--chain", filepath.Join(dir, "ca.pem"),
		"--region", "eu"}
	if r := u.exits(2, u.run(args...)); !strings.Contains(r.err, "--key-password-file") {
		t.Error(r.err)
	}
	args = append(args, "--key-password-file", filepath.Join(dir, "pass"), "--reason", "it signed the ring")
	u.ok(u.run(append(args, "--dry-run")...))
	u.exits(4, u.run("ca", "get", "ring"))
	r := u.ok(u.run(args...))
	if !strings.Contains(r.out, "eu-1") || !strings.Contains(r.err, "--crl") {
		t.Errorf("%s\n%s", r.out, r.err)
	}
	said := r.out + r.err + u.ok(u.run("ca", "get", "ring", "-o", "json")).out + u.ok(u.run("events", "-o", "json")).out
	if !strings.Contains(said, "it signed the ring") {
		t.Error("the audit does not say why")
	}
	if secret := base64.StdEncoding.EncodeToString(key); strings.Contains(said, secret[60:100]) {
		t.Error("the key was printed")
	}
	var plain bool
	err := u.w.Log.Store.View(t.Context(), func(ctx context.Context, q state.Querier) error {
		return q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM keys WHERE instr(sealed, ?) > 0)`, key[30:60]).Scan(&plain)
	})
	if err != nil || plain {
		t.Errorf("the key stands in the state as it came: %v, %v", plain, err)
	}
}
