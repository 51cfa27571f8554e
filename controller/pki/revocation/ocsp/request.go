package ocsp

import (
	"crypto"
	_ "crypto/sha1" // certificates are named by SHA-1 in the requests of Java, OpenSSL and nginx
	_ "crypto/sha256"
	"encoding/asn1"
	"errors"
	"math/big"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// Bounds of a request. One for a single certificate has some 100 bytes, and a signature with its certificates some thousand more.
const (
	MaxRequest      = 16 << 10
	MaxCertificates = 32
	// MaxNonce is the limit of RFC 9654, 2.1.
	MaxNonce = 128
)

// Request is what a client asks.
type Request struct {
	Certificates []CertID
	// Nonce is the value of the extension as it came, an OCTET STRING; nil without one.
	Nonce []byte
}

// CertID names a certificate by hashes of its issuer's name and key, and by its serial.
type CertID struct {
	// Raw is the whole in DER: the answer repeats it.
	Raw []byte
	// Hash is 0 for an algorithm that is not known here.
	Hash      crypto.Hash
	Name, Key []byte
	Serial    *big.Int
}

var (
	oidNonce = asn1.ObjectIdentifier{1, 3, 6, 1, 5, 5, 7, 48, 1, 2}
	hashes   = map[string]crypto.Hash{"1.3.14.3.2.26": crypto.SHA1, "2.16.840.1.101.3.4.2.1": crypto.SHA256}

	errMalformed = errors.New("ocsp: not a request")
)

var (
	constructed0 = cbasn1.Tag(0).ContextSpecific().Constructed()
	constructed1 = cbasn1.Tag(1).ContextSpecific().Constructed()
	constructed2 = cbasn1.Tag(2).ContextSpecific().Constructed()
)

// ParseRequest reads an OCSPRequest (RFC 6960, 4.1.1). A signature is not looked at: everyone gets the same answers.
func ParseRequest(der []byte) (*Request, error) {
	whole := cryptobyte.String(der)
	var outer, tbs, list cryptobyte.String
	if len(der) > MaxRequest || !whole.ReadASN1(&outer, cbasn1.SEQUENCE) || !whole.Empty() || !outer.ReadASN1(&tbs, cbasn1.SEQUENCE) ||
		!outer.SkipOptionalASN1(constructed0) || !outer.Empty() {
		return nil, errMalformed
	}
	var version int
	if !tbs.ReadOptionalASN1Integer(&version, constructed0, 0) || version != 0 || !tbs.SkipOptionalASN1(constructed1) ||
		!tbs.ReadASN1(&list, cbasn1.SEQUENCE) || list.Empty() {
		return nil, errMalformed
	}
	r := &Request{}
	for !list.Empty() {
		var one cryptobyte.String
		if len(r.Certificates) == MaxCertificates || !list.ReadASN1(&one, cbasn1.SEQUENCE) {
			return nil, errMalformed
		}
		id, err := readCertID(&one)
		if err != nil {
			return nil, err
		}
		if err := readExtensions(&one, constructed0, func([]int, []byte) bool { return false }); err != nil {
			return nil, err
		}
		r.Certificates = append(r.Certificates, id)
	}
	return r, readExtensions(&tbs, constructed2, func(id []int, value []byte) bool {
		if !oidNonce.Equal(id) {
			return false
		}
		r.Nonce = value
		return true
	})
}

func readCertID(from *cryptobyte.String) (id CertID, err error) {
	var raw, body, algorithm cryptobyte.String
	var oid asn1.ObjectIdentifier
	id.Serial = new(big.Int)
	if !from.ReadASN1Element(&raw, cbasn1.SEQUENCE) {
		return id, errMalformed
	}
	id.Raw = raw
	if !raw.ReadASN1(&body, cbasn1.SEQUENCE) || !body.ReadASN1(&algorithm, cbasn1.SEQUENCE) || !algorithm.ReadASN1ObjectIdentifier(&oid) ||
		!body.ReadASN1Bytes(&id.Name, cbasn1.OCTET_STRING) || !body.ReadASN1Bytes(&id.Key, cbasn1.OCTET_STRING) ||
		!body.ReadASN1Integer(id.Serial) || !body.Empty() {
		return id, errMalformed
	}
	// The parameters are absent or NULL. Anything else would make one certificate many for the cache.
	if null := string(algorithm); null == "" || null == "\x05\x00" {
		id.Hash = hashes[oid.String()]
	}
	return id, nil
}

// readExtensions returns each extension to a function that says whether it knows it. An unknown one must not be critical (RFC 6960, 4.4).
func readExtensions(from *cryptobyte.String, tag cbasn1.Tag, known func(id []int, value []byte) bool) error {
	var wrapped, list cryptobyte.String
	var there bool
	if !from.ReadOptionalASN1(&wrapped, &there, tag) || !from.Empty() {
		return errMalformed
	}
	if !there {
		return nil
	}
	if !wrapped.ReadASN1(&list, cbasn1.SEQUENCE) || !wrapped.Empty() {
		return errMalformed
	}
	for !list.Empty() {
		var one cryptobyte.String
		var id asn1.ObjectIdentifier
		var critical bool
		var value []byte
		if !list.ReadASN1(&one, cbasn1.SEQUENCE) || !one.ReadASN1ObjectIdentifier(&id) ||
			one.PeekASN1Tag(cbasn1.BOOLEAN) && !one.ReadASN1Boolean(&critical) ||
			!one.ReadASN1Bytes(&value, cbasn1.OCTET_STRING) || !one.Empty() {
			return errMalformed
		}
		if !known(id, value) && critical {
			return errMalformed
		}
		if oidNonce.Equal(id) && !nonceFits(value) {
			return errMalformed
		}
	}
	return nil
}

// nonceFits holds the length to RFC 9654, 2.1.
func nonceFits(value []byte) bool {
	s, nonce := cryptobyte.String(value), cryptobyte.String(nil)
	return s.ReadASN1(&nonce, cbasn1.OCTET_STRING) && s.Empty() && len(nonce) > 0 && len(nonce) <= MaxNonce
}
