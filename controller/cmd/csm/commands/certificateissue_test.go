//go:build components

package commands_test

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestAKeyThatCannotSignARequestIsProvedByAChallenge(t *testing.T) {
	t.Parallel()
	u, dir := newUser(t), t.TempDir()
	file := func(name string, k algorithm.Key) string {
		key, err := algorithm.Generate(k, rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		der, err := certificate.EncodeKey(key)
		if err != nil {
			t.Fatal(err)
		}
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	issue := func(key string, more ...string) result {
		return u.run(append([]string{"certificate", "issue", "--ca", "internal", "--subject", "inbox", "--key-file", key}, more...)...)
	}
	for _, k := range []algorithm.Key{algorithm.MLKEM512, algorithm.MLKEM768, algorithm.MLKEM1024} {
		key := file(string(k), k)
		u.ok(issue(key, "--dry-run"))
		chain, err := certificate.DecodePEM([]byte(u.ok(issue(key)).out))
		if err != nil {
			t.Fatal(err)
		}
		d := certificate.Describe(chain[0])
		if d.Subject != "CN=inbox,O=default" || len(d.ExtKeyUsage) != 0 || chain[0].KeyUsage != x509.KeyUsageKeyEncipherment ||
			algorithm.Name(certificate.KeyOf(chain[0])) != string(k) {
			t.Errorf("%+v", d)
		}
	}
	u.says(2, issue(file("signs", algorithm.MLDSA44)), "make a request with it")
	u.says(2, issue(file("classical", algorithm.P384)), "make a request with it")
}
