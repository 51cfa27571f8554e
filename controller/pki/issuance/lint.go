package issuance

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"strings"
	"time"

	zx509 "github.com/zmap/zcrypto/x509"
	"github.com/zmap/zlint/v3/lint"
	_ "github.com/zmap/zlint/v3/lints/rfc" // registers the lints of the RFCs; those of the web PKI are not linked at all

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// linter runs CSM's own lints, and those from zlint for RFC 5280, 3279, 5480, 5891 and 8813 that can apply to our
// leaves. Only errors refuse a certificate. zlint's warnings (w_) and notices (n_) are meant for the web and are not
// run.
type linter struct {
	rules  []lintRule
	shapes shapeCache
}

// lintRule is a lint that is constructed once. That is safe because the chosen lints have no configuration and no state.
type lintRule struct {
	*lint.CertificateLint
	lint lint.CertificateLintInterface
}

// isBrokenBy runs a lint like (*lint.CertificateLint).Execute, without constructing it again.
func (r lintRule) isBrokenBy(c *zx509.Certificate) bool {
	return r.lint.CheckApplies(c) && r.CheckEffective(c) && r.lint.Execute(c).Status >= lint.Error
}

// inapplicable lists the prefixes of lints for what our leaves never contain: extensions that the builder does not
// write, and properties of CA certificates. They are skipped for speed, not because they would fail.
var inapplicable = []string{"e_ext_cert_policy", "e_ext_ian", "e_ext_policy", "e_name_constraint", "e_ext_name_constraints",
	"e_rsa_allowed_ku_ca", "e_ext_freshest", "e_inhibit_any", "e_subject_info_access", "e_ext_subject_directory", "e_subject_surname",
	"e_subject_given", "e_subject_postal", "e_subject_street", "e_subject_state", "e_subject_locality", "e_subject_email",
	"e_subject_dn_serial", "e_ext_san_rfc822"}

// underscoreLints is the prefix of lints that real clusters break. Container networks name hosts with underscores, and
// resolvers, JVMs and crypto/x509 accept them. Package certificate decides what a valid host name is.
const underscoreLints = "e_rfc_dnsname_underscore"

func newLinter() *linter {
	l := &linter{}
	for _, x := range lint.GlobalRegistry().CertificateLints().Lints() {
		if isChosenLint(x.Name, x.Source) {
			l.rules = append(l.rules, lintRule{x, x.Lint()})
		}
	}
	return l
}

func isChosenLint(name string, source lint.LintSource) bool {
	switch source {
	case lint.RFC3279, lint.RFC5280, lint.RFC5480, lint.RFC5891, lint.RFC8813:
	default:
		return false
	}
	for _, p := range inapplicable {
		if strings.HasPrefix(name, p) {
			return false
		}
	}
	return strings.HasPrefix(name, "e_") && !strings.HasPrefix(name, underscoreLints)
}

// check lints a certificate before it is signed, and returns the first error. zlint runs once per shape, so a renewal
// costs only CSM's own lints.
func (l *linter) check(der []byte, e leafSpec) error {
	c, err := certificate.Parse(der)
	if err != nil {
		return errLint("csm_readable", err.Error())
	}
	s, recurs := shapeOf(c)
	if !recurs || !l.shapes.contains(s) {
		if err := l.runZLint(der); err != nil {
			return err
		}
		if recurs {
			l.shapes.add(s)
		}
	}
	return e.check(c)
}

func (l *linter) runZLint(der []byte) error {
	c, err := zx509.ParseCertificate(der)
	if err != nil {
		return errLint("unreadable", err.Error())
	}
	for _, r := range l.rules {
		if r.isBrokenBy(c) {
			return errLint(r.Name, r.Description)
		}
	}
	return nil
}

func errLint(rule, why string) error {
	return fault.New(fault.Refused, "lint", "the certificate would break the rule %s: %.300s", rule, why).
		Do("change the names or the subject of the request")
}

// leafSpec describes what a leaf must look like, independently of the code that builds it.
type leafSpec struct {
	// actor is the requester.
	actor     string
	template  Template
	names     certificate.Names
	spki      []byte
	now       time.Time
	issuer    *x509.Certificate
	signature x509.SignatureAlgorithm
	pointed   bool
	above     int
	// added holds the template's extensions.
	added []pkix.Extension
}

