// Package keystore reads and writes the stores that a JVM loads: PKCS#12 (RFC 7292), Java's JKS, and PEM for
// Cassandra's PEMBasedSslContextFactory. It also checks a pair of stores, because Cassandra silently accepts an expired
// leaf, an empty truststore or a keystore without a key (seen on 5.0.8; see Check).
//
// The decoders accept what Cassandra and its JVM accept, and find the same key, chain and anchors. They read at most
// MaxSize bytes, do bounded work and never panic.
//
// The encoders are strict, and each reads its result back and compares it before returning. A keystore has exactly one
// private key, protected by the store's password: Cassandra passes only one password, and otherwise the JVM fails with
// "Cannot recover key".
//
// The package holds no state and writes no files.
package keystore

import (
	"bytes"
	"cmp"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// MaxSize is the maximum size of a store, in bytes.
const MaxSize = 1 << 20

// MaxEntries is the maximum number of entries in a store.
const MaxEntries = 1000

// Alias is the name of the one key entry in a JKS store. In PKCS#12 the entry has no name, and a JVM calls it "1".
const (
	Alias       = "csm"
	AliasPKCS12 = "1"
)

// Format of a store. Its text is what cassandra.yaml's store_type says.
type Format string

// The formats.
const (
	PKCS12 Format = "PKCS12"
	JKS    Format = "JKS"
	PEM    Format = "PEM"
)

// KeyStore is one private key with its certificate chain, leaf first, without the root if that was not in the store.
type KeyStore struct {
	Key   crypto.Signer
	Chain []*x509.Certificate
	Alias string
	// Others are the store's certificates that are not in the key's chain.
	Others []*x509.Certificate
	// MoreKeys are the certificates of additional private keys. A JVM presents the first key that suits the peer.
	MoreKeys []*x509.Certificate
}

// Leaf is the certificate of the key; nil when the chain is empty.
func (k *KeyStore) Leaf() *x509.Certificate {
	if len(k.Chain) == 0 {
		return nil
	}
	return k.Chain[0]
}

// EncodeKeyStore writes key and chain (leaf first) in format f. PKCS12 and JKS need an ASCII password of at least six
// characters (keytool's rule). PEM takes no password: its key is unencrypted PKCS#8, protected by the file mode.
func EncodeKeyStore(f Format, key crypto.Signer, chain []*x509.Certificate, password []byte) ([]byte, error) {
	return EncodeNamedKeyStore(f, "", key, chain, password)
}

// EncodeNamedKeyStore is EncodeKeyStore for software that looks for its key by an alias. JVMs read aliases in lower case. PEM has none.
func EncodeNamedKeyStore(f Format, alias string, key crypto.Signer, chain []*x509.Certificate, password []byte) ([]byte, error) {
	if key == nil || len(chain) == 0 {
		return nil, fault.New(fault.Invalid, "no-key", "a keystore needs a private key and its certificate")
	}
	if !certificate.SameKey(key.Public(), chain[0].PublicKey) {
		return nil, fault.New(fault.Invalid, "key-mismatch", "the private key does not belong to the first certificate of the chain")
	}
	if err := errors.Join(checkPassword(f, password), checkAlias(alias)); err != nil {
		return nil, err
	}
	var data []byte
	var err error
	switch f {
	case PKCS12:
		data, err = encodeKeyP12(key, chain, alias, password)
	case JKS:
		data, err = encodeKeyJKS(key, chain, cmp.Or(alias, Alias), password)
	default:
		data, err = encodeKeyPEM(key, chain)
	}
	if err != nil {
		return nil, err
	}
	back, err := DecodeKeyStore(f, data, password)
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "keystore-readback", "the %s keystore just made cannot be read", f)
	}
	if !certificate.SameKey(back.Key.Public(), key.Public()) || !sameCertificates(back.Chain, chain) {
		return nil, fault.New(fault.Internal, "keystore-readback", "the new %s keystore does not contain what was written", f)
	}
	return data, nil
}

