// Package certificate builds, reads, prints and verifies X.509 certificates and requests (RFC 5280, RFC 2986). It
// defines the normal form of names and the size limits for external input. It issues nothing and keeps no state.
// Package algorithm decides which keys are strong enough.
package certificate

import (
	"bytes"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"encoding/hex"
	"encoding/pem"
	"io"
	"math/big"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Limits for external input. MaxChain counts certificates; the others count bytes.
const (
	MaxCertificate = 64 << 10
	MaxChain       = 10
	MaxPEM         = 1 << 20
)

// Fingerprint is the SHA-256 of a certificate's DER: its id everywhere in CSM.
func Fingerprint(der []byte) [32]byte { return sha256.Sum256(der) }

// Hex is a fingerprint as 64 lower-case hex digits.
func Hex(f [32]byte) string { return hex.EncodeToString(f[:]) }

// Serial returns a new serial number of 20 octets, the limit of RFC 5280 (4.1.2.2): the time in milliseconds, then 112
// random bits. The time comes first so that inserts go to the end of an index.
func Serial(rand io.Reader) (*big.Int, error) {
	b := make([]byte, 20)
	binary.BigEndian.PutUint64(b, uint64(time.Now().UnixMilli())<<16)
	if _, err := io.ReadFull(rand, b[6:]); err != nil {
		return nil, fault.Wrap(err, fault.Internal, "randomness", "no random bytes for a serial number")
	}
	return new(big.Int).SetBytes(b), nil
}

// Parse reads one certificate in DER.
func Parse(der []byte) (*x509.Certificate, error) {
	if len(der) > MaxCertificate {
		return nil, fault.New(fault.Invalid, "certificate-too-large", "a certificate of %d bytes is not taken", len(der))
	}
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-certificate", "the certificate cannot be read")
	}
	return c, nil
}

// ParseChain reads 1 to MaxChain certificates in DER, in the order given.
func ParseChain(chain [][]byte) ([]*x509.Certificate, error) {
	if len(chain) == 0 || len(chain) > MaxChain {
		return nil, fault.New(fault.Invalid, "bad-chain", "a chain of %d certificates is not taken", len(chain)).
			Do("send 1 to %d, leaf first", MaxChain)
	}
	return ParseAll(chain)
}

// ParseAll reads any number of certificates in DER.
func ParseAll(ders [][]byte) ([]*x509.Certificate, error) {
	out := make([]*x509.Certificate, 0, len(ders))
	for _, d := range ders {
		c, err := Parse(d)
		if err != nil {
			return nil, err
		}
		out = append(out, c)
	}
	return out, nil
}

// Raw is the DER of each certificate.
func Raw(cs []*x509.Certificate) [][]byte {
	out := make([][]byte, len(cs))
	for i, c := range cs {
		out[i] = c.Raw
	}
	return out
}

// VerifyChain checks that leaf chains through inter to one of roots at time now. The chain must allow every usage in
// eku, whereas crypto/x509 requires only one. An empty eku accepts any usage.
func VerifyChain(leaf *x509.Certificate, inter, roots []*x509.Certificate, now time.Time, eku ...x509.ExtKeyUsage) error {
	rp, ip := x509.NewCertPool(), x509.NewCertPool()
	for _, c := range roots {
		rp.AddCert(c)
	}
	for _, c := range inter {
		ip.AddCert(c)
	}
	if len(eku) == 0 {
		eku = []x509.ExtKeyUsage{x509.ExtKeyUsageAny}
	}
	for _, u := range eku {
		_, err := leaf.Verify(x509.VerifyOptions{Roots: rp, Intermediates: ip, CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{u}})
		if err != nil {
			return fault.Wrap(err, fault.Refused, "untrusted-chain", "the certificate of %s does not verify", Subject(leaf))
		}
	}
	return nil
}

// SameKey says whether two public keys are equal.
func SameKey(a, b crypto.PublicKey) bool {
	k, ok := catalogued(a).(interface{ Equal(crypto.PublicKey) bool })
	return ok && k.Equal(catalogued(b))
}

