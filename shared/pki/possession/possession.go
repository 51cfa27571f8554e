// Package possession implements the proof that the requester of an identity holds a private key that is already in use.
// The proof is a signature by that key over a statement that names one TLS connection, one new key and one cluster.
//
// A signature cannot be replayed: the TLS exporter differs on every connection (RFC 8446, 7.5), and the statement
// differs for every new key and cluster. A key that cannot sign answers a challenge instead.
package possession

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Label of the TLS exporter (RFC 5705), in the range that needs no registration.
const Label = "EXPERIMENTAL-csm-join-possession"

// prefix begins every statement, so that a signature from another protocol is never a valid proof.
const prefix = "csm join by possession, version 1\x00"

// Binding is a secret that only the two ends of one TLS connection know.
type Binding [32]byte

// BindingOf exports the binding of an established connection of TLS 1.3.
func BindingOf(cs tls.ConnectionState) (b Binding, err error) {
	if cs.Version < tls.VersionTLS13 {
		return b, fault.New(fault.Refused, "no-binding", "the connection is older than TLS 1.3")
	}
	v, err := cs.ExportKeyingMaterial(Label, nil, len(b))
	if err != nil {
		return b, fault.Wrap(err, fault.Internal, "no-binding", "the connection gives no exporter")
	}
	copy(b[:], v)
	return b, nil
}

// Challenge returns a hash of the binding that is safe to send and store.
func (b Binding) Challenge() [32]byte { return sha256.Sum256(b[:]) }

// Statement is what is signed: the binding, the SubjectPublicKeyInfo of the new key, and the cluster as the request names it.
func Statement(b Binding, newKey []byte, cluster string) []byte {
	key := sha256.Sum256(newKey)
	out := append([]byte(prefix), b[:]...)
	out = append(out, key[:]...)
	out = binary.BigEndian.AppendUint32(out, uint32(len(cluster)))
	return append(out, cluster...)
}

// Sign signs a statement: ECDSA or RSA-PSS with SHA-256, or Ed25519.
func Sign(key crypto.Signer, statement []byte) ([]byte, error) {
	sum := sha256.Sum256(statement)
	var sig []byte
	var err error
	switch key.Public().(type) {
	case *rsa.PublicKey:
		sig, err = key.Sign(rand.Reader, sum[:], &rsa.PSSOptions{SaltLength: rsa.PSSSaltLengthEqualsHash, Hash: crypto.SHA256})
	case *ecdsa.PublicKey:
		sig, err = key.Sign(rand.Reader, sum[:], crypto.SHA256)
	case ed25519.PublicKey:
		sig, err = key.Sign(rand.Reader, statement, crypto.Hash(0))
	default:
		return nil, unusable()
	}
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "no-signature", "Cassandra's key does not sign")
	}
	return sig, nil
}

func unusable() error {
	return fault.New(fault.Refused, "key-unusable", "Cassandra's key is neither RSA nor ECDSA nor Ed25519").
		Do("join this node by a token: `csm cluster join-command`")
}

// Verify refuses a signature that the certificate's key did not make over the statement.
func Verify(leaf *x509.Certificate, statement, signature []byte) error {
	algorithms := map[x509.PublicKeyAlgorithm]x509.SignatureAlgorithm{x509.RSA: x509.SHA256WithRSAPSS,
		x509.ECDSA: x509.ECDSAWithSHA256, x509.Ed25519: x509.PureEd25519}
	a, ok := algorithms[leaf.PublicKeyAlgorithm]
	if !ok {
		return unusable()
	}
	if err := leaf.CheckSignature(a, statement, signature); err != nil {
		return fault.New(fault.Refused, "not-possessed",
			"the signature was not made by the key of that certificate on this connection for this request").
			Do("the agent must read the keystore that Cassandra uses; it tries again on a new connection")
	}
	return nil
}
