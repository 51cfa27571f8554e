//go:build components

package authority_test

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// newRoot makes the root of a company again, with other arguments for openssl req, and signs the intermediate again.
func (c corporate) newRoot(extensions string, args ...string) corporate {
	c.t.Helper()
	c.file("root.cnf", "[req]\ndistinguished_name=d\nprompt=no\nx509_extensions=x\n[d]\nO=Example\nCN=Corporate Root\n[x]\n"+extensions)
	if extensions == "" { // no section of extensions at all makes a certificate of version 1
		c.file("root.cnf", "[req]\ndistinguished_name=d\nprompt=no\n[d]\nO=Example\nCN=Corporate Root\n")
	}
	if !slices.Contains(args, "-newkey") {
		args = append(args, "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384")
	}
	c.openssl(append([]string{"req", "-x509", "-config", "root.cnf", "-nodes", "-keyout", "root.key", "-out", "root.pem", "-days", "3650"},
		args...)...)
	return c.newIntermediate("")
}

const isCA = "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign\n"

// newIntermediate signs the intermediate again, with more extensions.
func (c corporate) newIntermediate(extensions string, args ...string) corporate {
	c.t.Helper()
	c.file("above.ext", isCA+"subjectKeyIdentifier=hash\n"+extensions)
	c.openssl(append([]string{"x509", "-req", "-in", "mid.csr", "-CA", "root.pem", "-CAkey", "root.key", "-CAcreateserial",
		"-days", "1800", "-extfile", "above.ext", "-out", "mid.pem"}, args...)...)
	return c
}

func TestOldRootsOfACompanyAreInstalled(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	for name, make := range map[string]func(){
		"signed by SHA-1":  func() { c.newRoot(isCA+"subjectKeyIdentifier=hash\n", "-sha1") },
		"version 1":        func() { c.newRoot("") },
		"without a key id": func() { c.newRoot(isCA + "subjectKeyIdentifier=none\n") },
	} {
		make()
		id := "tenants/default/authorities/" + strings.ReplaceAll(strings.ToLower(name), " ", "-")
		csr, err := w.Request(ctx, id, authority.RequestOptions{Region: "eu", Actor: "test"})
		must(t, err)
		i, err := w.Install(ctx, id, c.sign(csr, subordinate, "900"), "test")
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		_, err = w.CRL(ctx, i.PublicID, 0)
		must(t, err)
	}
}

func TestTheMessageNamesTheCertificateThatIsAtFault(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	csr := w.request(t, "eu-west")
	refused := func(reason string, words ...string) {
		t.Helper()
		chain := c.sign(csr, subordinate, "900")
		dry := w.CheckInstall(ctx, external, chain)
		_, err := w.Install(ctx, external, chain, "test")
		wantReason(t, err, reason)
		if dry == nil || dry.Error() != err.Error() {
			t.Errorf("the dry run says %v, the real one %v", dry, err)
		}
		for _, word := range words {
			if !strings.Contains(err.Error(), word) {
				t.Errorf("%q does not name %s", err, word)
			}
		}
	}
	c.newRoot(isCA, "-newkey", "rsa:2048")
	refused("weak-key", "Corporate Root", "RSA-2048")
	c.newRoot(isCA).newIntermediate("", "-sha1")
	refused("weak-signature", "Corporate Issuing", "SHA-1")
	c.newIntermediate("nameConstraints=critical,@nc\n[nc]\npermitted;DNS.1=corp.example\nexcluded;dirName.1=other\n[other]\nO=Somebody Else\n")
	refused("directory-constraints", "Corporate Issuing", "directory names")
	c.newIntermediate("nameConstraints=permitted;dirName:other\n[other]\nO=Example\n") // OpenSSL applies those that are not critical too
	refused("directory-constraints", "Corporate Issuing")
	c.newIntermediate("")
	_, err := w.Install(ctx, external,
		c.sign(csr, "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign\nsubjectKeyIdentifier=none\n", "900"), "test")
	wantReason(t, err, "no-key-id")
	if _, err := w.Get(ctx, external); !fault.Is(err, fault.NotFound) {
		t.Errorf("a refused chain left something behind: %v", err)
	}
}

func TestACertificateRenewedForTheSameKeyTakesThePlaceOfTheOneBefore(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	csr := w.request(t, "eu-west")
	first, err := w.Install(ctx, external, c.sign(csr, subordinate, "60"), "test")
	must(t, err)
	for n, days := range []string{"900", "1000"} {
		chain := c.sign(csr, subordinate, days)
		must(t, w.CheckInstall(ctx, external, chain))
		next, err := w.Install(ctx, external, chain, "test")
		must(t, err)
		chosen, err := w.IssuerFor(ctx, external, "eu-west")
		must(t, err)
		signer, err := w.Signer(ctx, chosen)
		must(t, err)
		if chosen.Name != next.Name || !chosen.Certificate.Equal(chain[0]) ||
			!certificate.SameKey(signer.Public(), first.Certificate.PublicKey) {
			t.Errorf("%s signs after %s was installed", chosen.Name, next.Name)
		}
		a, err := w.Get(ctx, external)
		must(t, err)
		active := 0
		for _, i := range a.Issuers {
			if i.Kind == authority.Issuing && i.State == authority.Active {
				active++
			}
			if i.Kind == authority.Issuing { // a retired one still signs its revocation list
				_, err := w.CRL(ctx, i.PublicID, 0)
				must(t, err)
			}
		}
		if active != 1 || len(a.Issuers) != 4+n {
			t.Errorf("%d active of %d issuers", active, len(a.Issuers))
		}
	}
	// Another controller opens the key too.
	chosen, err := w.other(t, true).IssuerFor(ctx, external, "eu-west")
	must(t, err)
	_, err = w.other(t, true).Signer(ctx, chosen)
	must(t, err)
}

