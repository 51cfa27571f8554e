// Package inspect describes the contents of a file: certificates, requests, revocation lists, keys and keystores in any
// encoding. It decodes their extensions and reports what is weak or unusual for Cassandra. It verifies a signature if
// the signer's key is in the same file. It refuses only unreadable input and makes no trust decisions; packages
// certificate and validation verify chains.
//
// Its results never contain a private key or a password.
package inspect

import (
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/pki/scan"
)

// Kind of an item.
type Kind string

// The kinds.
const (
	Certificate    Kind = "certificate"
	Request        Kind = "certificateRequest"
	RevocationList Kind = "revocationList"
	PublicKey      Kind = "publicKey"
	PrivateKey     Kind = "privateKey"
)

// Item is one thing in a file. Times are UTC.
type Item struct {
	Kind Kind `json:"kind"`
	// Alias in a keystore.
	Alias     string     `json:"alias,omitempty"`
	Subject   string     `json:"subject,omitempty"`
	Issuer    string     `json:"issuer,omitempty"`
	Serial    string     `json:"serial,omitempty"`
	Version   int        `json:"version,omitempty"`
	CA        bool       `json:"ca,omitempty"`
	NotBefore *time.Time `json:"notBefore,omitempty"`
	NotAfter  *time.Time `json:"notAfter,omitempty"`
	Key       *Key       `json:"key,omitempty"`
	Signature *Signature `json:"signature,omitempty"`
	// Second is the post-quantum signature of a hybrid certificate or list.
	Second     *Signature  `json:"secondSignature,omitempty"`
	Extensions []Extension `json:"extensions,omitempty"`
	// Revoked are the first entries of a list, RevokedCount counts all.
	Revoked      []Revoked `json:"revoked,omitempty"`
	RevokedCount int       `json:"revokedCount,omitempty"`
	SHA256       string    `json:"sha256,omitempty"`
	Size         int       `json:"size,omitempty"`
	// Findings are what is weak or unusual.
	Findings []scan.Weakness `json:"findings,omitempty"`

	raw    []byte
	public crypto.PublicKey
	cert   *x509.Certificate
	list   *x509.RevocationList
	// above is the certificate whose key verified this one; itself for a root.
	above *Item
}

// Key is a public key, or the public half of a private one.
type Key struct {
	Algorithm string `json:"algorithm"`
	// SHA256 of the SubjectPublicKeyInfo, which a certificate and its private key have in common.
	SHA256 string `json:"sha256,omitempty"`
}

// State of a signature.
type State string

// The states. A signature is unchecked when the key that made it is not in the file, or its algorithm is not supported.
const (
	Verified  State = "verified"
	Wrong     State = "wrong"
	Unchecked State = "unchecked"
)

// Signature holds the algorithm of a signature and the result of checking it.
type Signature struct {
	Algorithm string `json:"algorithm"`
	State     State  `json:"state"`
	// By is the subject of the certificate whose key verified it.
	By string `json:"by,omitempty"`
	// Reason is why it is unchecked; empty if the certificate of its issuer is not in the file.
	Reason string `json:"reason,omitempty"`
}

const ownKey = "itself"

// Revoked is one entry of a revocation list.
type Revoked struct {
	Serial string    `json:"serial"`
	Time   time.Time `json:"time"`
	Reason string    `json:"reason,omitempty"`
}

// Severities of findings: an error keeps Cassandra or others from using it, a warning may.
const (
	failure = "error"
	warning = "warning"
	info    = "info"
)

func (i *Item) find(code, severity, message string) {
	i.Findings = append(i.Findings, scan.Weakness{Code: code, Severity: severity, Message: message})
}

