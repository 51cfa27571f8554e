//go:build components

package authority_test

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func (c corporate) key(name, password string) crypto.Signer {
	c.t.Helper()
	keys, err := keystore.ReadKeys(c.read(name), []byte(password))
	must(c.t, err)
	return keys[0]
}

func (c corporate) taken(key crypto.Signer, files ...string) authority.Import {
	c.t.Helper()
	in := authority.Import{Key: key, Region: "eu-west", Actor: "ada", Reason: "it signed the ring"}
	for _, f := range files {
		certs, err := certificate.ReadCertificates(c.read(f))
		must(c.t, err)
		in.Chain = append(in.Chain, certs...)
	}
	return in
}

func TestAnImportedIssuingCASignsOnWithItsKeyUnderItsRoot(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "0")
	c.openssl("pkcs12", "-export", "-inkey", "mid.key", "-in", "mid.pem", "-out", "mid.p12", "-passout", "pass:secret")
	in := c.taken(c.key("mid.p12", "secret"), "root.pem", "mid.pem")
	must(t, w.CheckImport(ctx, external, in))
	i, err := w.Import(ctx, external, in)
	must(t, err)
	chosen, err := w.IssuerFor(ctx, external, "eu-west")
	must(t, err)
	signer, err := w.Signer(ctx, chosen)
	must(t, err)
	if chosen.Name != i.Name || !certificate.SameKey(signer.Public(), in.Key.Public()) {
		t.Errorf("%s signs", chosen.Name)
	}
	_, err = w.CRL(ctx, i.PublicID, 0)
	must(t, err)
	again, err := w.Import(ctx, external, in)
	must(t, err)
	if a, err := w.Get(ctx, external); err != nil || len(a.Issuers) != 2 || again.Name != i.Name {
		t.Errorf("the second import made %s: %v", again.Name, err)
	}
	wantReason(t, w.CheckRenew(ctx, i.Name), "external-root")
}

func TestTheListsOfAnImportedCAKeepItsEarlierRevocations(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "0")
	c.file("ca.cnf", "[ca]\ndefault_ca=d\n[d]\ndatabase=index.txt\ndefault_md=sha256\ndefault_crl_days=30\n")
	var index strings.Builder
	for serial := 1; serial <= 300; serial++ { // more than one command takes
		fmt.Fprintf(&index, "R\t360101000000Z\t260101000000Z%s\t%04X\tunknown\t/CN=n%d\n",
			map[bool]string{true: ",keyCompromise"}[serial == 7], serial, serial)
	}
	c.file("index.txt", index.String())
	c.openssl("ca", "-config", "ca.cnf", "-gencrl", "-cert", "mid.pem", "-keyfile", "mid.key", "-out", "mid.crl")
	in := c.taken(c.key("mid.key", ""), "mid.pem", "root.pem")
	block, _ := pem.Decode(c.read("mid.crl"))
	var err error
	in.Revoked, err = x509.ParseRevocationList(block.Bytes)
	must(t, err)
	i, err := w.Import(ctx, external, in)
	must(t, err)
	l, err := w.CRL(ctx, i.PublicID, 1) // each list is the whole one
	must(t, err)
	list, err := x509.ParseRevocationList(l.DER)
	must(t, err)
	if n := len(list.RevokedCertificateEntries); n != 300 {
		t.Errorf("%d revocations", n)
	}
	for _, e := range list.RevokedCertificateEntries {
		if compromised := e.ReasonCode == 1; compromised != (e.SerialNumber.Int64() == 7) {
			t.Errorf("serial %s has reason %d", e.SerialNumber, e.ReasonCode)
		}
	}
	// Earlier certificates name no list, and OpenSSL accepts this one for them.
	c.file("csm.crl", string(pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: l.DER})))
	c.openssl("req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes", "-keyout", "leaf.key",
		"-out", "leaf.csr", "-subj", "/CN=n7")
	then := strconv.FormatInt(w.log.Clock.Now().Add(time.Minute).Unix(), 10)
	for serial, want := range map[string]string{"7": "certificate revoked", "500": "leaf.pem: OK"} {
		c.openssl("x509", "-req", "-in", "leaf.csr", "-CA", "mid.pem", "-CAkey", "mid.key", "-set_serial", serial, "-days",
			"9", "-out", "leaf.pem")
		cmd := exec.Command("openssl", "verify", "-attime", then, "-crl_check", "-CRLfile", "csm.crl", "-CAfile",
			"root.pem", "-untrusted", "mid.pem", "leaf.pem")
		cmd.Dir = c.dir
		if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("serial %s: %s", serial, out)
		}
	}
	in.Chain, in.Key = c.taken(nil, "root.pem").Chain, c.key("root.key", "")
	_, err = w.Import(ctx, authority.Name("default", "other"), in)
	wantReason(t, err, "bad-crl")
}

