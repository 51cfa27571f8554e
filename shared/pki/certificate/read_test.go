//go:build components

package certificate_test

import (
	"bytes"
	"encoding/base64"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// shell is a folder in which a test runs openssl and keytool.
type shell struct {
	t   *testing.T
	dir string
}

func newShell(t *testing.T) shell { return shell{t, t.TempDir()} }

func (s shell) run(name string, args ...string) {
	s.t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir = s.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		s.t.Fatalf("%s %v: %v\n%s", name, args, err, out)
	}
}

func (s shell) read(file string) []byte {
	s.t.Helper()
	b, err := os.ReadFile(filepath.Join(s.dir, file))
	if err != nil {
		s.t.Fatal(err)
	}
	return b
}

func (s shell) write(file, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, file), []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

var p384 = []string{"-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes"}

func (s shell) root(name string, args ...string) {
	s.t.Helper()
	s.run("openssl", append(append([]string{"req", "-x509", "-keyout", name + ".key", "-out", name + ".pem", "-days",
		"3650", "-subj", "/O=Example/CN=" + name}, p384...), args...)...)
}

// asUTF16 is how Windows PowerShell writes a redirected output.
func asUTF16(text []byte) []byte {
	out := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(string(text))) {
		out = append(out, byte(u), byte(u>>8))
	}
	return out
}

// spellings returns the encodings in which users may have the same PEM text.
func spellings(text []byte) map[string][]byte {
	one := strings.TrimRight(string(text), "\n")
	return map[string][]byte{
		"as it is":            text,
		"no last line end":    []byte(one),
		"CRLF":                bytes.ReplaceAll(text, []byte("\n"), []byte("\r\n")),
		"byte-order mark":     append([]byte("\xef\xbb\xbf"), text...),
		"UTF-16":              asUTF16(text),
		"indented":            bytes.ReplaceAll(text, []byte("\n"), []byte("\n    ")),
		"line ends as \\n":    []byte(strings.ReplaceAll(one, "\n", `\n`)),
		"text around":         []byte("Certificate for you:\r\n\n" + string(text) + "\nregards\n"),
		"base64 of the PEM":   []byte(base64.StdEncoding.EncodeToString(text)),
		"no line end between": bytes.ReplaceAll(text, []byte("-----\n-----"), []byte("----------")),
		"blank lines between": bytes.ReplaceAll(text, []byte("-----\n-----"), []byte("-----\n \n\n-----")),
		"spaces at line ends": bytes.ReplaceAll(text, []byte("\n"), []byte("  \n")),
	}
}

func TestCertificatesAreReadInEveryFormThatPeopleHave(t *testing.T) {
	s := newShell(t)
	s.root("one")
	s.root("two")
	both := append(s.read("one.pem"), s.read("two.pem")...)
	want, err := certificate.DecodePEM(both)
	if err != nil {
		t.Fatal(err)
	}
	s.write("both.pem", string(both))
	s.run("openssl", "crl2pkcs7", "-nocrl", "-certfile", "both.pem", "-out", "chain.p7b")
	s.run("openssl", "crl2pkcs7", "-nocrl", "-certfile", "both.pem", "-outform", "DER", "-out", "chain.p7c")
	files := spellings(both)
	files["PKCS#7 in PEM"], files["PKCS#7 in DER"] = s.read("chain.p7b"), s.read("chain.p7c")
	files["PKCS#7 under the label of a certificate"] = bytes.ReplaceAll(s.read("chain.p7b"), []byte("PKCS7"), []byte("CERTIFICATE"))
	files["DER, one after the other"] = append(bytes.Clone(want[0].Raw), want[1].Raw...)
	for _, name := range []string{"one", "two"} {
		s.run("openssl", "x509", "-in", name+".pem", "-trustout", "-addtrust", "serverAuth", "-setalias", name, "-out", name+".trusted")
	}
	files["with openssl's settings of trust"] = append(s.read("one.trusted"), s.read("two.trusted")...)
	files["with a private key"] = append(s.read("one.key"), both...)
	for name, data := range files {
		got, err := certificate.ReadCertificates(data)
		if err != nil || len(got) != 2 ||
			!(got[0].Equal(want[0]) && got[1].Equal(want[1]) || got[0].Equal(want[1]) && got[1].Equal(want[0])) {
			t.Errorf("%s: %d certificates, %v", name, len(got), err)
		}
	}
}

func TestAFileThatIsNoChainNamesItsCause(t *testing.T) {
	s := newShell(t)
	s.root("one")
	pem := string(s.read("one.pem"))
	s.run("openssl", "pkcs12", "-export", "-inkey", "one.key", "-in", "one.pem", "-passout", "pass:changeit", "-out", "one.p12")
	s.run("openssl", append([]string{"req", "-new", "-keyout", "r.key", "-out", "r.csr", "-subj", "/CN=r"}, p384...)...)
	for name, x := range map[string]struct {
		data   []byte
		reason string
		word   string
	}{
		"a keystore":         {s.read("one.p12"), "no-certificate", "openssl pkcs12"},
		"a request":          {s.read("r.csr"), "no-certificate", "request"},
		"a key":              {s.read("one.key"), "no-certificate", "no certificate"},
		"words":              {[]byte("hello, here it is"), "no-certificate", "neither"},
		"nothing":            {[]byte("\n"), "no-certificate", "empty"},
		"half of the second": {[]byte(pem + pem[:len(pem)/2]), "bad-pem", "line "},
		"a changed letter":   {[]byte(pem + strings.Replace(pem, "MII", "M*I", 1)), "bad-pem", "damaged"},
		"rubbish in a block": {[]byte("-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----\n"),
			"bad-certificate", "certificate 1 of the file"},
		"too much": {make([]byte, certificate.MaxPiecesFile+1), "pem-too-large", "larger"},
	} {
		cs, err := certificate.ReadCertificates(x.data)
		if !fault.HasReason(err, x.reason) || !strings.Contains(err.Error(), x.word) {
			t.Errorf("%s: %d certificates, %v", name, len(cs), err)
		}
	}
}
