// Package pair creates the key pairs that encrypt other keys: those of controllers, of the recovery share, and of the
// custodians. Each is an HPKE pair (RFC 9180: DHKEM(P-384, HKDF-SHA384), HKDF-SHA384, AES-256-GCM) in a Tink key set.
// The package holds no state, so csm can create a pair locally and send only its public half to a controller.
package pair

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/tink-crypto/tink-go/v2/hybrid"
	"github.com/tink-crypto/tink-go/v2/hybrid/hpke"
	"github.com/tink-crypto/tink-go/v2/insecurecleartextkeyset"
	"github.com/tink-crypto/tink-go/v2/keyset"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// MaxPublic is the maximum size of a public key set, in bytes.
const MaxPublic = 1024

// Pair is a key pair.
type Pair struct {
	handle *keyset.Handle
	public []byte
}

// New generates a pair.
func New() (*Pair, error) {
	params, err := hpke.NewParameters(hpke.ParametersOpts{KEMID: hpke.DHKEM_P384_HKDF_SHA384, KDFID: hpke.HKDFSHA384,
		AEADID: hpke.AES256GCM, Variant: hpke.VariantTink})
	if err != nil {
		return nil, fmt.Errorf("pair: HPKE parameters: %w", err)
	}
	m := keyset.NewManager()
	id, err := m.AddNewKeyFromParameters(params)
	if err != nil {
		return nil, fmt.Errorf("pair: make key: %w", err)
	}
	if err := m.SetPrimary(id); err != nil {
		return nil, fmt.Errorf("pair: make key: %w", err)
	}
	h, err := m.Handle()
	if err != nil {
		return nil, fmt.Errorf("pair: make key: %w", err)
	}
	return fromHandle(h)
}

func fromHandle(h *keyset.Handle) (*Pair, error) {
	pub, err := h.Public()
	if err != nil {
		return nil, fmt.Errorf("pair: public half: %w", err)
	}
	var b bytes.Buffer
	if err := pub.WriteWithNoSecrets(keyset.NewBinaryWriter(&b)); err != nil {
		return nil, fmt.Errorf("pair: public half: %w", err)
	}
	return &Pair{handle: h, public: b.Bytes()}, nil
}

// Parse parses the output of Private.
func Parse(private []byte) (*Pair, error) {
	h, err := insecurecleartextkeyset.Read(keyset.NewBinaryReader(bytes.NewReader(private)))
	if err != nil {
		return nil, errors.New("not a key pair") // tink's own error could quote the bytes
	}
	return fromHandle(h)
}

// Public returns the public key set in Tink's binary form. It has at most MaxPublic bytes.
func (p *Pair) Public() []byte { return bytes.Clone(p.public) }

// Private returns the whole key set, unencrypted.
func (p *Pair) Private() ([]byte, error) {
	var b bytes.Buffer
	if err := insecurecleartextkeyset.Write(p.handle, keyset.NewBinaryWriter(&b)); err != nil {
		return nil, fmt.Errorf("pair: encode: %w", err)
	}
	return b.Bytes(), nil
}

// Decrypt reverses Encrypt.
func (p *Pair) Decrypt(ciphertext, context []byte) ([]byte, error) {
	d, err := hybrid.NewHybridDecrypt(p.handle)
	if err != nil {
		return nil, fmt.Errorf("pair: HPKE: %w", err)
	}
	return d.Decrypt(ciphertext, context)
}

// Encrypt encrypts a short secret to a public key set. Decryption needs the same context. An invalid public key has the
// reason "bad-kek".
func Encrypt(public, secret, context []byte) ([]byte, error) {
	e, err := newEncrypter(public)
	if err != nil {
		return nil, err
	}
	return e.Encrypt(secret, context)
}

func newEncrypter(public []byte) (interface {
	Encrypt(_, _ []byte) ([]byte, error)
}, error) {
	bad := fault.New(fault.Invalid, "bad-kek", "this is not the public half of a key pair")
	if len(public) > MaxPublic {
		return nil, bad
	}
	h, err := keyset.ReadWithNoSecrets(keyset.NewBinaryReader(bytes.NewReader(public)))
	if err != nil {
		return nil, bad
	}
	e, err := hybrid.NewHybridEncrypt(h)
	if err != nil {
		return nil, bad
	}
	return e, nil
}

// CheckPublic returns an error if public is not a valid public key set.
func CheckPublic(public []byte) error {
	_, err := newEncrypter(public)
	return err
}

// Fingerprint returns the SHA-256 of a public key set in hex, for people to compare.
func Fingerprint(public []byte) string {
	sum := sha256.Sum256(public)
	return hex.EncodeToString(sum[:])
}

const sharePrefix = "csm-recovery-1:"

// Share encodes the pair as a recovery share, which is one line of text.
func (p *Pair) Share() ([]byte, error) {
	private, err := p.Private()
	if err != nil {
		return nil, err
	}
	defer clear(private)
	return base64.RawURLEncoding.AppendEncode([]byte(sharePrefix), private), nil
}

// Receipt returns the SHA-256 of the share's line. It proves that its sender has the share, and does not reveal it.
func (p *Pair) Receipt() ([]byte, error) {
	line, err := p.Share()
	defer clear(line)

	sum := sha256.Sum256(line)
	return sum[:], err
}

// ParseShare reads the line of a recovery share.
func ParseShare(line []byte) (*Pair, error) {
	plain := textfile.DecodeUnchecked(line)
	defer clear(plain)

	text, ok := bytes.CutPrefix(bytes.TrimSpace(plain), []byte(sharePrefix))
	raw := make([]byte, base64.RawURLEncoding.DecodedLen(len(text)))
	defer clear(raw)
	n, err := base64.RawURLEncoding.Decode(raw, text)
	if ok && err == nil {
		if p, err := Parse(raw[:n]); err == nil {
			return p, nil
		}
	}
	return nil, fault.New(fault.Invalid, "bad-recovery-share", "this is not a recovery share").
		Do("it is one line beginning with %s", sharePrefix)
}
