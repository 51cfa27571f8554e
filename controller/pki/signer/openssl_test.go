//go:build components

package signer

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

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
