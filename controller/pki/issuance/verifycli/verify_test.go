//go:build components

package verifycli_test

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/verifycli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// shell is a folder with the certificates of a small company, made by the tools that people use.
type shell struct {
	t   *testing.T
	dir string
}

const extensions = `[root]
basicConstraints=critical,CA:true
keyUsage=critical,keyCertSign,cRLSign
subjectKeyIdentifier=hash
[issuing]
basicConstraints=critical,CA:true,pathlen:0
keyUsage=critical,keyCertSign,cRLSign
subjectKeyIdentifier=hash
authorityKeyIdentifier=keyid
nameConstraints=critical,permitted;DNS:example.org
[node]
keyUsage=digitalSignature
extendedKeyUsage=serverAuth,clientAuth
subjectAltName=DNS:n7.example.org
subjectKeyIdentifier=hash
authorityKeyIdentifier=keyid
[ca]
default_ca=ours
[ours]
database=index
crlnumber=number
default_md=sha256
default_crl_days=7
`

func newShell(t *testing.T) shell {
	s := shell{t, t.TempDir()}
	s.write("ext.cnf", extensions)
	s.write("index", "")
	s.write("number", "01\n")
	s.write("pw", "changeit\n")
	ec := []string{"-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes"}
	s.run("openssl", append([]string{"req", "-x509", "-config", "ext.cnf", "-extensions", "root", "-subj", "/O=Acme/CN=root",
		"-keyout", "root.key", "-out", "root.pem"}, ec...)...)
	s.issue("issuing", "root", ec)
	s.issue("node", "issuing", ec)
	s.write("chain.pem", s.read("issuing.pem")+s.read("node.pem")+s.read("root.pem"))
	s.run("openssl", "x509", "-in", "node.pem", "-outform", "DER", "-out", "node.der")
	s.run("openssl", "crl2pkcs7", "-nocrl", "-certfile", "chain.pem", "-outform", "DER", "-out", "chain.p7b")
	return s
}

func (s shell) issue(name, by string, key []string) {
	s.run("openssl", append([]string{"req", "-new", "-config", "ext.cnf", "-subj", "/O=Acme/CN=" + name, "-keyout",
		name + ".key", "-out", name + ".csr"}, key...)...)
	s.run("openssl", "x509", "-req", "-in", name+".csr", "-CA", by+".pem", "-CAkey", by+".key", "-CAcreateserial", "-days",
		"30", "-extfile", "ext.cnf", "-extensions", name, "-out", name+".pem")
}

func (s shell) write(name, text string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s shell) read(name string) string {
	s.t.Helper()
	b, err := os.ReadFile(filepath.Join(s.dir, name))
	if err != nil {
		s.t.Fatal(err)
	}
	return string(b)
}

func (s shell) run(program string, args ...string) {
	s.t.Helper()
	c := exec.Command(program, args...)
	c.Dir = s.dir
	if out, err := c.CombinedOutput(); err != nil {
		s.t.Fatalf("%s %v: %v\n%s", program, args, err, out)
	}
}

// verify runs the command in the folder, and demands an exit code and words of its output.
func (s shell) verify(code int, words string, args ...string) string {
	s.t.Helper()
	s.t.Chdir(s.dir)
	root := term.Root("csm", "", "", "")
	root.AddCommand(verifycli.Command())
	g := term.Of(root)
	var out, errs bytes.Buffer
	g.In, g.Out, g.Err = strings.NewReader(s.read("chain.pem")), &out, &errs
	g.Env = func(string) string { return "" }
	if got := term.Run(context.Background(), root, append([]string{"verify"}, args...)); got != code {
		s.t.Errorf("%v: exit %d, want %d\n%s%s", args, got, code, &out, &errs)
	} else if !strings.Contains(out.String()+errs.String(), words) {
		s.t.Errorf("%v: %q is not in\n%s%s", args, words, &out, &errs)
	}
	return out.String()
}

func TestCertificatesAreReadAsPeopleHaveThem(t *testing.T) {
	s := newShell(t)
	for store, kind := range map[string]string{"trust.jks": "JKS", "trust.p12": "PKCS12"} {
		s.run("keytool", "-importcert", "-noprompt", "-alias", "root", "-file", "root.pem", "-keystore", store, "-storetype",
			kind, "-storepass", "changeit")
	}
	s.write("mixed.pem", s.read("root.pem")+"-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----\n")
	s.verify(0, "1 of 2 certificates are left out: mixed.pem: ", "chain.pem", "--trust", "mixed.pem")
	s.verify(2, "mixed.pem: the certificate cannot be read", "mixed.pem", "--trust", "root.pem")
	const valid = "valid: CN=node,O=Acme → CN=issuing,O=Acme → CN=root,O=Acme\n"
	for _, args := range [][]string{
		{"node.pem", "--trust", "root.pem", "--chain", "issuing.pem"},
		{"node.der", "--trust", "root.pem", "--chain", "chain.p7b"},
		{"chain.pem", "--trust", "root.pem"},
		{"chain.p7b", "--trust", "root.pem"},
		{"-", "--trust", "root.pem"},
		{"chain.pem", "--trust", "trust.jks"},
		{"chain.pem", "--trust", "trust.p12", "--password-file", "pw"},
		{"chain.pem", "--trust", "root.pem", "--host", "n7.example.org", "--purpose", "server", "--strict"},
		{"chain.pem", "--trust", "root.pem", "--purpose", "client"},
	} {
		s.verify(0, valid, args...)
	}
	for _, x := range []struct {
		code  int
		words string
		args  []string
	}{
		{3, "the issuer of CN=node,O=Acme is missing", []string{"node.pem", "--trust", "root.pem"}},
		{3, "is not for n8.example.org: it is for n7.example.org",
			[]string{"chain.pem", "--trust", "root.pem", "--host", "n8.example.org"}},
		{3, "expired on", []string{"chain.pem", "--trust", "root.pem", "--at", "2099-01-01"}},
		{3, "is valid only from", []string{"chain.pem", "--trust", "root.pem", "--at", "0"}},
		{3, "has no second key", []string{"chain.pem", "--trust", "root.pem", "--alternative", "require"}},
		{3, "certificate policy is required", []string{"chain.pem", "--trust", "root.pem", "--require-policy", "--policy", "1.2.3"}},
		{2, "needs --trust", []string{"chain.pem"}},
		{2, "--purpose cannot be", []string{"chain.pem", "--trust", "root.pem", "--purpose", "mail"}},
		{2, "is no certificate policy", []string{"chain.pem", "--trust", "root.pem", "--policy", "gold"}},
		{2, "is no time", []string{"chain.pem", "--trust", "root.pem", "--at", "tomorrow"}},
		{2, "node.key: ", []string{"node.key", "--trust", "root.pem"}},
		{2, "--password-file", []string{"chain.pem", "--trust", "trust.p12"}},
		{2, "cannot be read", []string{"none.pem", "--trust", "root.pem"}},
		{2, "there is no X509 CRL", []string{"chain.pem", "--trust", "root.pem", "--crl", "root.pem"}},
	} {
		s.verify(x.code, x.words, x.args...)
	}
}

