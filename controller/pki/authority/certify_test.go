//go:build components

package authority_test

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// below makes an issuing CA of an authority that another one signs.
func (w *world) below(t *testing.T, name string, s authority.Signatures, above string, c authority.Certification) *authority.Issuer {
	t.Helper()
	var err error
	c.Request, err = w.Request(ctx, name, authority.RequestOptions{Region: "eu", Signatures: s, Actor: "test"})
	must(t, err)
	signed, err := w.Certify(ctx, above, c)
	must(t, err)
	i, err := w.Install(ctx, name, signed.Chain, "test")
	must(t, err)
	return i
}

// node is a certificate of an issuer, with the CAs that a node sends beside it, and the root.
func (w *world) node(t *testing.T, i *authority.Issuer, dns string) (leaf *x509.Certificate, sent, roots []*x509.Certificate) {
	t.Helper()
	var by certificate.Signing
	key, err := w.Signer(ctx, i)
	must(t, err)
	by.Key = key
	if other, err := w.Second(ctx, i); err != nil {
		t.Fatal(err)
	} else if other != nil {
		by.Alternative = other
	}
	own, err := algorithm.Generate(algorithm.P384, rand.Reader)
	must(t, err)
	now := w.log.Clock.Now()
	tmpl := &x509.Certificate{SerialNumber: big.NewInt(now.UnixNano()), DNSNames: []string{dns},
		NotBefore: now.Add(-time.Minute), NotAfter: now.Add(24 * time.Hour),
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}, BasicConstraintsValid: true}
	i.Point(tmpl)
	der, err := certificate.Create(tmpl, i.Certificate, own.Public(), by)
	must(t, err)
	leaf, err = certificate.Parse(der)
	must(t, err)
	sent, err = w.Chain(ctx, i)
	must(t, err)
	roots, err = w.Anchors(ctx, i.Authority)
	must(t, err)
	return leaf, sent, roots
}

func (c corporate) read(name string) []byte {
	c.t.Helper()
	b, err := os.ReadFile(filepath.Join(c.dir, name))
	must(c.t, err)
	return b
}

// verify is what openssl says about a node's certificate.
func verify(t *testing.T, leaf *x509.Certificate, sent, roots []*x509.Certificate) string {
	t.Helper()
	c := corporate{t, t.TempDir()}
	c.file("leaf.pem", string(certificate.EncodePEM(leaf)))
	c.file("sent.pem", string(certificate.EncodePEM(sent...)))
	c.file("roots.pem", string(certificate.EncodePEM(roots...)))
	cmd := exec.Command("openssl", "verify", "-x509_strict", "-purpose", "sslserver", "-CAfile", "roots.pem", "-untrusted",
		"sent.pem", "leaf.pem")
	cmd.Dir = c.dir
	out, _ := cmd.CombinedOutput()
	return string(out)
}

func constraints(t *testing.T, names ...string) authority.Constraints {
	t.Helper()
	c, err := authority.ParseConstraints(names)
	must(t, err)
	return c
}

func TestOpenSSLFollowsThreeLevelsOfCAsAndTheirConstraints(t *testing.T) {
	t.Parallel()
	w := today(t)
	w.corp(t, 2, authority.ClassicalSignatures)
	policy, err := x509.ParseOID("1.3.6.1.4.1.99999.1")
	must(t, err)
	prod := w.below(t, "tenants/default/authorities/prod", authority.ClassicalSignatures, corp,
		authority.Certification{Permitted: constraints(t, "DNS:corp.example"),
			Usages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}, Policies: []x509.OID{policy},
			Actor: "test"})
	if c := prod.Certificate; c.MaxPathLen != 1 || len(c.Policies) != 1 || len(c.CRLDistributionPoints) == 0 ||
		c.NotAfter.Sub(w.log.Clock.Now()) > authority.IssuerValidity {
		t.Errorf("%+v", certificate.Describe(c))
	}
	team := w.below(t, "tenants/team/authorities/team", authority.ClassicalSignatures, prod.Authority,
		authority.Certification{Issuer: "eu-1",
			Excluded: constraints(t, "DNS:secret.corp.example"), Validity: 90 * 24 * time.Hour, Actor: "test"})
	if c := team.Certificate; !c.MaxPathLenZero {
		t.Errorf("%d CAs may stand below the third level", c.MaxPathLen)
	}
	for name, want := range map[string]string{"n1.corp.example": "OK", "n1.other.example": "permitted subtree violation",
		"n1.secret.corp.example": "excluded subtree violation"} {
		leaf, sent, roots := w.node(t, team, name)
		if len(sent) != 2 || len(roots) != 1 {
			t.Fatalf("%d CAs sent, %d roots", len(sent), len(roots))
		}
		if said := verify(t, leaf, sent, roots); !strings.Contains(said, want) {
			t.Errorf("%s: %s", name, said)
		}
	}
	csr, err := w.Request(ctx, "tenants/default/authorities/deep", authority.RequestOptions{Region: "eu", Actor: "test"})
	must(t, err)
	_, err = w.CheckCertify(ctx, team.Authority, authority.Certification{Issuer: "eu-1", Request: csr})
	wantReason(t, err, "path-length")
}

