package validation

import (
	"fmt"
	"time"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// MaxCRL bounds a revocation list, in bytes. Lists of public CAs have reached 80 MB.
const MaxCRL = 256 << 20

// CRL is a certificate revocation list (RFC 5280, 5): complete, for one distribution point, indirect or a delta. Its entries stay as they
// are encoded, so a large list costs no more than its bytes.
type CRL struct {
	Issuer                 Name
	ThisUpdate, NextUpdate time.Time // NextUpdate is zero when the list has none

	signed     []byte
	algorithm  algorithmIdentifier
	inner      algorithmIdentifier
	signature  []byte
	version    int
	entries    cryptobyte.String
	extensions []extension
	problems   []problem
	number     number
	base       number // of a delta list
	delta      bool
	keyID      []byte
	point      *issuingPoint
}

// number is a CRL number: the content octets of a positive INTEGER without leading zeros, so longer means greater.
type number string

func (n number) less(o number) bool { return len(n) < len(o) || len(n) == len(o) && n < o }

// issuingPoint is the scope of a list (RFC 5280, 5.2.5).
type issuingPoint struct {
	raw                            string
	names                          []generalName
	users, cas, attributes, others bool // onlyContains…, indirectCRL
	reasons                        reasons
}

// ParseCRL reads a revocation list in DER.
func ParseCRL(der []byte) (*CRL, error) {
	if len(der) > MaxCRL {
		return nil, fault.New(fault.Invalid, "crl-too-large", "a revocation list of %d bytes is not read", len(der)).
			Do("lists have at most %d MiB", MaxCRL>>20)
	}
	l := &CRL{}
	if what := l.parse(der); what != "" {
		return nil, fault.New(fault.Invalid, "bad-crl", "the revocation list cannot be read: its %s is not as RFC 5280, 5.1 says", what).
			Do("fetch it again from the CA, in DER or PEM")
	}
	return l, nil
}

func (l *CRL) parse(der cryptobyte.String) string {
	var whole, signed, tbs, extensions cryptobyte.String
	var present, ok, generalized bool
	if !der.ReadASN1(&whole, cbasn1.SEQUENCE) || !der.Empty() || !whole.ReadASN1Element(&signed, cbasn1.SEQUENCE) {
		return "signed part"
	}
	l.signed = signed
	if l.algorithm, ok = readAlgorithm(&whole); !ok || !readSignature(&whole, &l.signature) || !whole.Empty() {
		return "signature"
	}
	signed.ReadASN1(&tbs, cbasn1.SEQUENCE)
	if tbs.PeekASN1Tag(cbasn1.INTEGER) && !tbs.ReadASN1Integer(&l.version) {
		return "version"
	}
	if l.inner, ok = readAlgorithm(&tbs); !ok {
		return "signature algorithm"
	}
	if l.Issuer, ok = readName(&tbs); !ok {
		return "issuer"
	}
	if !readTime(&tbs, &l.ThisUpdate, &generalized) {
		return "thisUpdate"
	}
	if (tbs.PeekASN1Tag(cbasn1.UTCTime) || tbs.PeekASN1Tag(cbasn1.GeneralizedTime)) && !readTime(&tbs, &l.NextUpdate, &generalized) {
		return "nextUpdate"
	}
	if !tbs.ReadOptionalASN1(&l.entries, &present, cbasn1.SEQUENCE) ||
		!tbs.ReadOptionalASN1(&extensions, &present, cbasn1.Tag(0).ContextSpecific().Constructed()) || !tbs.Empty() {
		return "list of entries"
	}
	if present {
		if l.extensions, ok = readExtensions(&extensions, &l.problems); !ok || !extensions.Empty() {
			return "list of extensions"
		}
	}
	l.readKnown()
	return ""
}

func (l *CRL) readKnown() {
	for _, e := range l.extensions {
		var err error
		switch e.id {
		case oidCRLNumber:
			l.number, err = readNumber(e.value)
		case oidDeltaIndicator:
			l.delta = true
			l.base, err = readNumber(e.value)
		case oidAuthorityKeyID:
			l.keyID, _, err = readAuthorityKey(e.value)
		case oidIssuingPoint:
			l.point, err = readIssuingPoint(e.value, l.Issuer)
		case oidIssuerAltName, oidFreshestCRL, oidAuthorityInfo, oidAltAlgorithm, oidAltSignature:
		default:
			if e.critical {
				l.problems = append(l.problems, problem{"5.2", fmt.Sprintf("it has the critical extension %s, which is not known", e.id)})
			}
		}
		if err != nil {
			l.problems = append(l.problems, problem{"5.2", fmt.Sprintf("its extension %s cannot be processed: %v", e.id, err)})
		}
	}
}

func readNumber(in cryptobyte.String) (number, error) {
	var body cryptobyte.String
	if !in.ReadASN1(&body, cbasn1.INTEGER) || !in.Empty() || len(body) == 0 || body[0]&0x80 != 0 {
		return "", errEncoding
	}
	for len(body) > 1 && body[0] == 0 {
		body = body[1:]
	}
	return number(body), nil
}

func readIssuingPoint(in cryptobyte.String, issuer Name) (*issuingPoint, error) {
	p := &issuingPoint{raw: string(in), reasons: allReasons}
	var body, name cryptobyte.String
	var named bool
	if !in.ReadASN1(&body, cbasn1.SEQUENCE) || !in.Empty() ||
		!body.ReadOptionalASN1(&name, &named, cbasn1.Tag(0).ContextSpecific().Constructed()) {
		return p, errEncoding
	}
	var err error
	if named {
		if p.names, err = readPointName(name, issuer); err != nil {
			return p, err
		}
	}
	flag := func(n uint8, to *bool) bool {
		tag := cbasn1.Tag(n).ContextSpecific()
		var value cryptobyte.String
		if !body.PeekASN1Tag(tag) {
			return true
		}
		ok := body.ReadASN1(&value, tag) && len(value) == 1
		*to = ok && value[0] != 0
		return ok
	}
	ok := flag(1, &p.users) && flag(2, &p.cas)
	if tag := cbasn1.Tag(3).ContextSpecific(); ok && body.PeekASN1Tag(tag) {
		var bits uint16
		bits, ok = readBits(&body, tag)
		p.reasons = reasons(bits) & allReasons
	}
	if !ok || !flag(4, &p.others) || !flag(5, &p.attributes) || !body.Empty() {
		return p, errEncoding
	}
	return p, nil
}

// entry is what a list says of one certificate.
type entry struct {
	time   time.Time
	reason int // CRLReason (RFC 5280, 5.3.1)
}

const removeFromCRL = 8

var reasonNames = [...]string{"unspecified", "keyCompromise", "cACompromise", "affiliationChanged", "superseded",
	"cessationOfOperation", "certificateHold", "", "removeFromCRL",
	"privilegeWithdrawn", "aACompromise"}

func (e entry) String() string {
	reason := "unspecified"
	if e.reason >= 0 && e.reason < len(reasonNames) && reasonNames[e.reason] != "" {
		reason = reasonNames[e.reason]
	}
	return fmt.Sprintf("revoked on %s (%s)", e.time.UTC().Format(time.DateOnly), reason)
}

// find looks up a certificate by serial number and issuer. It reads the whole list, because one unknown critical
// extension invalidates all of it (RFC 5280, 5.3).
func (l *CRL) find(serial string, issuer Name) (found *entry, err error) {
	current := l.Issuer.equal(issuer)
	for rest := l.entries; !rest.Empty(); {
		var one, number, when cryptobyte.String
		var tag cbasn1.Tag
		if !rest.ReadASN1(&one, cbasn1.SEQUENCE) || !one.ReadASN1(&number, cbasn1.INTEGER) || !one.ReadAnyASN1Element(&when, &tag) {
			return nil, fmt.Errorf("an entry cannot be read")
		}
		e := entry{}
		if !one.Empty() {
			if err := e.extend(one, issuer, &current); err != nil {
				return nil, err
			}
		}
		if current && string(number) == serial {
			var generalized bool
			if !readTime(&when, &e.time, &generalized) {
				return nil, fmt.Errorf("the date of an entry cannot be read")
			}
			found = &e
		}
	}
	return found, nil
}

// extend reads the extensions of an entry. current says whether the entry belongs to issuer. In an indirect list it
// carries over until an entry names another issuer (RFC 5280, 5.3.3).
func (e *entry) extend(in cryptobyte.String, issuer Name, current *bool) error {
	var problems []problem
	list, ok := readExtensions(&in, &problems)
	if !ok || !in.Empty() || problems != nil {
		return fmt.Errorf("the extensions of an entry cannot be read")
	}
	for _, x := range list {
		switch x.id {
		case oidReason:
			if !x.value.ReadASN1Enum(&e.reason) {
				return fmt.Errorf("the reason of an entry cannot be read")
			}
		case oidCertIssuer:
			var body cryptobyte.String
			if !x.value.ReadASN1(&body, cbasn1.SEQUENCE) {
				return fmt.Errorf("the certificate issuer of an entry cannot be read")
			}
			names, err := readGeneralNames(body)
			if err != nil {
				return err
			}
			*current = shareName(names, []generalName{{kind: directoryName, dir: issuer}})
		case oidInvalidityDate:
		default:
			if x.critical {
				return fmt.Errorf("an entry has the critical extension %s, which is not known", x.id)
			}
		}
	}
	return nil
}
