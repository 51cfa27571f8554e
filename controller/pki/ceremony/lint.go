package ceremony

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// practice is a root with throw-away keys. Each certificate is first signed by it and validated. A signature cannot be
// taken back, so the real key must never sign a wrong certificate.
type practice struct {
	root *x509.Certificate
	certificate.Signing
}

// throwAway creates a practice root as the plan describes it.
func (p *Plan) throwAway(at time.Time) (*practice, error) {
	x := &practice{}
	var err error
	if x.Key, err = algorithm.Generate(p.Root.Algorithm, rand.Reader); err != nil {
		return nil, err
	}
	var second crypto.PublicKey
	if p.hybrid() {
		if x.Alternative, err = algorithm.Generate(p.Root.SecondAlgorithm, rand.Reader); err != nil {
			return nil, err
		}
		second = x.Alternative.Public()
	}
	j, err := p.rootJob(x.Key.Public(), second, stamp{big.NewInt(1), at})
	if err != nil {
		return nil, err
	}
	x.root, err = signed(j, nil, x.Signing)
	if err != nil {
		return nil, err
	}
	return x, validate(x.root, x.root)
}

// signed makes a certificate and reads it back. Without a parent it is self-signed.
func signed(j job, parent *x509.Certificate, s certificate.Signing) (*x509.Certificate, error) {
	if parent == nil {
		parent = j.template
	}
	der, err := certificate.Create(j.template, parent, j.public, s)
	if err != nil {
		return nil, err
	}
	return certificate.Parse(der)
}

// validate applies the rules for paths and the profile of RFC 5280 to a certificate below a root, or to the root
// itself. Second signatures count.
func validate(c, root *x509.Certificate) error {
	if c.Equal(root) { // path validation does not look at the signatures of an anchor
		if !certificate.SelfSigned(c) {
			return fault.New(fault.Refused, "lint", "%s is not signed by its own key", certificate.Subject(c))
		}
		if err := certificate.CheckSecondSignatures([]*x509.Certificate{c}, []*x509.Certificate{c}); err != nil {
			return err
		}
	}
	target, err := validation.Parse(c.Raw)
	if err != nil {
		return err
	}
	anchor, err := validation.Parse(root.Raw)
	if err != nil {
		return err
	}
	r := validation.Verify(context.Background(),
		validation.Query{Target: target, Anchors: []*validation.Certificate{anchor}, At: c.NotBefore.Add(time.Minute),
			Purpose: validation.AnyPurpose, Revocation: validation.NoRevocation, Strict: true})
	if r.Valid {
		return nil
	}
	var why []string
	for _, f := range r.Failed() {
		why = append(why, f.Message+" ("+f.Section+")")
	}
	return fault.New(fault.Refused, "lint", "the certificate of %s would not be valid: %s", certificate.Subject(c),
		strings.Join(why, "; ")).Do("correct the plan or the request; nothing was signed by the real key")
}

// try signs a job with the throw-away keys and validates the result. The result differs from the real certificate only
// in issuer and signatures.
func (p *Plan) try(x *practice, j job) (*x509.Certificate, error) {
	c, err := signed(j, x.root, x.Signing)
	if err != nil {
		return nil, err
	}
	if err := validate(c, x.root); err != nil {
		return nil, err
	}
	if !j.sent {
		return c, nil
	}
	size, err := sentSize(c, j)
	if err == nil && size > keystore.MaxSentChain {
		err = fault.New(fault.Refused, "chain-too-large",
			"Cassandra nodes below %s would send %d bytes of certificates; links between nodes fail above 15 KB, and CSM permits %d",
			certificate.Subject(c), size, keystore.MaxSentChain).
			Do("use path_length: 0 and requests with a second key of ML-DSA-65, or signatures: classical for this CA")
	}
	return c, err
}

