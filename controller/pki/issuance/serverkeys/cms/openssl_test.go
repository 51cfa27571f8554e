//go:build components

package cms_test

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/serverkeys/cms"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

func TestOpensslOpensWhatIsSealed(t *testing.T) {
	const secret = "-----BEGIN PRIVATE KEY-----\nnot really\n-----END PRIVATE KEY-----\n"
	for _, alg := range algorithm.All() {
		key, err := algorithm.Generate(alg, rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		file, public, cert := recipient(t, key, time.Now().Add(time.Hour))
		for what, form := range map[string][]byte{"public key": public, "certificate": cert} {
			r, err := cms.ParseRecipient(form, time.Now())
			if err != nil {
				t.Fatal(alg, what, err)
			}
			sealed, err := r.Seal([]byte(secret))
			if err != nil {
				t.Fatal(alg, what, err)
			}
			path := filepath.Join(t.TempDir(), "sealed.pem")
			if err := os.WriteFile(path, sealed, 0o600); err != nil {
				t.Fatal(err)
			}
			args := []string{"cms", "-decrypt", "-inform", "PEM", "-in", path, "-inkey", file}
			if what == "certificate" {
				recip := filepath.Join(t.TempDir(), "cert.pem")
				if err := os.WriteFile(recip, cert, 0o600); err != nil {
					t.Fatal(err)
				}
				if out, err := exec.Command("openssl", append(args, "-recip", recip)...).CombinedOutput(); err != nil ||
					string(out) != secret {
					t.Errorf("%s, %s, named: %v: %s", alg, what, err, out)
				}
			}
			if out, err := exec.Command("openssl", args...).CombinedOutput(); err != nil || string(out) != secret {
				t.Errorf("%s, %s: %v: %s", alg, what, err, out)
			}
		}
	}
}