func TestARenewedRootWithTheSameKeyIsTheRootThatIsThere(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	first := c.sign(w.request(t, "eu-west"), subordinate, "900")
	_, err := w.Install(ctx, external, first, "test")
	must(t, err)
	c.openssl("req", "-x509", "-key", "root.key", "-out", "root.pem", "-days", "3000", "-subj", "/O=Example/CN=Corporate Root")
	second := c.sign(w.request(t, "us-east"), subordinate, "900")
	if second[2].Equal(first[2]) {
		t.Fatal("the root is the same certificate")
	}
	_, err = w.Install(ctx, external, second, "test")
	must(t, err)
	anchors, err := w.Anchors(ctx, external)
	must(t, err)
	if len(anchors) != 1 || !anchors[0].Equal(first[2]) {
		t.Error("the anchor changed without a rotation")
	}
}

func TestAChainIsReadAsCAsDeliverIt(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	good := c.sign(w.request(t, "eu-west"), subordinate, "900")
	for name, chain := range map[string][]*x509.Certificate{
		"root first": {good[2], good[1], good[0]},
		"root twice": {good[0], good[1], good[2], good[2]},
	} {
		if err := w.CheckInstall(ctx, external, chain); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	c.openssl("crl2pkcs7", "-nocrl", "-certfile", "ours.pem", "-certfile", "mid.pem", "-certfile", "root.pem", "-outform",
		"DER", "-out", "chain.p7b")
	b, err := os.ReadFile(filepath.Join(c.dir, "chain.p7b"))
	must(t, err)
	chain, err := certificate.ReadCertificates(b)
	must(t, err)
	must(t, w.CheckInstall(ctx, external, chain))
	// Certificates of another chain are not dropped without a word.
	err = w.CheckInstall(ctx, external, append(good, newCorporate(t, "1").sign(w.request(t, "eu-west"), subordinate, "900")[2]))
	wantReason(t, err, "bad-chain")
}

// breaking is a log that loses its quorum after some proposals.
type breaking struct {
	state.Log
	left int
}

func (b *breaking) Propose(ctx context.Context, p state.Proposal) (state.Result, error) {
	if b.left--; b.left < 0 {
		return state.Result{}, fault.New(fault.Unavailable, "no-quorum", "no quorum")
	}
	return b.Log.Propose(ctx, p)
}

func TestAnInstallationThatBrokeOffIsCompletedByTheNextOne(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	csr := w.request(t, "eu-west")
	for _, days := range []string{"60", "900"} { // the first certificate, and the one that renews it
		chain := c.sign(csr, subordinate, days)
		var done *authority.Issuer
		for broke := 0; done == nil; broke++ {
			log := &breaking{w.log, broke} // each try comes further
			ring := keyring.New(w.log.Store, log, w.kek, "c1")
			must(t, ring.Unseal(ctx))
			i, err := authority.New(w.log.Store, log, ring, w.log.Clock, rand.Reader, authority.Options{}).Install(ctx,
				external, chain, "test")
			if err != nil && broke < 5 {
				wantReason(t, err, "no-quorum")
				continue
			}
			must(t, err)
			done = i
		}
		a, err := w.Get(ctx, external)
		must(t, err)
		var active []string
		for _, i := range a.Issuers {
			if i.Kind == authority.Issuing && i.State == authority.Active {
				active = append(active, i.Name)
			}
		}
		if len(active) != 1 || active[0] != done.Name || !done.Certificate.Equal(chain[0]) {
			t.Errorf("active: %v, installed %s", active, done.Name)
		}
	}
}

func TestAChainThatBeginsInMinutesIsRefusedWithThatTime(t *testing.T) {
	t.Parallel()
	chain := newCorporate(t, "0").intermediate().Chain
	err := authority.CheckInstalled(chain, chain[0].NotBefore.Add(-5*time.Minute))
	if want := "not yet valid: it begins at " + chain[0].NotBefore.Format(time.RFC3339) + ", in 5m"; err == nil ||
		!strings.Contains(err.Error(), want) {
		t.Errorf("%v, want %s", err, want)
	}
}

func TestARootWithItsCrossCertificateLeadsToTheRootThatSignedIt(t *testing.T) {
	t.Parallel()
	w, c := today(t), newCorporate(t, "1")
	c.openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes", "-keyout", "old.key", "-out", "old.pem",
		"-days", "3650", "-subj", "/CN=Old Root")
	c.openssl("x509", "-in", "root.pem", "-CA", "old.pem", "-CAkey", "old.key", "-days", "3000", "-out", "cross.pem")
	read := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join(c.dir, name))
		must(t, err)
		return b
	}
	above, err := certificate.DecodePEM(append(read("cross.pem"), read("old.pem")...))
	must(t, err)
	file := append(c.sign(w.request(t, "eu-west"), subordinate, "900"), above...)
	_, err = w.Install(ctx, external, file, "test")
	must(t, err)
	const imported = "tenants/default/authorities/imported"
	keys, err := keystore.ReadKeys(read("mid.key"), nil)
	must(t, err)
	_, err = w.Import(ctx, imported, authority.Import{Key: keys[0], Chain: file[1:], Region: "eu", Actor: "test"})
	must(t, err)
	for _, name := range []string{external, imported} {
		a, err := w.Get(ctx, name)
		must(t, err)
		if !a.Anchor().Equal(above[1]) {
			t.Errorf("%s is anchored in %s", name, a.Anchor().Subject)
		}
		if slices.ContainsFunc(a.Issuers, func(i authority.Issuer) bool { return i.Certificate.Equal(file[2]) }) {
			t.Errorf("%s has a self-signed certificate inside its chain", name)
		}
	}
}
