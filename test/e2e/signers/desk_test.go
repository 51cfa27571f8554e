//go:build linux && components

package signers_test

import (
	"bytes"
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/harness/controllers"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

const deskRoot = "Desk-Root"

// The modes of testdata/desk.sh. A slow CA signs at once, and answers 15 s later.
const (
	deskUp      = "up"
	deskDown    = "down"
	deskPending = "pending"
	deskSlow    = "slow"
)

// deskCA is an OpenSSL CA behind the signer command:desk. It counts its calls, and has existed for a week.
type deskCA struct {
	t   *testing.T
	dir string
}

func newDeskCA(t *testing.T) deskCA {
	ca := deskCA{t, t.TempDir()}
	for _, name := range []string{"desk.sh", "desk.cnf"} {
		write(t, ca.dir, name, string(read(t, filepath.Join("testdata", name))))
	}
	write(t, ca.dir, "index.txt", "")
	write(t, ca.dir, "calls", "")
	ca.setMode(deskUp)
	ca.setShift(0)

	ca.create("root", "-subj /CN="+deskRoot, "-selfsign -extensions root")
	return ca
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	return data
}

func (ca deskCA) path(name string) string { return filepath.Join(ca.dir, name) }

// config is the section for controller.yaml.
func (ca deskCA) config() string {
	return fmt.Sprintf("signer: {commands: [{name: desk, path: %q, timeout: 20s}]}\n", ca.path("desk.sh"))
}

func (ca deskCA) setMode(mode string) {
	must(ca.t, os.Rename(write(ca.t, ca.dir, "mode.new", mode), ca.path("mode")))
}

func (ca deskCA) setShift(d time.Duration) {
	write(ca.t, ca.dir, "shift", fmt.Sprint(int(d.Seconds())))
}

// count returns how often the CA has seen submit or poll, or has "signed".
func (ca deskCA) count(call string) int {
	return bytes.Count(read(ca.t, ca.path("calls")), []byte(call))
}

func (ca deskCA) want(call string, want int) {
	ca.t.Helper()
	if got := ca.count(call); got != want {
		ca.t.Fatalf("%s at the CA: got %d, want %d", call, got, want)
	}
}

func (ca deskCA) await(call string, want int) {
	ca.t.Helper()
	must(ca.t, controllers.Eventually(ca.t.Context(), patience, func() error {
		if got := ca.count(call); got < want {
			return fmt.Errorf("%s at the CA: got %d, want %d", call, got, want)
		}
		return nil
	}))
}

// signByHand is a person's part. The certificate is in last.pem.
func (ca deskCA) signByHand(csr string) {
	c := exec.CommandContext(ca.t.Context(), ca.path("desk.sh"))
	c.Stdin = bytes.NewReader(read(ca.t, csr))
	if out, err := c.CombinedOutput(); err != nil {
		ca.t.Fatalf("sign %s: %v\n%s", csr, err, out)
	}
}

func (ca deskCA) certificate(name string) *x509.Certificate {
	certs, err := certificate.ReadCertificates(read(ca.t, ca.path(name)))
	must(ca.t, err)
	return certs[0]
}

// create makes NAME.key and NAME.pem, with further arguments for `openssl req` and `openssl ca`.
func (ca deskCA) create(name, request, signing string) tls.Certificate {
	start := time.Now().AddDate(0, 0, -7).UTC().Format("20060102150405Z")
	for _, line := range []string{
		"req -new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -keyout NAME.key -out NAME.csr " + request,
		"ca -batch -notext -config desk.cnf -days 365 -in NAME.csr -out NAME.pem -startdate " + start + " " + signing,
	} {
		thirdparty.Run(ca.t, ca.dir, "openssl", strings.Fields(strings.ReplaceAll(line, "NAME", name))...)
	}

	pair, err := tls.LoadX509KeyPair(ca.path(name+".pem"), ca.path(name+".key"))
	must(ca.t, err)
	return pair
}

// client returns the settings of an application that knows only this CA.
func (ca deskCA) client() *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(ca.certificate("root.pem"))
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{ca.create("app", "-subj /CN=app", "-extensions both")}}
}

// equip gives a node the stores that it had before CSM: one pair for both ports.
func (ca deskCA) equip(n *ring.Node) {
	names := fmt.Sprintf("-subj /CN=%[1]s.shop.example -addext subjectAltName=DNS:%[1]s.shop.example,IP:%s,IP:127.0.0.1", n.Name, n.Address)
	pair := ca.create(n.Name, names, "-extensions both")

	keys, err := keystore.EncodeKeyStore(keystore.PKCS12, pair.PrivateKey.(crypto.Signer), []*x509.Certificate{pair.Leaf}, []byte(n.Password))
	must(ca.t, err)
	must(ca.t, os.WriteFile(n.Keystore, keys, 0o600))

	anchors, err := keystore.EncodeTrustStore(keystore.PKCS12, []*x509.Certificate{ca.certificate("root.pem")}, []byte(n.Password))
	must(ca.t, err)
	must(ca.t, os.WriteFile(n.Truststore, anchors, 0o600))
}
