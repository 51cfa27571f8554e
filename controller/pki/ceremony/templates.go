package ceremony

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/hex"
	"math/big"
	"path"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const (
	// rehearsalMark begins the name of each root that a rehearsal makes.
	rehearsalMark = "REHEARSAL"
	// rehearsalLife is the lifetime of a rehearsal's root. CSM installs no CA that is valid for less than 30 days.
	rehearsalLife = 7 * day
	// backdate allows for node clocks that run behind.
	backdate = 10 * time.Minute
)

var (
	oidSecondKey = asn1.ObjectIdentifier{2, 5, 29, 72}
	// oidSecondSignature are the algorithm and the value of a second signature.
	oidSecondSignature = []asn1.ObjectIdentifier{{2, 5, 29, 73}, {2, 5, 29, 74}}
)

// job is one certificate to sign: its template and its public key.
type job struct {
	template *x509.Certificate
	public   crypto.PublicKey
	// second is the algorithm of the CA's second key; empty if it has none.
	second algorithm.Key
	// sent says that Cassandra nodes send this certificate with their own.
	sent bool
}

// stamp holds the values that differ between certificates of the same plan.
type stamp struct {
	serial *big.Int
	at     time.Time
}

// rootJob is the root's own certificate. second is nil for a classical root.
func (p *Plan) rootJob(first, second crypto.PublicKey, s stamp) (job, error) {
	r := p.Root
	name := pkix.Name{CommonName: r.CommonName}
	if r.Organization != "" {
		name.Organization = []string{r.Organization}
	}
	if r.Country != "" {
		name.Country = []string{r.Country}
	}
	t := &x509.Certificate{SerialNumber: s.serial, Subject: name, NotBefore: r.NotBefore.Time, NotAfter: r.NotAfter.Add(-time.Second)}
	if p.rehearsal {
		t.Subject.CommonName = rehearsalMark + " " + r.CommonName
		t.NotBefore, t.NotAfter = s.at.Add(-backdate), s.at.Add(rehearsalLife)
	}
	j := job{template: t, public: first}
	if second != nil {
		e, err := certificate.AlternativeKeyExtension(second)
		if err != nil {
			return j, err
		}
		t.ExtraExtensions = []pkix.Extension{e}
	}
	return j, j.finish(-1)
}

// finish sets what all CAs have in common.
func (j *job) finish(pathLength int) error {
	t := j.template
	t.IsCA, t.BasicConstraintsValid, t.MaxPathLen, t.MaxPathLenZero = true, true, pathLength, pathLength == 0
	t.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageCRLSign
	if len(t.SubjectKeyId) > 0 {
		return nil
	}
	spki, err := certificate.EncodePublicKey(j.public)
	if err == nil {
		t.SubjectKeyId, err = certificate.KeyID(spki)
	}
	return err
}

// below sets the serial number, validity and URLs of a certificate that the root signs.
func (p *Plan) below(t *x509.Certificate, root *x509.Certificate, days int, s stamp) {
	t.SerialNumber = s.serial
	t.NotBefore, t.NotAfter = s.at.Add(-backdate), s.at.Add(time.Duration(days)*day)
	if t.NotBefore.Before(root.NotBefore) {
		t.NotBefore = root.NotBefore
	}
	if t.NotAfter.After(root.NotAfter) {
		t.NotAfter = root.NotAfter
	}
	if p.Signs.CRLURL != "" {
		t.CRLDistributionPoints = []string{p.Signs.CRLURL}
	}
	if p.Signs.RootURL != "" {
		t.IssuingCertificateURL = []string{p.Signs.RootURL}
	}
}

// caJob is the certificate that a request asks for. The request decides subject and keys, the plan all else.
func (p *Plan) caJob(request []byte, root *x509.Certificate, s stamp) (job, error) {
	r, err := certificate.ParseRequest(request)
	if err != nil {
		return job{}, err
	}
	if err := algorithm.CheckTLS(r.PublicKey); err != nil {
		return job{}, err
	}
	if bytes.Equal(r.RawSubject, root.RawSubject) {
		return job{}, notAllowed("the request asks for the name of the root itself")
	}
	rule := p.ruleFor(r.Subject.CommonName)
	if rule == nil {
		return job{}, notAllowed("the plan permits no CA with the common name %q", r.Subject.CommonName)
	}
	j := job{template: &x509.Certificate{Subject: r.Subject, RawSubject: r.RawSubject}, public: r.PublicKey, sent: true}
	for _, e := range r.Extensions {
		if !e.Id.Equal(oidSecondKey) {
			continue // the plan decides all other extensions, such as the path length
		}
		if rule.Signatures != Hybrid {
			return job{}, notAllowed("the request has a second key, and the plan permits %s only with one", r.Subject.CommonName)
		}
		second, err := certificate.ParsePublicKey(e.Value)
		if err != nil {
			return job{}, err
		}
		k, ok := second.(*algorithm.PublicKey)
		if !ok || !k.Algorithm().Signs() {
			return job{}, notAllowed("the second key of the request is %s, which is no post-quantum key that signs", algorithm.Name(second))
		}
		j.second = k.Algorithm()
		j.template.ExtraExtensions = append(j.template.ExtraExtensions, e)
	}
	p.below(j.template, root, rule.Days, s)
	return j, j.finish(rule.PathLength)
}

func (p *Plan) ruleFor(commonName string) *CARule {
	for i, r := range p.Signs.CAs {
		if ok, _ := path.Match(r.CommonName, commonName); ok {
			return &p.Signs.CAs[i]
		}
	}
	return nil
}

func notAllowed(format string, args ...any) error {
	return fault.New(fault.Refused, "not-in-plan", format, args...).
		Do("sign nothing; correct the request, or write another plan and have it reviewed")
}

// crossJob certifies the root of another CA: it copies subject, key and key identifier, so that chains below it verify under either root.
func (p *Plan) crossJob(other []byte, root *x509.Certificate, s stamp) (job, error) {
	c, err := certificate.Parse(other)
	if err != nil {
		return job{}, err
	}
	fingerprint := certificate.Fingerprint(c.Raw)
	var rule *CrossRule
	for i, r := range p.Signs.Cross {
		if plainHash(r.SHA256) == hex.EncodeToString(fingerprint[:]) {
			rule = &p.Signs.Cross[i]
		}
	}
	switch {
	case rule == nil:
		return job{}, notAllowed("the plan does not permit a cross-certificate for %s, whose SHA-256 fingerprint is %x",
			certificate.Subject(c), fingerprint)
	case !certificate.SelfSigned(c) || !c.IsCA:
		return job{}, notAllowed("%s is no root: it is not a CA that signed itself", certificate.Subject(c))
	case certificate.SameKey(c.PublicKey, root.PublicKey) || bytes.Equal(c.RawSubject, root.RawSubject):
		return job{}, notAllowed("%s has the name or the key of this root", certificate.Subject(c))
	}
	if err := algorithm.CheckCA(c.PublicKey); err != nil {
		return job{}, err
	}
	// Copy the other root's second key and its name constraints, which must still bind its chains.
	t := &x509.Certificate{Subject: c.Subject, RawSubject: c.RawSubject, SubjectKeyId: c.SubjectKeyId}
	for _, e := range c.Extensions {
		if e.Id.Equal(oidSecondKey) || e.Id.Equal(asn1.ObjectIdentifier{2, 5, 29, 30}) {
			t.ExtraExtensions = append(t.ExtraExtensions, e)
		}
	}
	j := job{template: t, public: c.PublicKey}
	p.below(t, root, rule.Days, s)
	return j, j.finish(rule.PathLength)
}
