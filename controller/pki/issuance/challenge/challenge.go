// Package challenge proves that a requester holds an ML-KEM private key, which cannot sign a request. The controller
// encapsulates a secret for the public key, and the requester answers with a MAC. This is CMP's direct method (RFC
// 9810, 5.2.8.3.3) over REST.
//
// It keeps no state. The challenge carries the secret, sealed by the keyring, so any controller can check the answer.
// An answer proves one key for one tenant until the challenge expires. The secret is never sent back, so a key that
// answers cannot be used to decrypt for others.
package challenge

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/possession"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Lifetime is how long a challenge can be answered.
const Lifetime = 10 * time.Minute

// Keyring seals and opens the secrets. *keyring.Keyring implements it.
type Keyring interface {
	SealFor(ctx context.Context, name, aad string, plaintext keyring.Secret) ([]byte, error)
	Open(ctx context.Context, aad string, blob []byte) (keyring.Secret, error)
}

// Challenges creates challenges and checks their answers.
type Challenges struct {
	ring  Keyring
	clock clockwork.Clock
}

// New returns a Challenges. The other controllers must be able to open what ring seals.
func New(ring Keyring, clock clockwork.Clock) *Challenges { return &Challenges{ring, clock} }

// Challenge is what the holder of a key must answer.
type Challenge struct {
	// Ciphertext carries the secret (FIPS 203).
	Ciphertext []byte
	// Token is the message that the answer authenticates. The requester sends it back with the answer.
	Token   []byte
	Expires time.Time
}

// Pose creates a challenge for the key in spki, a SubjectPublicKeyInfo.
func (c *Challenges) Pose(ctx context.Context, tenant string, spki []byte) (*Challenge, error) {
	key, err := Receiver(spki)
	if err != nil {
		return nil, err
	}
	out := &Challenge{Expires: c.clock.Now().Add(Lifetime).UTC().Truncate(time.Second)}
	ciphertext, secret, err := key.Encapsulate()
	if err != nil {
		return nil, err
	}
	sealed := keyring.NewSecret(append(binary.BigEndian.AppendUint64(nil, uint64(out.Expires.Unix())), secret...))
	defer sealed.Zero()
	out.Ciphertext = ciphertext
	out.Token, err = c.ring.SealFor(ctx, resource.Tenant(tenant), sealedAs(tenant, spki), sealed)
	return out, err
}

// Check refuses an answer that does not prove the key.
func (c *Challenges) Check(ctx context.Context, tenant string, spki, token, answer []byte) error {
	wrong := fault.New(fault.Refused, "not-proved", "the answer does not prove that you have the private key").
		Do("ask for a new challenge, and answer it with the key that the certificate is for")
	sealed, err := c.ring.Open(ctx, sealedAs(tenant, spki), token)
	if fault.Is(err, fault.Unavailable) {
		return err
	}
	if err != nil || sealed.Len() <= 8 {
		return wrong
	}
	defer sealed.Zero()
	b := sealed.Reveal()
	if c.clock.Now().Unix() > int64(binary.BigEndian.Uint64(b)) {
		return fault.New(fault.Refused, "challenge-expired", "the challenge ended after %s", Lifetime).Do("ask for a new one")
	}
	if !hmac.Equal(answer, possession.AnswerUnder(b[8:], token)) {
		return wrong
	}
	return nil
}

// Receiver parses an ML-KEM public key. It refuses a key that can sign, which must use a certificate request instead.
func Receiver(spki []byte) (*algorithm.PublicKey, error) {
	key, err := certificate.ParsePublicKey(spki)
	if err != nil {
		return nil, err
	}
	k, ok := key.(*algorithm.PublicKey)
	if !ok || k.Algorithm().Signs() {
		return nil, fault.New(fault.Invalid, "needs-request", "a %s key can sign, so its certificate needs a request", algorithm.Name(key)).
			Do("make a request with the key (openssl req -new -key FILE), and send it with --csr")
	}
	return k, nil
}

// sealedAs binds a challenge to its tenant and key.
func sealedAs(tenant string, spki []byte) string {
	sum := sha256.Sum256(spki)
	return "csm key challenge v1\x00" + tenant + "\x00" + string(sum[:])
}
