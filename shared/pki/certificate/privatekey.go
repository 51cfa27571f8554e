package certificate

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"encoding/asn1"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// EncodeKey writes a private key as unencrypted PKCS#8 (RFC 5958) in DER. For a post-quantum key it writes the seed, as
// RFC 9881 and RFC 9935 recommend, or the expanded key if the seed is unknown.
func EncodeKey(key crypto.Signer) ([]byte, error) { return EncodeKeyAs(key, "") }

// KeyForm is the form in which PKCS#8 stores an ML-DSA or ML-KEM key (RFC 9881, 6; RFC 9935, 6).
type KeyForm string

// The forms. Software that reads one may refuse another.
const (
	SeedForm     KeyForm = "seed"
	ExpandedForm KeyForm = "expanded"
	BothForms    KeyForm = "both"
)

// EncodeKeyAs is EncodeKey with a given form; an empty form selects the default. It refuses a form that the key does
// not have.
func EncodeKeyAs(key crypto.Signer, form KeyForm) ([]byte, error) {
	k, ok := key.(*algorithm.PrivateKey)
	switch {
	case form == "":
	case form != SeedForm && form != ExpandedForm && form != BothForms:
		return nil, fault.New(fault.Invalid, "key-format", "%.40q is no form of a private key", string(form)).
			Do("use seed, expanded or both")
	case !ok || !hasSeed(k.Algorithm()):
		return nil, fault.New(fault.Invalid, "key-format", "a %s key has one form only", algorithm.Name(key.Public())).
			Do("leave the form out: only keys of ML-DSA and ML-KEM have several")
	case form != ExpandedForm && k.Seed() == nil:
		return nil, fault.New(fault.Invalid, "key-format",
			"the seed of this %s key is not known, and cannot be computed from the expanded key", k.Algorithm()).
			Do("use expanded, or the file that the key was made in")
	}
	if !ok {
		der, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			return nil, fault.Wrap(err, fault.Invalid, "bad-key", "the private key cannot be written")
		}
		return der, nil
	}
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		b.AddASN1Int64(0)
		addIdentifier(b, k.Algorithm().OID())
		b.AddASN1(cbasn1.OCTET_STRING, func(b *cryptobyte.Builder) {
			switch {
			case form == BothForms:
				b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
					b.AddASN1OctetString(k.Seed())
					b.AddASN1OctetString(k.Bytes())
				})
			case k.Seed() != nil && form != ExpandedForm:
				b.AddASN1(seedTag, func(b *cryptobyte.Builder) { b.AddBytes(k.Seed()) })
			case hasSeed(k.Algorithm()):
				b.AddASN1OctetString(k.Bytes())
			default: // SLH-DSA has no choice, so no tag (RFC 9909)
				b.AddBytes(k.Bytes())
			}
		})
	})
	return b.Bytes()
}

// seedTag is [0] IMPLICIT OCTET STRING. The other tags mark optional fields after the key (RFC 5958, 2).
const (
	seedTag       = cbasn1.Tag(0x80)
	attributesTag = cbasn1.Tag(0xa0)
	publicTag     = cbasn1.Tag(0x81)
)

// hasSeed is true for ML-DSA and ML-KEM, whose keys are a CHOICE of seed, expanded key or both.
func hasSeed(k algorithm.Key) bool {
	seed, _, _ := k.Sizes()
	return seed > 0
}

// postQuantumKey reads a post-quantum key in PKCS#8; known is false for one of another kind.
func postQuantumKey(der []byte) (key *algorithm.PrivateKey, known bool, err error) {
	var info, identifier, octets cryptobyte.String
	var version int
	var oid asn1.ObjectIdentifier
	rest := cryptobyte.String(der)
	if !rest.ReadASN1(&info, cbasn1.SEQUENCE) || !info.ReadASN1Integer(&version) ||
		!info.ReadASN1(&identifier, cbasn1.SEQUENCE) || !identifier.ReadASN1ObjectIdentifier(&oid) {
		return nil, false, nil
	}
	name, known := algorithm.ByOID(oid)
	if !known {
		return nil, false, nil
	}
	var public cryptobyte.String
	var stated bool
	if !rest.Empty() || version < 0 || version > 1 || !identifier.Empty() || !info.ReadASN1(&octets, cbasn1.OCTET_STRING) ||
		!info.SkipOptionalASN1(attributesTag) ||
		!info.ReadOptionalASN1(&public, &stated, publicTag) || !info.Empty() {
		return nil, true, badPrivateKey(name, "is not PKCS#8 without algorithm parameters")
	}
	if hasSeed(name) {
		key, err = seedOrWhole(name, octets)
	} else {
		key, err = algorithm.OpenPrivateKey(name, octets)
	}
	if err != nil {
		return nil, true, err
	}
	if bits := append([]byte{0}, key.Public().(*algorithm.PublicKey).Bytes()...); stated && !bytes.Equal(public, bits) {
		return nil, true, badPrivateKey(name, "does not belong to the public key that stands beside it")
	}
	return key, true, nil
}

func badPrivateKey(name algorithm.Key, why string) error {
	return fault.New(fault.Invalid, "bad-key", "the private key of %s %s", name, why).Do("export the key again from where it was made")
}

// seedOrWhole parses the CHOICE of RFC 9881, 6 and RFC 9935, 6. If both forms are present, they must match.
func seedOrWhole(name algorithm.Key, choice cryptobyte.String) (*algorithm.PrivateKey, error) {
	var seed, whole, both cryptobyte.String
	if key, bare, err := bareKey(name, choice); bare {
		return key, err
	}
	switch {
	case choice.PeekASN1Tag(seedTag):
		if !choice.ReadASN1(&seed, seedTag) || !choice.Empty() {
			return nil, badPrivateKey(name, "has a seed that cannot be read")
		}
		return algorithm.NewPrivateKey(name, seed)
	case choice.PeekASN1Tag(cbasn1.OCTET_STRING):
		if !choice.ReadASN1(&whole, cbasn1.OCTET_STRING) || !choice.Empty() {
			return nil, badPrivateKey(name, "cannot be read")
		}
		return algorithm.OpenPrivateKey(name, whole)
	}
	if !choice.ReadASN1(&both, cbasn1.SEQUENCE) || !choice.Empty() || !both.ReadASN1(&seed, cbasn1.OCTET_STRING) ||
		!both.ReadASN1(&whole, cbasn1.OCTET_STRING) || !both.Empty() {
		return nil, badPrivateKey(name, "is neither a seed nor a whole key")
	}
	key, err := algorithm.NewPrivateKey(name, seed)
	if err != nil {
		return nil, err
	}
	if !key.Matches(whole) {
		return nil, badPrivateKey(name, "does not belong to the seed that stands beside it")
	}
	return key, nil
}

// bareKey parses the untagged forms that predate the RFCs and that OpenSSL still reads: a seed, an expanded key, or an
// expanded key followed by its public key. Their lengths differ from those of all tagged forms.
func bareKey(name algorithm.Key, b []byte) (key *algorithm.PrivateKey, bare bool, err error) {
	seed, public, private := name.Sizes()
	switch len(b) {
	case seed:
		key, err = algorithm.NewPrivateKey(name, b)
	case private, private + public:
		if key, err = algorithm.OpenPrivateKey(name, b[:private]); err == nil && len(b) > private &&
			!bytes.Equal(key.Public().(*algorithm.PublicKey).Bytes(), b[private:]) {
			err = badPrivateKey(name, "does not belong to the public key that stands beside it")
		}
	default:
		return nil, false, nil
	}
	return key, true, err
}
