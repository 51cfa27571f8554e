//go:build components

package inspect_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/inspect"
)

// shell is a folder in which openssl and keytool run.
type shell struct {
	t   *testing.T
	dir string
}

func (s shell) run(command string) {
	s.t.Helper()
	c := exec.Command("sh", "-euc", command)
	c.Dir = s.dir
	if out, err := c.CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", command, err, out)
	}
}

func (s shell) items(file string, password ...string) []*inspect.Item {
	s.t.Helper()
	b, err := os.ReadFile(filepath.Join(s.dir, file))
	if err != nil {
		s.t.Fatal(err)
	}
	items, err := inspect.Read(b, []byte(strings.Join(password, "")), time.Now())
	if err != nil {
		s.t.Fatalf("%s: %v", file, err)
	}
	return items
}

func TestFilesOfOpensslAndKeytoolAreExplained(t *testing.T) {
	s := shell{t, t.TempDir()}
	s.run(`
ec="-newkey ec -pkeyopt ec_paramgen_curve:P-384 -sha384 -nodes"
openssl req -x509 $ec -keyout ca.key -out ca.pem -days 3650 -subj "/CN=ca" -addext keyUsage=critical,keyCertSign,cRLSign -addext nameConstraints=permitted\;DNS:example
printf 'subjectAltName=DNS:n1.example,IP:10.0.0.1,email:a@b.example,URI:urn:x:y\nextendedKeyUsage=serverAuth,clientAuth\ncrlDistributionPoints=URI:http://ca.example/a.crl\nauthorityInfoAccess=caIssuers;URI:http://ca.example/ca.crt\ncertificatePolicies=1.2.3.4\nkeyUsage=digitalSignature\nsubjectKeyIdentifier=hash\n' > node.ext
openssl req -new $ec -keyout node.key -out node.csr -subj "/CN=n1" -addext subjectAltName=DNS:n1.example
openssl x509 -req -in node.csr -CA ca.pem -CAkey ca.key -out node.pem -days 90 -sha384 -extfile node.ext 2>/dev/null
openssl req -new -newkey rsa:1024 -nodes -keyout old.key -out old.csr -subj "/CN=old"
openssl x509 -req -in old.csr -CA ca.pem -CAkey ca.key -out old.pem -days 4000 -sha1
cat node.pem ca.pem node.key > all.pem
openssl x509 -in node.pem -outform DER -out node.der
openssl crl2pkcs7 -nocrl -certfile all.pem -out all.p7b
openssl pkcs12 -export -inkey node.key -in node.pem -certfile ca.pem -passout pass:changeit -out store.p12
keytool -importcert -noprompt -alias root -file ca.pem -keystore trust.jks -storetype JKS -storepass changeit 2>/dev/null
touch index.txt; echo 01 > crlnumber
printf '[ca]\ndefault_ca=d\n[d]\ndatabase=index.txt\ncrlnumber=crlnumber\ndefault_md=sha384\ndefault_crl_days=30\n' > ca.cnf
openssl ca -config ca.cnf -cert ca.pem -keyfile ca.key -revoke node.pem -crl_reason keyCompromise
openssl ca -config ca.cnf -cert ca.pem -keyfile ca.key -gencrl -out ca.crl
cat ca.crl ca.pem > crl-and-ca.pem
printf '[ca]\ndefault_ca=d\n[d]\ndatabase=index.txt\ndefault_md=sha384\ndefault_crl_days=30\n' > old.cnf
openssl ca -config old.cnf -cert ca.pem -keyfile ca.key -gencrl -out v1.crl
cat v1.crl ca.pem > v1-and-ca.pem
openssl ec -in node.key -pubout -out node.pub 2>/dev/null
openssl pkcs8 -topk8 -in node.key -passout pass:secret -out locked.key
openssl ec -in node.key -out sec1.key 2>/dev/null`)
	for _, x := range []struct {
		file, password string
		kinds          []inspect.Kind
		found          string // of the first item
	}{
		{"all.pem", "", []inspect.Kind{inspect.Certificate, inspect.Certificate, inspect.PrivateKey}, ""},
		{"node.der", "", []inspect.Kind{inspect.Certificate}, ""},
		{"all.p7b", "", []inspect.Kind{inspect.Certificate, inspect.Certificate}, ""},
		{"store.p12", "changeit", []inspect.Kind{inspect.Certificate, inspect.Certificate}, "has-key"},
		{"trust.jks", "", []inspect.Kind{inspect.Certificate}, ""},
		{"node.csr", "", []inspect.Kind{inspect.Request}, ""},
		{"ca.crl", "", []inspect.Kind{inspect.RevocationList}, ""},
		{"node.pub", "", []inspect.Kind{inspect.PublicKey}, ""},
		{"locked.key", "", []inspect.Kind{inspect.PrivateKey}, "encrypted-key"},
		{"sec1.key", "", []inspect.Kind{inspect.PrivateKey}, "unencrypted-key"},
		{"old.pem", "", []inspect.Kind{inspect.Certificate}, "long-lived no-names old-version weak-key weak-signature"},
		{"old.csr", "", []inspect.Kind{inspect.Request}, "weak-key"},
	} {
		items := s.items(x.file, x.password)
		var kinds []inspect.Kind
		for _, i := range items {
			kinds = append(kinds, i.Kind)
			if text := i.Text(); i.Size > 0 && !strings.Contains(text, i.SHA256) {
				t.Errorf("%s: the text lacks the fingerprint:\n%s", x.file, text)
			}
		}
		if !slices.Equal(kinds, x.kinds) || findings(items[0]) != x.found {
			t.Errorf("%s holds %v, and the first has the findings %q", x.file, kinds, findings(items[0]))
		}
	}
	node := s.items("all.pem")[0]
	if node.Signature.State != inspect.Verified || node.Signature.By != "CN=ca" {
		t.Errorf("the signature of the node is %+v", node.Signature)
	}
	text := node.Text()
	for _, want := range []string{"DNS:n1.example, IP:10.0.0.1, email:a@b.example, URI:urn:x:y", "serverAuth, clientAuth",
		"URI:http://ca.example/a.crl", "CA issuers URI:http://ca.example/ca.crt", "1.2.3.4", "digitalSignature"} {
		if !strings.Contains(text, want) {
			t.Errorf("the text lacks %q:\n%s", want, text)
		}
	}
	if text := s.items("all.pem")[1].Text(); !strings.Contains(text, "permitted DNS:example") ||
		!strings.Contains(text, "verified with its own key") {
		t.Error(text)
	}
	for _, file := range []string{"crl-and-ca.pem", "v1-and-ca.pem"} { // an old list has no reasons
		list := s.items(file)[0]
		if list.Signature.State != inspect.Verified || list.RevokedCount != 1 ||
			file[0] == 'c' && list.Revoked[0].Reason != "keyCompromise" {
			t.Errorf("%s: %+v, signature %+v", file, list.Revoked, list.Signature)
		}
	}
	if key := s.items("all.pem")[2]; key.Subject != "CN=n1" || key.Key.SHA256 != node.Key.SHA256 {
		t.Errorf("the private key is that of %q", key.Subject)
	}
}

func TestAnUncheckedSignatureNamesItsCause(t *testing.T) {
	s := shell{t, t.TempDir()}
	s.run(`
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:brainpoolP384r1 -nodes -keyout key -subj /CN=own -out curve.pem
openssl req -new -newkey ed448 -nodes -keyout key -subj /CN=own -out curve.csr
openssl req -x509 -newkey rsa:2048 -md5 -nodes -keyout key -subj /CN=own -out md5.pem
openssl req -x509 -key key -sha3-256 -subj /CN=own -out sha3.pem`)
	for file, want := range map[string]string{"curve.pem": "the key of its issuer is not supported",
		"curve.csr": "its key is not supported",
		"md5.pem":   "this algorithm is not supported", "sha3.pem": "this algorithm is not supported"} {
		if got := s.items(file)[0].Signature; got.State != inspect.Unchecked || !strings.HasPrefix(got.Reason, want) {
			t.Errorf("%s: %+v", file, got)
		}
	}
}