// SelfIssued says whether subject and issuer of a certificate are the same name.
func SelfIssued(c *x509.Certificate) bool { return bytes.Equal(c.RawSubject, c.RawIssuer) }

// EncodePEM writes certificates one after the other.
func EncodePEM(cs ...*x509.Certificate) []byte { return EncodeDER(Raw(cs)...) }

// EncodeDER encodes DER certificates as PEM without parsing them.
func EncodeDER(ders ...[]byte) []byte {
	var b bytes.Buffer
	for _, der := range ders {
		b.Grow(len(der) * 3 / 2)
		_ = pem.Encode(&b, &pem.Block{Type: "CERTIFICATE", Bytes: der})
	}
	return b.Bytes()
}

// DecodePEM reads all certificates of a PEM file (at most MaxPEM bytes), skipping other blocks. None at all is a fault.
func DecodePEM(data []byte) ([]*x509.Certificate, error) {
	if len(data) > MaxPEM {
		return nil, fault.New(fault.Invalid, "pem-too-large", "a PEM file of %d bytes is not taken", len(data))
	}
	var out []*x509.Certificate
	for {
		var b *pem.Block
		if b, data = pem.Decode(data); b == nil {
			break
		}
		if b.Type != "CERTIFICATE" {
			continue
		}
		c, err := Parse(b.Bytes)
		if err != nil {
			return nil, err
		}
		out = append(out, c)
	}
	if len(out) == 0 {
		return nil, fault.New(fault.Invalid, "no-certificate", "there is no certificate in the PEM text")
	}
	return out, nil
}

// EncodeKeyPEM writes a private key as PKCS#8 (RFC 5958), unencrypted.
func EncodeKeyPEM(key crypto.Signer) ([]byte, error) { return EncodeKeyPEMAs(key, "") }

// EncodeKeyPEMAs is EncodeKeyAs in PEM.
func EncodeKeyPEMAs(key crypto.Signer, form KeyForm) ([]byte, error) {
	der, err := EncodeKeyAs(key, form)
	if err != nil {
		return nil, err
	}
	defer clear(der)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

// DecodeKeyPEM reads the one PKCS#8 private key of a PEM file. Other key formats (PKCS#1, SEC 1, encrypted) are refused
// with the command that converts them; several keys are refused, because the reader could not know which is meant.
func DecodeKeyPEM(data []byte) (crypto.Signer, error) {
	if len(data) > MaxPEM {
		return nil, fault.New(fault.Invalid, "pem-too-large", "a PEM file of %d bytes is not taken", len(data))
	}
	var key crypto.Signer
	for {
		var b *pem.Block
		if b, data = pem.Decode(data); b == nil {
			break
		}
		switch b.Type {
		case "RSA PRIVATE KEY", "EC PRIVATE KEY", "DSA PRIVATE KEY", "ENCRYPTED PRIVATE KEY":
			return nil, fault.New(fault.Invalid, "bad-key", "a key of kind %q is not read, only PKCS#8", b.Type).
				Do("convert it with `openssl pkcs8 -topk8 -nocrypt`")
		case "PRIVATE KEY":
			k, err := ParseKey(b.Bytes)
			if err != nil {
				return nil, err
			}
			if key != nil {
				return nil, fault.New(fault.Invalid, "several-keys", "there is more than one private key")
			}
			key = k
		}
	}
	if key == nil {
		return nil, fault.New(fault.Invalid, "no-key", "there is no private key")
	}
	return key, nil
}

// ParseKey reads a private key in PKCS#8, DER, post-quantum keys included.
func ParseKey(der []byte) (crypto.Signer, error) {
	if k, known, err := postQuantumKey(der); known {
		if err != nil {
			return nil, err
		}
		return k, nil
	}
	k, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, fault.Wrap(err, fault.Invalid, "bad-key", "the private key cannot be read")
	}
	s, ok := k.(crypto.Signer)
	if !ok {
		return nil, fault.New(fault.Invalid, "bad-key", "a private key of type %T cannot sign", k)
	}
	return s, nil
}