func TestAnImportedRootGetsAnIssuingCAWhoseLeavesItsOldClientsTrust(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1") // openssl req -x509 writes no keyUsage
	in := c.taken(c.key("root.key", ""), "root.pem")
	i, err := w.Import(ctx, external, in)
	must(t, err)
	must(t, i.Certificate.CheckSignatureFrom(in.Chain[0]))
	anchors, err := w.Anchors(ctx, external)
	must(t, err)
	if i.Kind != authority.Issuing || len(anchors) != 1 || !anchors[0].Equal(in.Chain[0]) {
		t.Errorf("%s %s, %d anchors", i.Kind, i.Name, len(anchors))
	}
	a, err := w.Get(ctx, external)
	must(t, err)
	l, err := w.CRL(ctx, a.Issuers[0].PublicID, 0)
	must(t, err)
	c.file("root.crl", string(l.DER))
	c.file("issuing.pem", string(certificate.EncodePEM(i.Certificate)))
	c.openssl("verify", "-CAfile", "root.pem", "issuing.pem")
	c.openssl("crl", "-inform", "DER", "-in", "root.crl", "-CAfile", "root.pem", "-noout")
	again, err := w.Import(ctx, external, in)
	must(t, err)
	if again.Name != a.Issuers[0].Name {
		t.Errorf("the second import gives %s", again.Name)
	}
	_, err = w.Renew(ctx, i.Name, "ada", "audit")
	must(t, err)
}

func TestACAThatMustNotSignHereIsRefusedAndLeavesNothingBehind(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	refused := func(reason string, in authority.Import) {
		t.Helper()
		_, err := w.Import(ctx, external, in)
		wantReason(t, err, reason)
	}
	refused("key-mismatch", c.taken(c.key("mid.key", ""), "root.pem"))
	refused("bad-chain", c.taken(c.key("mid.key", ""), "mid.pem"))
	in := c.taken(c.key("mid.key", ""), "mid.pem", "root.pem")
	in.Region = ""
	refused("no-region", in)
	c.newRoot(isCA+"subjectKeyIdentifier=hash\n", "-newkey", "rsa:2048")
	refused("weak-key", c.taken(c.key("root.key", ""), "root.pem"))
	c.newRoot("basicConstraints=critical,CA:TRUE,pathlen:0\nsubjectKeyIdentifier=hash\n")
	refused("path-length", c.taken(c.key("root.key", ""), "root.pem"))
	c.newRoot(isCA+"subjectKeyIdentifier=hash\n").newIntermediate("", "-sha1")
	refused("weak-signature", c.taken(c.key("mid.key", ""), "mid.pem", "root.pem"))
	if _, err := w.Get(ctx, external); err == nil {
		t.Error("an authority was made")
	}
}

func TestAnAuthorityOfAnHSMRefusesAnImportedKey(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	ring := keyring.New(w.log.Store, w.log, w.kek, "c1")
	ring.Use(keyring.HSM, held{})
	must(t, ring.Unseal(ctx))
	csr, err := authority.New(w.log.Store, w.log, ring, w.log.Clock, rand.Reader, authority.Options{}).Request(ctx,
		external, authority.RequestOptions{Region: "us-east", KeyProtection: keyring.HSM, Actor: "test"})
	must(t, err)
	_, err = w.Install(ctx, external, c.sign(csr, subordinate, "900"), "test")
	must(t, err)
	_, err = w.Import(ctx, external, c.taken(c.key("mid.key", ""), "mid.pem", "root.pem"))
	wantReason(t, err, "issuer-exists") // the CA above is there already
	c.openssl("req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes", "-keyout", "other.key",
		"-out", "mid.csr", "-subj", "/O=Example/CN=Another")
	c.newIntermediate("")
	_, err = w.Import(ctx, external, c.taken(c.key("other.key", ""), "mid.pem", "root.pem"))
	wantReason(t, err, "key-protection")
}

func TestAnImportedRootWithALongerRSAKeySigns(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	key, err := os.ReadFile("testdata/rsa-6144.key")
	must(t, err)
	c.file("root.key", string(key))
	c.openssl("req", "-x509", "-key", "root.key", "-out", "root.pem", "-days", "3650", "-subj", "/O=Example/CN=Archive Root", "-sha384")
	in := c.taken(c.key("root.key", ""), "root.pem")
	i, err := w.Import(ctx, external, in)
	must(t, err)
	must(t, i.Certificate.CheckSignatureFrom(in.Chain[0]))
	if name := algorithm.Name(i.Certificate.PublicKey); name != "RSA-4096" {
		t.Errorf("the issuing CA has a key of %s, which takes minutes to make", name)
	}
}