func TestHybridCAsAreFollowedAndTheirChainFitsANode(t *testing.T) {
	t.Parallel()
	w := today(t)
	w.corp(t, 3, authority.HybridSignatures)
	prod := w.below(t, "tenants/default/authorities/prod", authority.HybridSignatures, corp, authority.Certification{Actor: "test"})
	// A second hybrid CA would make the chain too long for links between nodes.
	csr, err := w.Request(ctx, "tenants/default/authorities/team",
		authority.RequestOptions{Region: "eu", Signatures: authority.HybridSignatures, Actor: "test"})
	must(t, err)
	_, err = w.CheckCertify(ctx, prod.Authority, authority.Certification{Issuer: "eu-1", Request: csr})
	wantReason(t, err, "chain-too-large")
	team := w.below(t, "tenants/default/authorities/team", authority.ClassicalSignatures, prod.Authority,
		authority.Certification{Issuer: "eu-1", Actor: "test"})
	for _, i := range []*authority.Issuer{prod, team} {
		leaf, sent, roots := w.node(t, i, "n1.corp.example")
		size := len(leaf.Raw)
		for _, c := range sent {
			size += len(c.Raw)
		}
		if size > 12<<10 {
			t.Errorf("%s: a node sends %d bytes", i.Name, size)
		}
		q := validation.Query{Target: parsed(t, leaf)[0], Chain: parsed(t, sent...), Anchors: parsed(t, roots...),
			At: w.log.Clock.Now(), Host: "n1.corp.example", Alternative: validation.CheckAlternative}
		if r := validation.Verify(ctx, q); !r.Valid {
			t.Errorf("%s: %+v", i.Name, r.Failed())
		}
		if said := verify(t, leaf, sent, roots); !strings.Contains(said, "OK") {
			t.Errorf("%s: %s", i.Name, said)
		}
	}
}

func parsed(t *testing.T, cs ...*x509.Certificate) (out []*validation.Certificate) {
	t.Helper()
	for _, c := range cs {
		p, err := validation.Parse(c.Raw)
		must(t, err)
		out = append(out, p)
	}
	return out
}

func TestACrossCertificateKeepsNameKeyAndKeyID(t *testing.T) {
	t.Parallel()
	w, partner := today(t), newCorporate(t, "1")
	w.corp(t, 2, authority.ClassicalSignatures)
	der, _ := pem.Decode(partner.read("root.pem"))
	root, err := certificate.Parse(der.Bytes)
	must(t, err)
	signed, err := w.Certify(ctx, corp,
		authority.Certification{Cross: root, Permitted: constraints(t, "DNS:partner.example"), Actor: "test"})
	must(t, err)
	c := signed.Chain[0]
	if string(c.RawSubject) != string(root.RawSubject) || !certificate.SameKey(c.PublicKey, root.PublicKey) ||
		string(c.SubjectKeyId) != string(root.SubjectKeyId) || c.MaxPathLen != 1 {
		t.Errorf("%+v", certificate.Describe(c))
	}
	_, err = w.CheckCertify(ctx, corp, authority.Certification{Cross: signed.Chain[1]})
	wantReason(t, err, "same-ca")
}

func TestProgramsThatTrustAPartnerFollowItsCrossCertificateToUs(t *testing.T) {
	t.Parallel()
	w, partner := today(t), newCorporate(t, "2").newRoot(isCA+
		"subjectKeyIdentifier=hash\n").newIntermediate("authorityKeyIdentifier=keyid\n")
	w.corp(t, 1, authority.HybridSignatures)
	i, err := w.CreateIssuer(ctx, corp, "eu", "test")
	must(t, err)
	leaf, sent, roots := w.node(t, i, "n1.corp.example")
	partner.file("ours.pem", string(certificate.EncodePEM(roots...)))
	sign := func(extensions string) []*x509.Certificate {
		t.Helper()
		partner.file("cross.ext", extensions)
		partner.openssl("x509", "-in", "ours.pem", "-CA", "mid.pem", "-CAkey", "mid.key", "-set_serial", "77", "-days",
			"900", "-extfile", "cross.ext", "-out", "cross.pem")
		certs, err := certificate.DecodePEM(append(append(partner.read("cross.pem"), partner.read("mid.pem")...),
			partner.read("root.pem")...))
		must(t, err)
		return certs
	}
	const ca = "basicConstraints=critical,CA:TRUE,pathlen:1\nkeyUsage=critical,keyCertSign,cRLSign\nauthorityKeyIdentifier=keyid\n"
	_, err = w.AddCross(ctx, corp, sign(ca+"subjectKeyIdentifier=hash\n"), "test", "")
	wantReason(t, err, "another-key-id")
	_, err = w.AddCross(ctx, corp, sign(ca)[:2], "test", "")
	wantReason(t, err, "no-root")
	_, err = w.AddCross(ctx, corp, sign(strings.Replace(ca, "pathlen:1", "pathlen:0", 1)), "test", "")
	wantReason(t, err, "path-length")
	_, err = w.AddCross(ctx, corp, sign(ca), "test", "")
	must(t, err)
	kept, err := w.Cross(ctx, corp)
	must(t, err)
	if len(kept) != 1 || len(kept[0].Chain) != 3 {
		t.Fatalf("kept: %+v", kept)
	}
	chain := kept[0].Chain
	if said := verify(t, leaf, append(sent, chain[:2]...), chain[2:]); !strings.Contains(said, "OK") {
		t.Error(said)
	}
}