// sentSize estimates the bytes of the chain that a Cassandra node sends, if the deepest CA allowed below ca issues its
// certificate.
func sentSize(ca *x509.Certificate, j job) (int, error) {
	total := len(ca.Raw)
	var s certificate.Signing
	var err error
	for level := ca.MaxPathLen; level >= 0; level-- {
		if s.Key, err = algorithm.Generate(algorithm.P384, rand.Reader); err != nil {
			return 0, err
		}
		if j.second != "" {
			if s.Alternative, err = algorithm.Generate(j.second, rand.Reader); err != nil {
				return 0, err
			}
		}
		t := &x509.Certificate{SerialNumber: new(big.Int).Lsh(big.NewInt(1), 127), Subject: ca.Subject,
			NotBefore: ca.NotBefore, NotAfter: ca.NotAfter, AuthorityKeyId: ca.SubjectKeyId,
			DNSNames:    []string{strings.Repeat("n", 40) + ".cassandra.example.net", "n7.internal"},
			IPAddresses: []net.IP{net.IPv6loopback, net.IPv4bcast}, SubjectKeyId: ca.SubjectKeyId,
			CRLDistributionPoints: []string{strings.Repeat("u", 100)}, IssuingCertificateURL: []string{strings.Repeat("u", 100)}}
		if level > 0 && s.Alternative != nil {
			e, err := certificate.AlternativeKeyExtension(s.Alternative.Public())
			if err != nil {
				return 0, err
			}
			t.ExtraExtensions = []pkix.Extension{e}
		}
		der, err := certificate.Create(t,
			&x509.Certificate{Subject: ca.Subject, RawSubject: ca.RawSubject, SubjectKeyId: ca.SubjectKeyId}, s.Key.Public(), s)
		if err != nil {
			return 0, err
		}
		total += len(der)
	}
	return total, nil
}

// sample returns a request like that of `csm ca csr`, to test a rule before a real request exists.
func (r CARule) sample() ([]byte, error) {
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		return nil, err
	}
	t := &x509.CertificateRequest{Subject: pkix.Name{CommonName: strings.NewReplacer("*", "x", "?", "x", `\`, "").Replace(r.CommonName)}}
	if r.Signatures == Hybrid {
		second, err := algorithm.Generate(algorithm.MLDSA65, rand.Reader)
		if err != nil {
			return nil, err
		}
		e, err := certificate.AlternativeKeyExtension(second.Public())
		if err != nil {
			return nil, err
		}
		t.ExtraExtensions = []pkix.Extension{e}
	}
	return certificate.CreateRequest(t, key)
}

// Lint signs everything that the plan describes with throw-away keys, and refuses what would not be valid or would break a ring.
func (p *Plan) Lint(now time.Time) error {
	at := p.Root.NotBefore.Add(day)
	if p.rehearsal {
		at = now
	}
	x, err := p.throwAway(at)
	if err != nil {
		return err
	}
	for _, r := range p.Signs.CAs {
		csr, err := r.sample()
		if err != nil {
			return err
		}
		own := *p // test the rule alone: an earlier rule may match the same name
		own.Signs.CAs = []CARule{r}
		own.Signs.CAs[0].CommonName = "*"
		j, err := own.caJob(csr, x.root, stamp{big.NewInt(2), at})
		if err != nil {
			return err
		}
		if _, err := p.try(x, j); err != nil {
			return err
		}
	}
	return nil
}

// same reports whether two certificates differ in nothing but issuer and signatures.
func same(a, b *x509.Certificate) bool {
	return a.SerialNumber.Cmp(b.SerialNumber) == 0 && bytes.Equal(a.RawSubject, b.RawSubject) &&
		bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo) &&
		a.NotBefore.Equal(b.NotBefore) && a.NotAfter.Equal(b.NotAfter) &&
		slices.EqualFunc(rest(a), rest(b), func(x, y pkix.Extension) bool {
			return x.Id.Equal(y.Id) && x.Critical == y.Critical && bytes.Equal(x.Value, y.Value)
		})
}

// rest returns the extensions that do not depend on the issuer's keys.
func rest(c *x509.Certificate) []pkix.Extension {
	return slices.DeleteFunc(slices.Clone(c.Extensions), func(e pkix.Extension) bool {
		return e.Id.Equal(asn1.ObjectIdentifier{2, 5, 29, 35}) || slices.ContainsFunc(oidSecondSignature, e.Id.Equal)
	})
}
