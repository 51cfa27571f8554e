package signer

import (
	"crypto/x509"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/certificate"
)

func TestEachPathIsJudgedByItsTrueCause(t *testing.T) {
	now, csr := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), request(t)
	csr.Subject.Organization = []string{"Acme"}
	root, namesake := signertest.NewRoot(t, "Root", now), signertest.NewRoot(t, "Root", now)
	under := func(change func(*x509.Certificate)) chain {
		ca := root.Below("Issuing", change)
		return chain{ca.Sign(csr, now, nil), ca.Certificate}
	}

	for name, c := range map[string]struct {
		answer chain
		want   string
	}{
		"a critical constraint, met":     {under(signertest.OnlyOrganization("Acme", true)), ""},
		"a critical constraint, broken":  {under(signertest.OnlyOrganization("Other", true)), "O=Other"},
		"another constraint, broken":     {under(signertest.OnlyOrganization("Other", false)), "O=Other"},
		"a constraint on DNS names":      {under(func(c *x509.Certificate) { c.PermittedDNSDomains = []string{"web.example"} }), "web.example"},
		"an expired intermediate":        {under(func(c *x509.Certificate) { c.NotAfter = now.Add(-time.Minute) }), "CN=Issuing expired"},
		"an intermediate for clients":    {under(func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }), "serverAuth"},
		"another root of the same name":  {chain{namesake.Sign(csr, now, nil), namesake.Certificate}, "not the pinned one"},
		"the address also as a DNS name": {chain{root.Sign(csr, now, func(c *x509.Certificate) { c.DNSNames = []string{"n1.shop.example", "10.0.0.1"} })}, "not requested: DNS:10.0.0.1"},
	} {
		v := Check(c.answer, Terms{CSR: csr, Root: root.Certificate, Now: now})
		if len(v.Problems) != min(len(c.want), 1) || c.want != "" && !strings.Contains(v.Problems[0].Message, c.want) {
			t.Errorf("%s: got %v, want only %q", name, v.Problems, c.want)
		}
	}
}

func TestTheLongestChainIsServedWithItsCrossCertificates(t *testing.T) {
	now, csr := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), request(t)
	root, old := signertest.NewRoot(t, "Root", now), signertest.NewRoot(t, "Old", now)
	middle, oldIssuing := root.Below("Middle", nil), old.Below("Old issuing", nil)
	ending := root.Below("Issuing", func(c *x509.Certificate) { c.NotAfter = now.AddDate(0, 0, 2) })
	renewed, cross := middle.Certify(ending, nil), oldIssuing.Certify(root, nil)
	expired := old.Certify(root, func(c *x509.Certificate) { c.NotAfter = now })
	leaf := ending.Sign(csr, now, nil)

	v := Check(chain{old.Certificate, expired.Certificate, ending.Certificate, oldIssuing.Certificate, cross.Certificate, leaf, root.Certificate,
		renewed.Certificate, middle.Certificate}, Terms{CSR: csr, Root: root.Certificate, Now: now})
	if len(v.Problems) > 0 {
		t.Fatalf("got %v, want no problem", v.Problems)
	}

	want := chain{leaf, renewed.Certificate, middle.Certificate, cross.Certificate, oldIssuing.Certificate}
	if got := v.Served(); !slices.Equal(got, want) {
		t.Errorf("got a chain of %d certificates, want the renewed one of %d", len(got), len(want))
	}
	if got := v.End(); !got.Equal(leaf.NotAfter) {
		t.Errorf("got the end %s, want %s", got, leaf.NotAfter)
	}
}

// openssl makes the files, because crypto/x509 writes neither such a signature nor BER.
func TestAnswersOfOpenSSLThatGoDoesNotRead(t *testing.T) {
	dir := t.TempDir()
	der, err := certificate.CreateRequest(request(t), signertest.NewKey(t))
	if err != nil {
		t.Fatal(err)
	}
	csr, err := certificate.ParseRequest(der)
	if err != nil {
		t.Fatal(err)
	}

	script := exec.Command("sh", "-ec", `
		openssl req -x509 -newkey rsa:2048 -nodes -keyout root.key -subj /CN=Root -days 99 -out root.pem
		cat >n1.csr
		sign() { openssl x509 -req -in n1.csr -copy_extensions copy -CA root.pem -CAkey root.key -sigopt rsa_padding_mode:pss "$@"; }
		sign -sigopt rsa_pss_saltlen:max -out salty.pem
		sign -sigopt rsa_pss_saltlen:digest -out usual.pem
		echo | openssl cms -sign -stream -nodetach -signer root.pem -inkey root.key -certfile usual.pem -outform DER -out ber.p7b`)
	script.Dir, script.Stdin = dir, strings.NewReader(string(certificate.EncodeRequest(der)))
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	read := func(name string) chain {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		certs, err := certificate.ReadCertificates(data)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		return certs
	}

	terms := Terms{CSR: csr, Root: read("root.pem")[0], AllowWeak: true, Now: time.Now()}
	if got := Check(read("ber.p7b"), terms).Problems; len(got) > 0 {
		t.Errorf("PKCS#7 in BER: got %v, want no problem", got)
	}
	if got := Check(read("salty.pem"), terms).Problems; len(got) != 1 || !strings.Contains(got[0].Remedy, "rsa_pss_saltlen:digest") {
		t.Errorf("the longest salt: got %v, want that cause", got)
	}
}
