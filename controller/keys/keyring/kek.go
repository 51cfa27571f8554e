package keyring

import (
	"bytes"
	"sync"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring/pair"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// KEK is the key encryption key of one controller, or the recovery share. It is an HPKE key pair (package pair). During
// a rotation it holds two pairs and decrypts with either.
type KEK struct {
	mu sync.RWMutex
	// public is the first pair's public half. It is set even while the key is sealed and pairs is empty.
	public []byte
	pairs  []*pair.Pair
	// file is nil for the recovery share.
	file *sealedFile
}

// Public returns the public key set in Tink's binary form. It is under 1 KiB.
func (k *KEK) Public() []byte {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return bytes.Clone(k.public)
}

// Sealed reports whether the key has not been opened yet.
func (k *KEK) Sealed() bool {
	k.mu.RLock()
	defer k.mu.RUnlock()
	return len(k.pairs) == 0
}

// Fingerprint returns the SHA-256 of a public key set in hex. Administrators compare it before a DEK is wrapped to the key.
func Fingerprint(public []byte) string { return pair.Fingerprint(public) }

// decrypt tries each pair.
func (k *KEK) decrypt(ciphertext, context []byte) (plain []byte, err error) {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if len(k.pairs) == 0 {
		return nil, fault.New(fault.Unavailable, "kek-sealed", "the key encryption key of this controller is sealed").
			Do("see `csm key kek list`")
	}
	for _, p := range k.pairs {
		if plain, err = p.Decrypt(ciphertext, context); err == nil {
			return plain, nil
		}
	}
	return nil, err
}

// wrapContext binds a wrapped DEK to its id and recipient.
func wrapContext(id, recipient string) []byte {
	return []byte("csm dek v1\x00" + id + "\x00" + recipient)
}

func (k *KEK) unwrapDEK(id, recipient string, wrapped []byte) (Secret, error) {
	raw, err := k.decrypt(wrapped, wrapContext(id, recipient))
	switch {
	case fault.HasReason(err, "kek-sealed"):
		return Secret{}, err
	case err != nil:
		return Secret{}, fault.New(fault.Refused, "wrong-kek",
			"the data encryption key %s is not wrapped to the key encryption key of this machine", id).
			Do("if its kek folder was restored or made anew, remove this controller and join again")
	}
	return NewSecret(raw), nil
}

// NewRecovery generates the offline recovery key. Pass public to Initialise. share is one line to write down and keep
// away from all controllers, because it opens everything in a copy of the state.
func NewRecovery() (public []byte, share Secret, err error) {
	p, err := pair.New()
	if err != nil {
		return nil, Secret{}, err
	}
	line, err := p.Share()
	return p.Public(), NewSecret(line), err
}

// OpenRecovery parses a recovery share. New(store, log, kek, RecoveryRecipient) then returns a keyring that unseals with it.
func OpenRecovery(share Secret) (*KEK, error) {
	p, err := pair.ParseShare(share.bytes())
	if err != nil {
		return nil, err
	}
	return &KEK{public: p.Public(), pairs: []*pair.Pair{p}}, nil
}

func purposeContext(purpose string) []byte { return []byte("csm wrap v1\x00" + purpose) }

// WrapFor encrypts a short secret to a public key set with HPKE. Unwrap fails unless it is given the same purpose.
func WrapFor(public []byte, purpose string, secret []byte) ([]byte, error) {
	out, err := pair.Encrypt(public, secret, purposeContext(purpose))
	if fault.HasReason(err, "bad-kek") {
		return nil, fault.New(fault.Invalid, "bad-kek", "a public key of the keyring cannot be read").
			Do("compare the state of all controllers with `csm status --verify`")
	}
	return out, err
}

// Unwrap reverses WrapFor.
func (k *KEK) Unwrap(purpose string, wrapped []byte) ([]byte, error) {
	return k.decrypt(wrapped, purposeContext(purpose))
}

// Opens reports whether one of the key's open pairs has this fingerprint.
func (k *KEK) Opens(fingerprint string) bool {
	k.mu.RLock()
	defer k.mu.RUnlock()
	for _, p := range k.pairs {
		if pair.Fingerprint(p.Public()) == fingerprint {
			return true
		}
	}
	return false
}

func errWrongSeal(what string) error {
	return fault.New(fault.Refused, "wrong-kek-seal", "%s does not open: wrong master key or passphrase, or the file was changed", what).
		Do("check seal.* in the configuration and the file that it names")
}
