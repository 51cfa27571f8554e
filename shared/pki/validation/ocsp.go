package validation

import (
	"crypto/sha1"
	"fmt"
	"time"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// MaxOCSP bounds an OCSP response, in bytes.
const MaxOCSP = 1 << 20

// OCSP is an OCSP response (RFC 6960, 4.2.1): the status of some certificates, signed by their CA or by a delegated
// responder.
type OCSP struct {
	signed     []byte
	algorithm  algorithmIdentifier
	signature  []byte
	byName     Name
	byKey      []byte // SHA-1 of the responder's key; nil if byName is set
	answers    []answer
	certs      []*Certificate
	extensions []extension
	problems   []problem
}

// answer is a SingleResponse.
type answer struct {
	hash                  oid
	issuerName, issuerKey string
	serial                string
	status                int // 0 good, 1 revoked, 2 unknown
	revoked               entry
	from, until           time.Time // until is zero when there is none
	critical              string    // an unknown critical extension
}

var oidBasicResponse = known("1.3.6.1.5.5.7.48.1.1")

var responseStatus = map[int]string{1: "malformedRequest", 2: "internalError", 3: "tryLater", 5: "sigRequired", 6: "unauthorized"}

// ParseOCSP reads an OCSP response in DER.
func ParseOCSP(der []byte) (*OCSP, error) {
	if len(der) > MaxOCSP {
		return nil, fault.New(fault.Invalid, "ocsp-too-large", "an OCSP response of %d bytes is not read", len(der)).
			Do("responses have at most %d MiB", MaxOCSP>>20)
	}
	bad := func(what string) error {
		return fault.New(fault.Invalid, "bad-ocsp", "the OCSP response cannot be read: its %s is not as RFC 6960, 4.2.1 says", what).
			Do("write it with `openssl ocsp -respout FILE`")
	}
	var whole, wrapped, body, kind, response cryptobyte.String
	var status int
	in := cryptobyte.String(der)
	if !in.ReadASN1(&whole, cbasn1.SEQUENCE) || !in.Empty() || !whole.ReadASN1Enum(&status) {
		return nil, bad("status")
	}
	if status != 0 {
		return nil, fault.New(fault.Invalid, "ocsp-error", "the OCSP responder gave no answer, but the error %d %s", status,
			responseStatus[status]).Do("ask it again, or another responder")
	}
	if !whole.ReadASN1(&wrapped, cbasn1.Tag(0).ContextSpecific().Constructed()) || !wrapped.ReadASN1(&body, cbasn1.SEQUENCE) ||
		!body.ReadASN1(&kind, cbasn1.OBJECT_IDENTIFIER) || oid(kind) != oidBasicResponse || !body.ReadASN1(&response, cbasn1.OCTET_STRING) {
		return nil, bad("type")
	}
	o := &OCSP{}
	if what := o.parse(response); what != "" {
		return nil, bad(what)
	}
	return o, nil
}

func (o *OCSP) parse(response cryptobyte.String) string {
	var basic, signed, data, certs, list cryptobyte.String
	var present, ok bool
	if !response.ReadASN1(&basic, cbasn1.SEQUENCE) || !response.Empty() || !basic.ReadASN1Element(&signed, cbasn1.SEQUENCE) {
		return "signed part"
	}
	o.signed = signed
	if o.algorithm, ok = readAlgorithm(&basic); !ok || !readSignature(&basic, &o.signature) {
		return "signature"
	}
	if !basic.ReadOptionalASN1(&certs, &present, cbasn1.Tag(0).ContextSpecific().Constructed()) ||
		present && !certs.ReadASN1(&list, cbasn1.SEQUENCE) {
		return "list of certificates"
	}
	for !list.Empty() {
		var one cryptobyte.String
		if !list.ReadASN1Element(&one, cbasn1.SEQUENCE) {
			return "list of certificates"
		}
		if c, err := Parse(one); err == nil { // a malformed certificate cannot be the signer
			o.certs = append(o.certs, c)
		}
	}
	signed.ReadASN1(&data, cbasn1.SEQUENCE)
	return o.parseData(data)
}

func (o *OCSP) parseData(data cryptobyte.String) string {
	var responder, answers, extensions cryptobyte.String
	var present, ok bool
	var produced time.Time
	if !data.SkipOptionalASN1(cbasn1.Tag(0).ContextSpecific().Constructed()) {
		return "version"
	}
	switch {
	case data.PeekASN1Tag(cbasn1.Tag(1).ContextSpecific().Constructed()):
		data.ReadASN1(&responder, cbasn1.Tag(1).ContextSpecific().Constructed())
		if o.byName, ok = readName(&responder); !ok {
			return "responder"
		}
	case !data.ReadASN1(&responder, cbasn1.Tag(2).ContextSpecific().Constructed()) ||
		!responder.ReadASN1Bytes(&o.byKey, cbasn1.OCTET_STRING):
		return "responder"
	}
	if !data.ReadASN1GeneralizedTime(&produced) || !data.ReadASN1(&answers, cbasn1.SEQUENCE) {
		return "list of answers"
	}
	for !answers.Empty() {
		a, ok := readAnswer(&answers)
		if !ok {
			return "list of answers"
		}
		o.answers = append(o.answers, a)
	}
	if !data.ReadOptionalASN1(&extensions, &present, cbasn1.Tag(1).ContextSpecific().Constructed()) || !data.Empty() {
		return "list of extensions"
	}
	if present {
		if o.extensions, ok = readExtensions(&extensions, &o.problems); !ok {
			return "list of extensions"
		}
	}
	for _, e := range o.extensions {
		if e.critical {
			o.problems = append(o.problems, problem{"4.4", fmt.Sprintf("it has the critical extension %s, which is not known", e.id)})
		}
	}
	return ""
}

func readAnswer(in *cryptobyte.String) (a answer, ok bool) {
	var one, id, name, key, serial, status, until, extensions cryptobyte.String
	var present bool
	if !in.ReadASN1(&one, cbasn1.SEQUENCE) || !one.ReadASN1(&id, cbasn1.SEQUENCE) {
		return a, false
	}
	hash, ok := readAlgorithm(&id)
	if !ok || !id.ReadASN1(&name, cbasn1.OCTET_STRING) || !id.ReadASN1(&key, cbasn1.OCTET_STRING) || !id.ReadASN1(&serial, cbasn1.INTEGER) {
		return a, false
	}
	a.hash, a.issuerName, a.issuerKey, a.serial = hash.id, string(name), string(key), string(serial)
	var tag cbasn1.Tag
	if !one.ReadAnyASN1(&status, &tag) {
		return a, false
	}
	switch a.status = int(tag & 0x1f); a.status {
	case 0, 2:
	case 1:
		var reason cryptobyte.String
		if !status.ReadASN1GeneralizedTime(&a.revoked.time) ||
			!status.ReadOptionalASN1(&reason, &present, cbasn1.Tag(0).ContextSpecific().Constructed()) ||
			present && !reason.ReadASN1Enum(&a.revoked.reason) {
			return a, false
		}
	default:
		return a, false
	}
	if !one.ReadASN1GeneralizedTime(&a.from) || !one.ReadOptionalASN1(&until, &present, cbasn1.Tag(0).ContextSpecific().Constructed()) ||
		present && !until.ReadASN1GeneralizedTime(&a.until) ||
		!one.ReadOptionalASN1(&extensions, &present, cbasn1.Tag(1).ContextSpecific().Constructed()) {
		return a, false
	}
	if present {
		list, ok := readExtensions(&extensions, &[]problem{})
		if !ok {
			return a, false
		}
		for _, e := range list {
			if e.critical {
				a.critical = e.id.String()
			}
		}
	}
	return a, true
}

// about says whether an answer is about a certificate of this issuer.
func (a answer) about(c, issuer *Certificate) bool {
	hash, ok := hashes[a.hash]
	if !ok || a.serial != c.serial {
		return false
	}
	sum := func(b []byte) string {
		h := hash.New()
		h.Write(b)
		return string(h.Sum(nil))
	}
	return a.issuerKey == sum(issuer.key.bits) &&
		(a.issuerName == sum([]byte(c.Issuer.raw)) || a.issuerName == sum([]byte(issuer.Subject.raw)))
}

// by says whether a certificate is that of the responder.
func (o *OCSP) by(c *Certificate) bool {
	if o.byKey == nil {
		return o.byName.equal(c.Subject)
	}
	sum := sha1.Sum(c.key.bits)
	return string(sum[:]) == string(o.byKey)
}
