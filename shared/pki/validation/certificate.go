package validation

import (
	"bytes"
	"crypto/sha256"
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"math/big"
	"time"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Certificate is an X.509 certificate, parsed for path validation. crypto/x509 is not used: it rejects some
// certificates that Java and OpenSSL accept, and drops fields that the rules for names, policies and CRLs need.
type Certificate struct {
	// Raw is the certificate in DER.
	Raw                 []byte
	Subject, Issuer     Name
	NotBefore, NotAfter time.Time

	signed         []byte // TBSCertificate
	version        int    // 1 to 3
	serial         string // content octets of the INTEGER
	algorithm      algorithmIdentifier
	inner          algorithmIdentifier // the copy under the signature
	signature      []byte
	key            publicKey
	uniqueIDs      bool
	generalized    [2]bool // notBefore, notAfter: written as GeneralizedTime
	extensions     []extension
	problems       []problem // extensions that cannot be processed
	ca             bool
	hasBasic       bool
	pathLen        int // -1 when there is none
	usage          keyUsage
	hasUsage       bool
	extUsages      []oid
	hasPolicies    bool
	policies       []oid
	mappings       []mapping
	explicitPolicy int // skipCerts; -1 when there is none
	inhibitMapping int
	inhibitAny     int
	names          []generalName
	constraints    *constraints
	keyID          []byte
	issuerKeyID    []byte
	issuerNamed    certificateRef
	points         []distributionPoint
}

type extension struct {
	id       oid
	critical bool
	value    cryptobyte.String
}

// problem is a rule violation that keeps a certificate or CRL from being processed.
type problem struct{ section, text string }

// algorithmIdentifier is an AlgorithmIdentifier (RFC 5280, 4.1.1.2).
type algorithmIdentifier struct {
	id         oid
	parameters string // DER, empty when absent
}

// publicKey is a SubjectPublicKeyInfo (RFC 5280, 4.1.2.7).
type publicKey struct {
	raw       string
	algorithm algorithmIdentifier
	bits      []byte
}

// Parse reads one certificate in DER. An extension that cannot be processed is not a fault here; Verify reports it as a
// failed check.
func Parse(der []byte) (*Certificate, error) {
	if len(der) > certificate.MaxCertificate {
		return nil, fault.New(fault.Invalid, "certificate-too-large", "a certificate of %d bytes is not read", len(der)).
			Do("certificates have at most %d bytes", certificate.MaxCertificate)
	}
	c := &Certificate{Raw: der, pathLen: -1, explicitPolicy: -1, inhibitMapping: -1, inhibitAny: -1}
	if what := c.parse(der); what != "" {
		return nil, fault.New(fault.Invalid, "bad-certificate",
			"the certificate cannot be read: its %s is not as RFC 5280, 4.1 says", what).
			Do("ask the CA for the certificate again, in DER or PEM")
	}
	return c, nil
}

// parse returns the name of the malformed part, or "" on success.
func (c *Certificate) parse(der cryptobyte.String) string {
	var whole, signed, tbs cryptobyte.String
	if !der.ReadASN1(&whole, cbasn1.SEQUENCE) || !der.Empty() {
		return "outer SEQUENCE"
	}
	if !whole.ReadASN1Element(&signed, cbasn1.SEQUENCE) {
		return "signed part"
	}
	c.signed = signed
	var ok bool
	if c.algorithm, ok = readAlgorithm(&whole); !ok {
		return "signature algorithm"
	}
	if !readSignature(&whole, &c.signature) || !whole.Empty() {
		return "signature"
	}
	signed.ReadASN1(&tbs, cbasn1.SEQUENCE)
	return c.parseSigned(tbs)
}

func (c *Certificate) parseSigned(tbs cryptobyte.String) string {
	var serial, validity, extensions, skipped cryptobyte.String
	var present, ok bool
	tag := func(n uint8) cbasn1.Tag { return cbasn1.Tag(n).ContextSpecific() }
	if !tbs.ReadOptionalASN1Integer(&c.version, tag(0).Constructed(), 0) || c.version < 0 || c.version > 2 {
		return "version"
	}
	c.version++
	if !tbs.ReadASN1(&serial, cbasn1.INTEGER) || len(serial) == 0 {
		return "serial number"
	}
	c.serial = string(serial)
	if c.inner, ok = readAlgorithm(&tbs); !ok {
		return "signature algorithm"
	}
	if c.Issuer, ok = readName(&tbs); !ok {
		return "issuer"
	}
	if !tbs.ReadASN1(&validity, cbasn1.SEQUENCE) || !readTime(&validity, &c.NotBefore, &c.generalized[0]) ||
		!readTime(&validity, &c.NotAfter, &c.generalized[1]) || !validity.Empty() {
		return "validity"
	}
	if c.Subject, ok = readName(&tbs); !ok {
		return "subject"
	}
	if c.key, ok = readKey(&tbs); !ok {
		return "public key"
	}
	for _, n := range []uint8{1, 2} {
		if !tbs.ReadOptionalASN1(&skipped, &present, tag(n)) {
			return "unique identifier"
		}
		c.uniqueIDs = c.uniqueIDs || present
	}
	if !tbs.ReadOptionalASN1(&extensions, &present, tag(3).Constructed()) || !tbs.Empty() {
		return "list of extensions"
	}
	if !present {
		return ""
	}
	if c.version != 3 {
		c.problems = append(c.problems, problem{"4.1.2.1", fmt.Sprintf("it has extensions, and its version is %d", c.version)})
	}
	if c.extensions, ok = readExtensions(&extensions, &c.problems); !ok || !extensions.Empty() {
		return "list of extensions"
	}
	c.readKnown()
	return ""
}

func readAlgorithm(in *cryptobyte.String) (a algorithmIdentifier, ok bool) {
	var body, id cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !body.ReadASN1(&id, cbasn1.OBJECT_IDENTIFIER) {
		return a, false
	}
	return algorithmIdentifier{oid(id), string(body)}, true
}

// readSignature reads a BIT STRING as a number. One with unused bits is an invalid signature, not a parse error.
func readSignature(in *cryptobyte.String, out *[]byte) bool {
	var bits asn1.BitString
	if !in.ReadASN1BitString(&bits) {
		return false
	}
	*out = bits.RightAlign()
	return true
}

func readKey(in *cryptobyte.String) (k publicKey, ok bool) {
	var whole, body cryptobyte.String
	if !in.ReadASN1Element(&whole, cbasn1.SEQUENCE) {
		return k, false
	}
	k.raw = string(whole)
	if !whole.ReadASN1(&body, cbasn1.SEQUENCE) {
		return k, false
	}
	if k.algorithm, ok = readAlgorithm(&body); !ok {
		return k, false
	}
	return k, body.ReadASN1BitStringAsBytes(&k.bits) && body.Empty()
}

// readTime reads a Time: UTCTime or GeneralizedTime.
func readTime(in *cryptobyte.String, out *time.Time, generalized *bool) bool {
	if *generalized = in.PeekASN1Tag(cbasn1.GeneralizedTime); *generalized {
		return in.ReadASN1GeneralizedTime(out)
	}
	return in.ReadASN1UTCTime(out)
}

// readExtensions reads Extensions with its tag, and records duplicates in problems.
func readExtensions(in *cryptobyte.String, problems *[]problem) (out []extension, ok bool) {
	var list cryptobyte.String
	if !in.ReadASN1(&list, cbasn1.SEQUENCE) {
		return nil, false
	}
	seen := map[oid]bool{}
	for !list.Empty() {
		var one, id cryptobyte.String
		var e extension
		if !list.ReadASN1(&one, cbasn1.SEQUENCE) || !one.ReadASN1(&id, cbasn1.OBJECT_IDENTIFIER) ||
			one.PeekASN1Tag(cbasn1.BOOLEAN) && !one.ReadASN1Boolean(&e.critical) ||
			!one.ReadASN1(&e.value, cbasn1.OCTET_STRING) || !one.Empty() {
			return nil, false
		}
		e.id = oid(id)
		if seen[e.id] {
			*problems = append(*problems, problem{"4.2", fmt.Sprintf("the extension %s is there more than once", extensionName(e.id))})
		}
		seen[e.id] = true
		out = append(out, e)
	}
	return out, true
}

func (c *Certificate) find(id oid) (extension, bool) { return findExtension(c.extensions, id) }

func findExtension(list []extension, id oid) (extension, bool) {
	for _, e := range list {
		if e.id == id {
			return e, true
		}
	}
	return extension{}, false
}

// selfIssued says whether subject and issuer are the same name (RFC 5280, 6.1).
func (c *Certificate) selfIssued() bool { return c.Subject.equal(c.Issuer) }

// Issued reports whether o names c as its issuer, by name and, if both have one, by key ID. It does not verify the
// signature.
func (c *Certificate) Issued(o *Certificate) bool {
	return c.Subject.equal(o.Issuer) && !o.selfIssued() && (c.keyID == nil || o.issuerKeyID == nil || bytes.Equal(c.keyID, o.issuerKeyID))
}

// Serial is the serial number in hex, as openssl prints it.
func (c *Certificate) Serial() string { return serialText(c.serial) }

func serialText(content string) string {
	n := new(big.Int).SetBytes([]byte(content))
	if content != "" && content[0]&0x80 != 0 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(content))))
	}
	s := new(big.Int).Abs(n).Text(16)
	if len(s)%2 == 1 {
		s = "0" + s
	}
	if n.Sign() < 0 {
		s = "-" + s
	}
	return s
}

// Fingerprint is the SHA-256 of the certificate in hex.
func (c *Certificate) Fingerprint() string {
	sum := sha256.Sum256(c.Raw)
	return hex.EncodeToString(sum[:])
}

// String names the certificate in a message: its subject, else its first other name, else its serial number.
func (c *Certificate) String() string {
	name := "the certificate with serial " + c.Serial()
	switch {
	case !c.Subject.Empty():
		name = c.Subject.String()
	case len(c.names) > 0:
		name = c.names[0].String()
	}
	const most = 200
	if len(name) > most {
		name = clip.Bytes(name, most) + "…"
	}
	return name
}
