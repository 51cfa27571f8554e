package keyring

import (
	"context"
	"crypto"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const kindSoftware = "software"

// keyAAD binds a sealed key to its name, so that a blob moved to another row does not open.
func keyAAD(name string) string { return "csm key v1\x00" + name }

// softwareSigner signs with a key in this process's memory.
type softwareSigner struct {
	crypto.Signer
	name string
}

func (s *softwareSigner) Key() string { return s.name }

// String hides the private key when the signer is printed.
func (s *softwareSigner) String() string { return "key " + s.name + " " + redacted }

// GoString is like String.
func (s *softwareSigner) GoString() string { return s.String() }

// openSoftware opens a sealed key and checks it against the stored public key.
func (k *Keyring) openSoftware(ctx context.Context, name string, blob, public []byte) (Signer, error) {
	plain, err := k.Open(ctx, keyAAD(name), blob)
	if err != nil {
		return nil, err
	}
	defer plain.Zero()
	key, err := certificate.ParseKey(plain.bytes())
	if err != nil {
		return nil, errUnsealable(name)
	}
	pub, err := certificate.ParsePublicKey(public)
	if err != nil || !certificate.SameKey(pub, key.Public()) {
		return nil, errUnsealable(name)
	}
	return &softwareSigner{Signer: key, name: name}, nil
}