// maxLeaf keeps the chain that Cassandra sends well under 12 KB.
const maxLeaf = 6 << 10

func (e leafSpec) check(c *x509.Certificate) error {
	rules := []struct {
		name string
		ok   bool
		why  string
	}{
		{"csm_size", len(c.Raw) <= maxLeaf || algorithm.CheckTLS(certificate.KeyOf(c)) != nil, // a post-quantum key is never a node's
			"a leaf has at most 6 KiB, or links between nodes could fail"},
		{"csm_chain", !e.template.NeedsNode || len(c.Raw)+e.above <= keystore.MaxSentChain,
			"a node sends at most 12 KiB of certificates, or links between nodes could fail"},
		{"csm_version", c.Version == 3, "X.509 version 3"},
		{"csm_not_ca", c.BasicConstraintsValid && !c.IsCA, "a leaf is no CA"},
		{"csm_serial", c.SerialNumber.Sign() > 0 && c.SerialNumber.BitLen() <= 159, "a positive serial of at most 159 bits"},
		{"csm_serial_random", c.SerialNumber.BitLen() > 64, "a serial with at least 64 random bits"},
		{"csm_key", string(c.RawSubjectPublicKeyInfo) == string(e.spki) && algorithm.CheckFloor(certificate.KeyOf(c)) == nil,
			"the key of the request, above the floor"},
		{"csm_signature", c.SignatureAlgorithm == e.signature && algorithm.CheckSignature(c.SignatureAlgorithm) == nil,
			"SHA-384 or better"},
		{"csm_hybrid", e.hasExpectedSecond(c),
			"the post-quantum signature of a hybrid issuer, unless the template leaves it out"},
		{"csm_usages", sameUsages(c.ExtKeyUsage, e.template.Usages) && len(c.UnknownExtKeyUsage) == 0,
			"exactly the extended key usages of the template"},
		{"csm_key_usage", (c.KeyUsage&x509.KeyUsageDigitalSignature != 0 || isKEMKey(certificate.KeyOf(c))) &&
			c.KeyUsage&(x509.KeyUsageCertSign|x509.KeyUsageCRLSign) == 0 &&
			certificate.CheckKeyUsage(certificate.KeyOf(c), c.KeyUsage) == nil, "signs handshakes, not certificates"},
		{"csm_names", certificate.OfCertificate(c).Equal(e.names) && len(c.EmailAddresses) == 0, "exactly the names that are allowed"},
		{"csm_begin", !c.NotBefore.After(e.now) && e.now.Sub(c.NotBefore) <= time.Hour, "valid from ten minutes ago"},
		{"csm_end", !c.NotAfter.After(e.issuer.NotAfter) && c.NotAfter.Sub(e.now) >= e.template.Min-time.Minute &&
			c.NotAfter.Sub(e.now) <= e.template.Max, "a validity within the template and the issuer"},
		{"csm_issuer", string(c.RawIssuer) == string(e.issuer.RawSubject) &&
			string(c.AuthorityKeyId) == string(e.issuer.SubjectKeyId) && len(c.SubjectKeyId) > 0, "the name and key id of its issuer"},
		{"csm_points", !e.pointed || (len(c.CRLDistributionPoints) > 0 && len(c.IssuingCertificateURL) > 0),
			"pointers to the revocation list and the issuer"},
		{"csm_java_names", whyHiddenFromJava(e.names) == "", whyHiddenFromJava(e.names)},
		{"csm_extensions", hasExtensions(c, e.added), "the extensions of its template"},
	}
	for _, r := range rules {
		if !r.ok {
			return errLint(r.name, r.why)
		}
	}
	return nil
}

// hasExpectedSecond reports whether the post-quantum signature is present exactly if it should be. It was verified at signing.
func (e leafSpec) hasExpectedSecond(c *x509.Certificate) bool {
	key, err := certificate.AlternativeKey(e.issuer)
	return err == nil && certificate.Hybrid(c.Extensions) == (key != nil && !e.template.Classical)
}
