//go:build linux && components

package postquantum

import (
	"bytes"
	"context"
	"encoding/hex"
	"os"
	"path/filepath"
	"testing"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance/challenge"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// openRing seals nothing: here only the other side counts.
type openRing struct{}

func (openRing) SealFor(_ context.Context, _, _ string, s keyring.Secret) ([]byte, error) {
	return bytes.Clone(s.Reveal()), nil
}
func (openRing) Open(_ context.Context, _ string, b []byte) (keyring.Secret, error) {
	return keyring.NewSecret(bytes.Clone(b)), nil
}

// TestOpenSSLProvesAKeyOfMLKEM answers as controller/pki/authority/README.md says for programs that ask over REST.
func TestOpenSSLProvesAKeyOfMLKEM(t *testing.T) {
	tier.Full(t)
	program, dir := openssl(t), t.TempDir()
	for _, name := range []string{"ML-KEM-512", "ML-KEM-768", "ML-KEM-1024"} {
		thirdparty.Run(t, dir, program, "genpkey", "-algorithm", name, "-out", "kem.key")
		thirdparty.Run(t, dir, program, "pkey", "-in", "kem.key", "-pubout", "-out", "kem.pub")
		public, err := os.ReadFile(filepath.Join(dir, "kem.pub"))
		if err != nil {
			t.Fatal(err)
		}
		spki, _ := certificate.FindPublicKey(public)
		c := challenge.New(openRing{}, clockwork.NewRealClock())
		asked, err := c.Pose(t.Context(), "default", spki)
		if err != nil {
			t.Fatal(err)
		}
		for file, data := range map[string][]byte{"ciphertext": asked.Ciphertext, "challenge": asked.Token} {
			if err := os.WriteFile(filepath.Join(dir, file), data, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		thirdparty.Run(t, dir, "sh", "-euc", `"$0" pkeyutl -decap -inkey kem.key -in ciphertext -secret secret
"$0" mac -digest SHA256 -macopt hexkey:$(od -An -v -tx1 secret | tr -d ' \n') -binary -in challenge -out answer HMAC`, program)
		answer, err := os.ReadFile(filepath.Join(dir, "answer"))
		if err == nil {
			err = c.Check(t.Context(), "default", spki, asked.Token, answer)
		}
		if err != nil {
			t.Errorf("%s: %v (%s)", name, err, hex.EncodeToString(answer))
		}
	}
}