func TestWhatMayNotBeSignedIsRefused(t *testing.T) {
	t.Parallel()
	w, c := today(t), corporate{t, t.TempDir()}
	w.corp(t, 2, authority.ClassicalSignatures)
	request := func(args ...string) []byte {
		t.Helper()
		c.openssl(append([]string{"req", "-new", "-nodes", "-keyout", "k.pem", "-outform", "DER", "-out", "r.der"}, args...)...)
		return c.read("r.der")
	}
	strong := []string{"-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384"}
	good := request(append(strong, "-subj", "/CN=Partner CA")...)
	forged := append([]byte(nil), good...)
	forged[len(forged)-1] ^= 1
	prod := w.below(t, "tenants/default/authorities/prod", authority.ClassicalSignatures, corp,
		authority.Certification{Permitted: constraints(t, "DNS:corp.example", "IP:10.0.0.0/8", "URI:.corp.example"),
			Usages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}, Actor: "test"})
	three := 3
	for reason, x := range map[string]struct {
		by string
		c  authority.Certification
	}{
		"weak-key":          {corp, authority.Certification{Request: request("-newkey", "rsa:2048", "-subj", "/CN=Weak")}},
		"bad-csr-signature": {corp, authority.Certification{Request: forged}},
		"no-subject":        {corp, authority.Certification{Request: request(append(strong, "-subj", "/")...)}},
		"path-length":       {corp, authority.Certification{Request: good, PathLength: &three}},
		"no-issuer":         {corp, authority.Certification{Request: good, Issuer: "us-1"}},
		"external-root":     {prod.Authority, authority.Certification{Request: good}},
		"name-not-permitted": {prod.Authority,
			authority.Certification{Request: good, Issuer: "eu-1", Permitted: constraints(t, "IP:10.0.0.0/7")}},
		"usage-not-permitted": {prod.Authority,
			authority.Certification{Request: good, Issuer: "eu-1", Usages: []x509.ExtKeyUsage{x509.ExtKeyUsageCodeSigning}}},
		"system-issuer": {authority.SystemName, authority.Certification{Request: good}},
	} {
		_, dry := w.CheckCertify(ctx, x.by, x.c)
		wantReason(t, dry, reason)
		_, err := w.Certify(ctx, x.by, x.c)
		wantReason(t, err, reason)
	}
	for _, s := range []string{"corp.example", "DNS:.corp.example", "DNS:*.corp.example", "IP:10.0.0.0/33",
		"URI:https://corp.example/", "email:corp.example"} {
		_, err := authority.ParseConstraints([]string{s})
		wantReason(t, err, "bad-constraint")
	}
}

func TestCrossSigningAndVerifyingWarnWhereOpenSSLRefusesTheCrossCertificate(t *testing.T) {
	t.Parallel()
	w := today(t)
	a := w.root(t)
	for keyID, refused := range map[string]bool{"keyid:always": false, "keyid:always,issuer:always": true} {
		extension := "authorityKeyIdentifier=" + keyID + "\n"
		c := newCorporate(t, "0").newRoot(isCA + "subjectKeyIdentifier=hash\n" + extension)
		c.file("leaf.ext", extension)
		c.openssl("x509", "-req", "-in", "mid.csr", "-CA", "root.pem", "-CAkey", "root.key", "-extfile", "leaf.ext", "-out", "leaf.pem")
		certs := c.taken(nil, "leaf.pem", "root.pem").Chain
		cross, err := w.Certify(ctx, a.Name, authority.Certification{Cross: certs[1], Actor: "test"})
		must(t, err)
		c.file("cross.pem", string(certificate.EncodePEM(cross.Chain[0])))
		c.file("anchor.pem", string(certificate.EncodePEM(cross.Chain[1])))
		out, err := openssl(t, "verify", "-CAfile", c.dir+"/anchor.pem", "-untrusted", c.dir+"/cross.pem", c.dir+"/leaf.pem")
		result := validation.Verify(ctx, validation.Query{Target: parsed(t, certs[0])[0], Chain: parsed(t, cross.Chain[0]),
			Anchors: parsed(t, cross.Chain[1]), At: w.log.Clock.Now()})
		warned := slices.ContainsFunc(result.Checks, func(c validation.Check) bool {
			return strings.Contains(c.Message, "OpenSSL refuses")
		})
		if warnings := authority.CrossWarnings(certs[1]); (err != nil) != refused || warned != refused || (warnings != nil) != refused {
			t.Errorf("%s: openssl: %s; verify warns: %t; cross-sign: %v", keyID, out, warned, warnings)
		}
	}
}