// EncodeTrustStore writes anchors in the format. An empty list is refused: every handshake would fail.
func EncodeTrustStore(f Format, anchors []*x509.Certificate, password []byte) ([]byte, error) {
	return EncodeNamedTrustStore(f, "", anchors, password)
}

// EncodeNamedTrustStore is EncodeTrustStore with an alias for the first anchor; the others are alias-2, alias-3 and so on.
func EncodeNamedTrustStore(f Format, alias string, anchors []*x509.Certificate, password []byte) ([]byte, error) {
	if len(anchors) == 0 {
		return nil, fault.New(fault.Invalid, "empty-truststore", "a truststore without anchors makes every handshake fail")
	}
	if len(anchors) > MaxEntries {
		return nil, fault.New(fault.Invalid, "truststore-too-large", "%d anchors, at most %d", len(anchors), MaxEntries)
	}
	if err := errors.Join(checkPassword(f, password), checkAlias(alias)); err != nil {
		return nil, err
	}
	anchors = unique(anchors)
	names := make([]string, len(anchors))
	for i, c := range anchors {
		switch {
		case alias == "":
			names[i] = anchorAlias(c)
		case i == 0:
			names[i] = alias
		default:
			names[i] = fmt.Sprintf("%s-%d", alias, i+1)
		}
	}
	var data []byte
	var err error
	switch f {
	case PKCS12:
		data, err = encodeTrustP12(anchors, names, password)
	case JKS:
		data, err = encodeTrustJKS(anchors, names, password)
	default:
		data = certificate.EncodePEM(anchors...)
	}
	if err != nil {
		return nil, err
	}
	back, err := DecodeTrustStore(f, data, password)
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "keystore-readback", "the %s truststore just made cannot be read", f)
	}
	if !sameSet(back, anchors) {
		return nil, fault.New(fault.Internal, "keystore-readback", "the new %s truststore does not contain what was written", f)
	}
	return data, nil
}

func checkPassword(f Format, password []byte) error {
	switch f {
	case PEM:
		if len(password) > 0 {
			return fault.New(fault.Invalid, "pem-password", "a PEM keystore is written without a password").
				Do("remove keystore_password and truststore_password from the TLS sections of cassandra.yaml")
		}
		return nil
	case PKCS12, JKS:
	default:
		return fault.New(fault.Invalid, "unknown-format", "%.40q is not a store format", string(f)).Do("use PKCS12, JKS or PEM")
	}
	if len(password) < 6 {
		return fault.New(fault.Invalid, "short-password", "a %s store needs a password of at least six characters", f).
			Do("set keystore_password and truststore_password in cassandra.yaml; with an empty one a JVM reads no entry at all")
	}
	for _, b := range password {
		if b < 0x20 || b > 0x7e {
			return fault.New(fault.Invalid, "bad-password", "the store password holds a character outside of ASCII").
				Do("choose printable ASCII: JVMs encode others differently")
		}
	}
	return nil
}

func checkAlias(alias string) error {
	if len(alias) > 128 || strings.ContainsFunc(alias, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return fault.New(fault.Invalid, "bad-alias", "the alias %.140q is too long, or has a character that cannot be printed", alias).
			Do("use up to 128 letters and digits")
	}
	return nil
}

func unique(cs []*x509.Certificate) (out []*x509.Certificate) {
	seen := map[[32]byte]bool{}
	for _, c := range cs {
		if f := certificate.Fingerprint(c.Raw); !seen[f] {
			seen[f] = true
			out = append(out, c)
		}
	}
	return out
}

func sameCertificates(a, b []*x509.Certificate) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if !bytes.Equal(a[i].Raw, b[i].Raw) {
			return false
		}
	}
	return true
}

func sameSet(a, b []*x509.Certificate) bool {
	if len(a) != len(b) {
		return false
	}
	want := map[string]bool{}
	for _, c := range a {
		want[string(c.Raw)] = true
	}
	for _, c := range b {
		if !want[string(c.Raw)] {
			return false
		}
	}
	return true
}