// Read returns the items in a file. password opens a keystore. It may be empty: a JKS store shows its certificates
// without one.
func Read(data, password []byte, now time.Time) ([]*Item, error) {
	var items []*Item
	if f := keystore.Sniff(data); f == keystore.PKCS12 || f == keystore.JKS {
		if len(password) == 0 {
			password = nil
		}
		entries, err := keystore.Entries(data, password)
		if err != nil {
			return nil, err
		}
		if len(entries) == 0 && password == nil {
			return nil, fault.New(fault.Invalid, "no-password", "the keystore shows no certificate without its password").Do("add --password-file FILE")
		}
		for _, e := range entries {
			for n, c := range e.Chain {
				item := ofCertificate(c, now)
				if item.Alias = e.Alias; n == 0 && e.PrivateKey {
					item.find("has-key", info, "the keystore holds its private key")
				}
				items = append(items, item)
			}
		}
	} else {
		blocks, err := certificate.Pieces(data)
		if err != nil {
			return nil, err
		}
		for n, b := range blocks {
			item := of(b, now)
			if item == nil {
				return nil, fault.New(fault.Invalid, "unknown-format",
					"value %d of the file (%.60s) is no certificate, request, revocation list or key that can be read", n+1, label(b)).
					Do("look at it with `openssl asn1parse -in FILE`, and take it out")
			}
			items = append(items, item)
		}
	}
	if len(items) == 0 {
		return nil, fault.New(fault.Invalid, "unknown-format", "the file holds no certificate")
	}
	relate(items)
	return items, nil
}

func label(b *pem.Block) string {
	if b.Type == "" {
		return "DER"
	}
	return b.Type
}

// of identifies a block by its content. The PEM label matters only for private keys, which have several formats.
func of(b *pem.Block, now time.Time) *Item {
	if strings.HasSuffix(b.Type, "PRIVATE KEY") {
		return ofPrivateKey(b)
	}
	if l := parseList(b.Bytes); l != nil {
		return ofList(l, now)
	}
	if r, err := certificate.DecodeRequest(b.Bytes); r != nil {
		return ofRequest(r, err)
	}
	if c, err := keystore.ParseCertificate(b.Bytes); err == nil {
		return ofCertificate(c, now)
	}
	if pub, err := certificate.ParsePublicKey(b.Bytes); err == nil {
		item := &Item{Kind: PublicKey, Key: keyOf(pub, b.Bytes), public: pub}
		item.checkKey()
		return item
	}
	if b.Type == "" {
		return ofPrivateKey(b)
	}
	return nil
}

func keyOf(pub crypto.PublicKey, spki []byte) *Key {
	if spki == nil && pub != nil {
		spki, _ = certificate.EncodePublicKey(pub)
	}
	k := &Key{Algorithm: algorithm.Name(pub)}
	if spki != nil {
		sum := sha256.Sum256(spki)
		k.SHA256 = hex.EncodeToString(sum[:])
	}
	return k
}

// ofPrivateKey describes a private key by its public half only.
func ofPrivateKey(b *pem.Block) *Item {
	item := &Item{Kind: PrivateKey}
	var key any
	var err error
	switch b.Type {
	case "ENCRYPTED PRIVATE KEY", "OPENSSH PRIVATE KEY":
		return item.closed()
	case "EC PRIVATE KEY":
		key, err = x509.ParseECPrivateKey(b.Bytes)
	case "RSA PRIVATE KEY":
		key, err = x509.ParsePKCS1PrivateKey(b.Bytes)
	default:
		if key, err = certificate.ParseKey(b.Bytes); err != nil && b.Type != "" {
			item.find("bad-key", failure, fault.From(err).Message)
			return item
		}
		if err != nil {
			if key, err = x509.ParseECPrivateKey(b.Bytes); err != nil {
				key, err = x509.ParsePKCS1PrivateKey(b.Bytes)
			}
		}
	}
	if b.Headers["DEK-Info"] != "" {
		return item.closed()
	}
	signer, ok := key.(crypto.Signer)
	if err != nil || !ok {
		if b.Type == "" {
			return nil
		}
		item.find("bad-key", failure, "the private key cannot be read")
		return item
	}
	item.public = signer.Public()
	item.Key = keyOf(item.public, nil)
	item.checkKey()
	item.find("unencrypted-key", info, "the private key is not encrypted: only the mode of the file protects it")
	return item
}

func (i *Item) closed() *Item {
	i.find("encrypted-key", info, "the private key is encrypted, so that nothing of it is shown")
	return i
}