// Public CAs write certificates in more ways than a test can think of.
func TestEachAnchorOfTheJVMIsRead(t *testing.T) {
	s := newShell(t)
	pem, err := exec.Command("keytool", "-list", "-rfc", "-cacerts", "-storepass", "changeit").Output()
	if err != nil {
		t.Fatal(err)
	}
	s.write("cacerts.pem", string(pem))
	one := string(pem[strings.Index(string(pem), "-----BEGIN"):])
	s.write("one.pem", one[:strings.Index(one, "-----END CERTIFICATE-----")+26])
	if out := s.verify(0, "valid: ", "one.pem", "--trust", "cacerts.pem", "--at", "2024-01-01"); strings.Count(string(pem),
		"-----BEGIN") < 100 || out == "" {
		t.Error("too few certificates, or no verdict")
	}
	s.verify(0, "valid: ", "cacerts.pem", "--trust", "cacerts.pem", "--at", "2024-01-01", "--explain")
}

func TestListsAndAnswersOfOpenSSLAreUsed(t *testing.T) {
	s := newShell(t)
	list := func(ca string) {
		s.run("openssl", "ca", "-config", "ext.cnf", "-gencrl", "-keyfile", ca+".key", "-cert", ca+".pem", "-out", ca+".crl")
	}
	answer := func() {
		s.run("openssl", "ocsp", "-index", "index", "-CA", "issuing.pem", "-rsigner", "issuing.pem", "-rkey", "issuing.key",
			"-issuer", "issuing.pem", "-cert", "node.pem", "-ndays", "1",
			"-respout", "node.ocsp", "-noverify")
	}
	list("root")
	list("issuing")
	answer()
	base := []string{"chain.pem", "--trust", "root.pem"}
	s.verify(0, "valid", append(base, "--crl", "root.crl", "--crl", "issuing.crl")...)
	s.verify(3, "not known whether CN=issuing", append(base, "--crl", "issuing.crl")...)
	s.verify(0, "valid", append(base, "--crl", "issuing.crl", "--revocation", "target")...)
	s.verify(3, "does not know it", append(base, "--crl", "root.crl", "--ocsp", "node.ocsp")...)
	s.run("openssl", "ca", "-config", "ext.cnf", "-revoke", "node.pem", "-crl_reason", "keyCompromise", "-keyfile",
		"issuing.key", "-cert", "issuing.pem")
	list("issuing")
	answer()
	s.verify(3, "revoked on", append(base, "--crl", "root.crl", "--crl", "issuing.crl")...)
	s.verify(3, "the OCSP answer of", append(base, "--crl", "root.crl", "--ocsp", "node.ocsp")...)
}

func TestEachCheckIsPrinted(t *testing.T) {
	s := newShell(t)
	out := s.verify(0, "RFC 5280, 6.1.3 (a)(1)", "chain.pem", "--trust", "root.pem", "--explain")
	last := -1
	for _, words := range []string{"is a trust anchor", "signed by CN=root", "signed by CN=issuing",
		"within the name constraints", "revocation was not checked"} {
		at := strings.Index(out, words)
		if at <= last {
			t.Errorf("%q is missing or out of order:\n%s", words, out)
		}
		last = at
	}
	var v struct {
		Valid  bool
		Path   []struct{ Subject, SHA256 string }
		Checks []struct {
			Check, Outcome, Section, Remedy string
			Certificate                     int
		}
	}
	out = s.verify(3, "", "chain.pem", "--trust", "root.pem", "--host", "other.example.org", "-o", "json")
	if err := json.Unmarshal([]byte(out), &v); err != nil || v.Valid || len(v.Path) != 3 ||
		v.Path[0].Subject != "CN=node,O=Acme" || len(v.Path[0].SHA256) != 64 {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, c := range v.Checks {
		if c.Check == "host" && c.Outcome == "failed" && c.Section == "RFC 9525, 6" && c.Remedy != "" && c.Certificate == 0 {
			return
		}
	}
	t.Errorf("no failed check of the host: %s", out)
}
