//go:build components

package issuance_test

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/revocation"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// OpenSSL shares no code with us: what it accepts and refuses is what others will.
func TestOpenSSLVerifiesTheChainAndSeesTheRevocation(t *testing.T) {
	bin, err := exec.LookPath("openssl")
	if err != nil {
		t.Fatal("openssl is needed: apt-get install openssl")
	}
	w := newWorld(t, algorithm.P384, issuance.Options{})
	out, err := w.issuance.Issue(ctx, w.nodeRequest(t, "a"))
	must(t, err)
	chain, err := certificate.ParseChain(out.Chain)
	must(t, err)
	anchors, err := w.authorities.Anchors(ctx, w.authority)
	must(t, err)
	dir := t.TempDir()
	write := func(name string, data []byte) string {
		p := filepath.Join(dir, name)
		must(t, os.WriteFile(p, data, 0o600))
		return p
	}
	i, err := w.authorities.Issuer(ctx, out.Issuer)
	must(t, err)
	root, err := w.authorities.Issuer(ctx, i.Parent)
	must(t, err)
	// The lists that the certificates point at, as those who check a whole chain fetch them.
	crl := func() string {
		var lists []byte
		for _, x := range []struct {
			signer *authority.Issuer
			serial *big.Int
		}{{i, chain[0].SerialNumber}, {root, chain[1].SerialNumber}} {
			publisher := revocation.New(w.authorities, w.log.Store, w.keyring, w.log.Clock, rand.Reader, revocation.Options{})
			l, err := publisher.CRL(ctx, x.signer.PublicID, x.signer.Shard(x.serial))
			must(t, err)
			b, err := exec.Command(bin, "crl", "-inform", "DER", "-in", write("crl.der", l.DER)).Output()
			must(t, err)
			lists = append(lists, b...)
		}
		return write("crl.pem", lists)
	}
	at := w.log.Clock.Now().Unix()
	verify := func(extra ...string) string {
		args := append([]string{"verify", "-x509_strict", "-attime", strconv.FormatInt(at, 10), "-CAfile",
			write("root.pem", certificate.EncodePEM(anchors...)),
			"-untrusted", write("inter.pem", certificate.EncodePEM(chain[1:]...))}, extra...)
		b, _ := exec.Command(bin, append(args, write("leaf.pem", certificate.EncodePEM(chain[0])))...).CombinedOutput()
		return string(b)
	}
	for _, purpose := range []string{"sslserver", "sslclient"} {
		if got := verify("-purpose", purpose, "-verify_hostname", "n1.example"); !strings.Contains(got, ": OK") {
			t.Errorf("%s: %s", purpose, got)
		}
	}
	if got := verify("-verify_hostname", "n2.example"); strings.Contains(got, ": OK") {
		t.Error("openssl takes it for another host")
	}
	for _, check := range []string{"-crl_check", "-crl_check_all"} {
		if got := verify(check, "-CRLfile", crl()); !strings.Contains(got, ": OK") {
			t.Errorf("%s before the revocation: %s", check, got)
		}
	}
	if failed := judge(t, chain, anchors, crl(), w.log.Clock.Now()); failed != nil {
		t.Errorf("our own validator, before the revocation: %+v", failed)
	}
	_, err = w.issuance.Revoke(ctx, out.Name, ledger.KeyCompromise, actor)
	must(t, err)
	for _, check := range []string{"-crl_check", "-crl_check_all"} {
		if got := verify(check, "-CRLfile", crl()); !strings.Contains(got, "certificate revoked") {
			t.Errorf("%s after the revocation: %s", check, got)
		}
	}
	if failed := judge(t, chain, anchors, crl(), w.log.Clock.Now()); len(failed) != 1 ||
		!strings.Contains(failed[0].Message, "keyCompromise") {
		t.Errorf("our own validator, after the revocation: %+v", failed)
	}
}

// judge verifies as `csm certificate verify --strict` does, with the lists in a PEM file.
func judge(t *testing.T, chain, anchors []*x509.Certificate, lists string, at time.Time) []validation.Check {
	t.Helper()
	q := validation.Query{At: at, Host: "n1.example", Purpose: validation.Server, Revocation: validation.RevocationOfAll, Strict: true}
	read := func(cs []*x509.Certificate) (out []*validation.Certificate) {
		for _, c := range cs {
			x, err := validation.Parse(c.Raw)
			must(t, err)
			out = append(out, x)
		}
		return out
	}
	q.Target, q.Chain, q.Anchors = read(chain[:1])[0], read(chain[1:]), read(anchors)
	rest, err := os.ReadFile(lists)
	must(t, err)
	for block, rest := pem.Decode(rest); block != nil; block, rest = pem.Decode(rest) {
		l, err := validation.ParseCRL(block.Bytes)
		must(t, err)
		q.CRLs = append(q.CRLs, l)
	}
	return validation.Verify(ctx, q).Failed()
}
