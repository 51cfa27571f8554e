//go:build components

package commands_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"
)

// bundle is PEM of n certificates, each after some lines of notes.
func bundle(t *testing.T, n int) string {
	t.Helper()
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	for i := range n {
		c := &x509.Certificate{SerialNumber: big.NewInt(int64(i + 1)), Subject: pkix.Name{CommonName: fmt.Sprint("partner", i)},
			NotAfter: time.Now().Add(time.Hour)}
		der, err := x509.CreateCertificate(rand.Reader, c, c, public, key)
		if err != nil {
			t.Fatal(err)
		}
		out.WriteString(strings.Repeat("# notes\n", 20))
		out.Write(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	return out.String()
}

func TestAnImportTakesAnyNumberOfCertificates(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	found := func() int {
		return strings.Count(u.ok(u.run("certificate", "list", "--found", "--limit", "0", "-o", "jsonl")).out, "\n")
	}
	large, small := u.file("large.pem", bundle(t, 2100)), u.file("small.pem", bundle(t, 2))
	u.ok(u.run("certificate", "import", small, "--source", "corp"))
	u.says(0, u.run("certificate", "import", large, "--source", "corp", "--dry-run"), "nothing was changed")
	u.says(0, u.run("certificate", "import", large, "--source", "corp"), "imported 2100 certificates")
	if n := found(); n != 2100 {
		t.Errorf("%d certificates are listed", n)
	}
	u.ok(u.run("certificate", "import", small, "--source", "corp"))

	// An import in parts that another one overtakes is refused, and leaves nothing behind.
	block, _ := pem.Decode([]byte(bundle(t, 1)))
	part := func(rest string) result {
		body := fmt.Sprintf(`{"source": "corp", "certificates": [{"der": %q}], "part": {"batch": "a"%s}}`,
			base64.StdEncoding.EncodeToString(block.Bytes), rest)
		return u.run("api", "POST", "/v1/tenants/default/foundCertificates:import", "-f", u.file("body.json", body))
	}
	u.ok(part(""))
	u.ok(u.run("certificate", "import", small, "--source", "corp"))
	u.says(6, part(`, "before": 1, "last": true`), "another import")
	if n := found(); n != 2 {
		t.Errorf("%d certificates are listed", n)
	}
}

func TestAFileIsSentAsTypedOrRefused(t *testing.T) {
	t.Parallel()
	u := newUser(t)
	set := func(text string) result {
		return u.run("certificate", "template", "set", "t", "-f", u.file("mine.yaml", text))
	}
	u.says(2, set("base: server\nsubject: {locality: K\xf6ln}\n"), "mine.yaml:2: this line is not UTF-8")
	u.says(2, set("base: server\nusage: x\n"), "mine.yaml:2: usage: unknown key")
	u.says(2, set("base: server\n#"+strings.Repeat("x", 40<<10)), "mine.yaml is larger than the 32 KiB")
	u.says(2, set("base: server\n#"+strings.Repeat("x", 1<<20)), "mine.yaml is larger than 1 MiB")
	utf16 := "\xff\xfe"
	for _, c := range "base: server\nsubject: {locality: Köln}\n" {
		utf16 += string([]byte{byte(c), 0})
	}
	u.ok(set(utf16))
	u.says(0, u.run("certificate", "template", "get", "t"), "locality: Köln")

	fromNotepad := u.file("notepad.yaml", "\ufeffbase: server\r\nsubject: {locality: Köln}\r\n")
	u.ok(u.run("certificate", "template", "diff", "t", "-f", fromNotepad))
}
