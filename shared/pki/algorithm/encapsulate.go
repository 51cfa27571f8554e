package algorithm

import "github.com/cassandra-security-manager/csm/shared/fault"

// Encapsulate returns a new 32-byte secret and its ciphertext for the holder of the private key (FIPS 203, 7.2). It
// requires an ML-KEM key.
func (p *PublicKey) Encapsulate() (ciphertext, secret []byte, err error) {
	if p.set.kem == nil {
		return nil, nil, encryptsNothing(p.set.name)
	}
	if err := CheckFIPS(string(p.set.name), "use P-384, P-521 or RSA-4096"); err != nil {
		return nil, nil, err
	}
	key, err := p.set.kem.UnmarshalBinaryPublicKey(p.raw)
	if err == nil {
		ciphertext, secret, err = p.set.kem.Encapsulate(key)
	}
	return ciphertext, secret, err
}

// Decapsulate recovers the secret. A ciphertext for another key yields a different secret and no error (FIPS 203, 7.3).
func (k *PrivateKey) Decapsulate(ciphertext []byte) ([]byte, error) {
	scheme := k.public.set.kem
	if scheme == nil {
		return nil, encryptsNothing(k.Algorithm())
	}
	if len(ciphertext) != scheme.CiphertextSize() {
		return nil, fault.New(fault.Invalid, "bad-ciphertext", "a ciphertext for %s has %d bytes, this one has %d",
			k.Algorithm(), scheme.CiphertextSize(), len(ciphertext))
	}
	key, err := scheme.UnmarshalBinaryPrivateKey(k.raw)
	if err != nil {
		return nil, badKey(k.public.set, err)
	}
	return scheme.Decapsulate(key, ciphertext)
}

func encryptsNothing(k Key) error {
	return fault.New(fault.Invalid, "cannot-encrypt", "a key of %s signs, and cannot encrypt", k).Do("use a key of ML-KEM")
}
