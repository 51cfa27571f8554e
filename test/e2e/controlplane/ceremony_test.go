//go:build linux && components

package controlplane_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

// TestTheScriptOfTheRootCeremonyLeadsToARing follows docs/guides/ceremony.md as it stands, with media below a folder:
// from the key of the witness to a store that an agent wrote and that openssl verifies against the new root.
func TestTheScriptOfTheRootCeremonyLeadsToARing(t *testing.T) {
	tier.Full(t)
	t.Parallel()
	w, c := under(t, "offline")
	media := t.TempDir()
	for _, name := range []string{"alice", "bob", "carol", "dora", "transfer", "copy1", "copy2"} {
		if err := os.Mkdir(filepath.Join(media, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	c.Words, c.Printed = map[string]string{"/media": media}, manual.ReadAloud
	script, _, _ := strings.Cut(string(manual.Read(t, "guides/ceremony.md")), "## What to keep")
	for _, b := range manual.Page(script).Blocks("sh", "yaml") {
		if b.Language == "yaml" {
			w.must(os.WriteFile(filepath.Join(c.Dir, "root.yaml"), []byte(c.Fill(b.Text)), 0o600))
			continue
		}
		if out := c.Follow(t, b); strings.Contains(b.Text, "verify") && !strings.Contains(out, "everything is in order") {
			t.Errorf("%s: %s", b.Text, out)
		}
	}
	w.must(w.cluster("prod"))
	h := w.host("n1")
	h.installed()
	out := c.run(fmt.Sprintf(`
openssl pkcs12 -in %[1]s/keystore.p12 -passin pass:changeit -nokeys -clcerts -out leaf.pem
openssl pkcs12 -in %[1]s/keystore.p12 -passin pass:changeit -nokeys -cacerts -out above.pem
openssl verify -x509_strict -purpose sslserver -CAfile root-2026/root.pem -untrusted above.pem leaf.pem
openssl crl -in %[2]s/transfer/*-crl-1.crl -CAfile root-2026/root.pem -noout
openssl x509 -in leaf.pem -outform DER > leaf.der
openssl x509 -in above.pem -outform DER | cat leaf.der - | wc -c`, h.stores, media))
	lines := strings.Fields(out)
	size, err := strconv.Atoi(lines[len(lines)-1])
	if !strings.Contains(out, "leaf.pem: OK") || !strings.Contains(out, "verify OK") || err != nil || size < 8<<10 ||
		size > keystore.MaxSentChain {
		t.Errorf("%d bytes are sent: %s", size, out)
	}
}
