package validation

import (
	"fmt"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// keyUsage holds the bits of RFC 5280, 4.2.1.3: bit n of the RFC is 1<<n.
type keyUsage uint16

const (
	digitalSignature keyUsage = 1 << 0
	keyEncipherment  keyUsage = 1 << 2
	keyAgreement     keyUsage = 1 << 4
	keyCertSign      keyUsage = 1 << 5
	crlSign          keyUsage = 1 << 6
)

// mapping says that a policy of the issuer's domain is equal to one of the subject's (RFC 5280, 4.2.1.5).
type mapping struct{ issuer, subject oid }

// readers maps each known extension to its name and parser. Only these extensions may be critical.
var readers = map[oid]struct {
	name string
	read func(*Certificate, cryptobyte.String) error
}{
	oidSubjectKeyID:     {"subjectKeyIdentifier", (*Certificate).readKeyID},
	oidKeyUsage:         {"keyUsage", (*Certificate).readKeyUsage},
	oidSubjectAltName:   {"subjectAltName", (*Certificate).readAltNames},
	oidIssuerAltName:    {"issuerAltName", nil},
	oidBasicConstraints: {"basicConstraints", (*Certificate).readBasic},
	oidNameConstraints:  {"nameConstraints", (*Certificate).readConstraints},
	oidCRLPoints:        {"cRLDistributionPoints", (*Certificate).readPoints},
	oidPolicies:         {"certificatePolicies", (*Certificate).readPolicies},
	oidMappings:         {"policyMappings", (*Certificate).readMappings},
	oidAuthorityKeyID:   {"authorityKeyIdentifier", (*Certificate).readAuthorityKeyID},
	oidPolicyLimits:     {"policyConstraints", (*Certificate).readPolicyLimits},
	oidExtKeyUsage:      {"extKeyUsage", (*Certificate).readExtUsages},
	oidFreshestCRL:      {"freshestCRL", nil},
	oidInhibitAny:       {"inhibitAnyPolicy", (*Certificate).readInhibitAny},
	oidAuthorityInfo:    {"authorityInfoAccess", nil},
	oidSubjectInfo:      {"subjectInfoAccess", nil},
	oidOCSPNoCheck:      {"ocsp-nocheck", nil},
	oidAltKey:           {"subjectAltPublicKeyInfo", nil},
	oidAltAlgorithm:     {"altSignatureAlgorithm", nil},
	oidAltSignature:     {"altSignatureValue", nil},
}

func extensionName(id oid) string {
	if r, ok := readers[id]; ok {
		return r.name
	}
	return id.String()
}

// sections maps extensions to their section in RFC 5280. All others fall under 4.2.
var sections = map[oid]string{
	oidAuthorityKeyID: "4.2.1.1", oidSubjectKeyID: "4.2.1.2", oidKeyUsage: "4.2.1.3", oidPolicies: "4.2.1.4",
	oidMappings: "4.2.1.5", oidSubjectAltName: "4.2.1.6",
	oidBasicConstraints: "4.2.1.9", oidNameConstraints: "4.2.1.10", oidPolicyLimits: "4.2.1.11", oidExtKeyUsage: "4.2.1.12",
	oidCRLPoints: "4.2.1.13", oidInhibitAny: "4.2.1.14",
	oidFreshestCRL: "4.2.1.15", oidAuthorityInfo: "4.2.2.1", oidSubjectInfo: "4.2.2.2",
}

func sectionOf(id oid) string {
	if s, ok := sections[id]; ok {
		return s
	}
	return "4.2"
}

func (c *Certificate) readKnown() {
	for _, e := range c.extensions {
		r := readers[e.id]
		if r.read == nil {
			continue
		}
		if err := r.read(c, e.value); err != nil {
			c.problems = append(c.problems, problem{sectionOf(e.id), fmt.Sprintf("its extension %s cannot be processed: %v", r.name, err)})
		}
	}
}

var errEncoding = fmt.Errorf("it is not encoded as the RFC says")

func (c *Certificate) readKeyID(in cryptobyte.String) error {
	if !in.ReadASN1Bytes(&c.keyID, cbasn1.OCTET_STRING) || !in.Empty() {
		return errEncoding
	}
	return nil
}

func (c *Certificate) readAuthorityKeyID(in cryptobyte.String) (err error) {
	c.issuerKeyID, c.issuerNamed, err = readAuthorityKey(in)
	return err
}

// certificateRef is authorityCertIssuer and authorityCertSerialNumber of an authorityKeyIdentifier; each is nil when absent.
type certificateRef struct{ issuer, serial cryptobyte.String }

// matches compares as OpenSSL's X509_check_akid does: the serial number, and the first directory name.
func (r certificateRef) matches(c *Certificate) bool {
	if r.serial != nil && string(r.serial) != c.serial {
		return false
	}
	for rest := r.issuer; !rest.Empty(); {
		n, err := readGeneralName(&rest)
		if err != nil {
			break
		}
		if n.kind == directoryName {
			return n.dir.equal(c.Issuer)
		}
	}
	return true
}

func readAuthorityKey(in cryptobyte.String) (id []byte, named certificateRef, err error) {
	var body, key cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() || !body.ReadOptionalASN1(&key, nil, cbasn1.Tag(0).ContextSpecific()) ||
		!body.ReadOptionalASN1(&named.issuer, nil, cbasn1.Tag(1).ContextSpecific().Constructed()) ||
		!body.ReadOptionalASN1(&named.serial, nil, cbasn1.Tag(2).ContextSpecific()) || !body.Empty() {
		return nil, named, errEncoding
	}
	return key, named, nil
}

func (c *Certificate) readKeyUsage(in cryptobyte.String) error {
	bits, ok := readBits(&in, cbasn1.BIT_STRING)
	if !ok || !in.Empty() {
		return errEncoding
	}
	c.usage, c.hasUsage = keyUsage(bits), true
	return nil
}

// readBits reads a named bit list of at most 16 bits.
func readBits(in *cryptobyte.String, tag cbasn1.Tag) (bits uint16, ok bool) {
	var body cryptobyte.String
	var padding uint8
	if !in.ReadASN1(&body, tag) || !body.ReadUint8(&padding) || padding > 7 {
		return 0, false
	}
	for i, b := range body[:min(len(body), 2)] {
		for n := range 8 {
			if b&(0x80>>n) != 0 {
				bits |= 1 << (8*i + n)
			}
		}
	}
	return bits, true
}

func (c *Certificate) readBasic(in cryptobyte.String) error {
	var body cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() || body.PeekASN1Tag(cbasn1.BOOLEAN) && !body.ReadASN1Boolean(&c.ca) {
		return errEncoding
	}
	c.hasBasic = true
	if body.Empty() {
		return nil
	}
	var ok bool
	if c.pathLen, ok = readCount(&body, cbasn1.INTEGER); !ok || !body.Empty() {
		c.pathLen = 0 // a malformed limit allows nothing
		return errEncoding
	}
	return nil
}

// readCount reads an INTEGER (0..MAX), capped at a value that no path can reach.
func readCount(in *cryptobyte.String, tag cbasn1.Tag) (int, bool) {
	var body cryptobyte.String
	if !in.ReadASN1(&body, tag) || len(body) == 0 || body[0]&0x80 != 0 {
		return 0, false
	}
	n := 0
	for _, b := range body {
		n = min(n<<8|int(b), 1<<30)
	}
	return n, true
}

func (c *Certificate) readAltNames(in cryptobyte.String) (err error) {
	var body cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() {
		return errEncoding
	}
	c.names, err = readGeneralNames(body)
	for _, n := range c.names {
		if n.kind == ipAddress && len(n.bytes) != 4 && len(n.bytes) != 16 {
			return fmt.Errorf("an IP address has %d bytes", len(n.bytes))
		}
	}
	return err
}

func (c *Certificate) readExtUsages(in cryptobyte.String) error {
	var body cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() || body.Empty() {
		return errEncoding
	}
	for !body.Empty() {
		var id cryptobyte.String
		if !body.ReadASN1(&id, cbasn1.OBJECT_IDENTIFIER) {
			return errEncoding
		}
		c.extUsages = append(c.extUsages, oid(id))
	}
	return nil
}

func (c *Certificate) readPolicies(in cryptobyte.String) error {
	var body cryptobyte.String
	c.hasPolicies = true
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() || body.Empty() {
		return errEncoding
	}
	seen := map[oid]bool{}
	for !body.Empty() {
		var one, id cryptobyte.String
		if !body.ReadASN1(&one, cbasn1.SEQUENCE) || !one.ReadASN1(&id, cbasn1.OBJECT_IDENTIFIER) {
			return errEncoding
		}
		if seen[oid(id)] {
			return fmt.Errorf("the policy %s is there more than once", oid(id))
		}
		seen[oid(id)] = true
		c.policies = append(c.policies, oid(id))
	}
	return nil
}

func (c *Certificate) readMappings(in cryptobyte.String) error {
	var body cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() || body.Empty() {
		return errEncoding
	}
	for !body.Empty() {
		var one, from, to cryptobyte.String
		if !body.ReadASN1(&one, cbasn1.SEQUENCE) || !one.ReadASN1(&from, cbasn1.OBJECT_IDENTIFIER) ||
			!one.ReadASN1(&to, cbasn1.OBJECT_IDENTIFIER) || !one.Empty() {
			return errEncoding
		}
		c.mappings = append(c.mappings, mapping{oid(from), oid(to)})
	}
	return nil
}

func (c *Certificate) readPolicyLimits(in cryptobyte.String) error {
	var body cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() || body.Empty() {
		return errEncoding
	}
	for n, to := range []*int{&c.explicitPolicy, &c.inhibitMapping} {
		tag := cbasn1.Tag(n).ContextSpecific()
		if !body.PeekASN1Tag(tag) {
			continue
		}
		var ok bool
		if *to, ok = readCount(&body, tag); !ok {
			return errEncoding
		}
	}
	if !body.Empty() {
		return errEncoding
	}
	return nil
}

func (c *Certificate) readInhibitAny(in cryptobyte.String) error {
	n, ok := readCount(&in, cbasn1.INTEGER)
	if !ok || !in.Empty() {
		return errEncoding
	}
	c.inhibitAny = n
	return nil
}
