// Package shamir splits a secret among custodians, so that enough of them can recover it and fewer learn nothing
// (Shamir, How to share a secret, 1979). Each share carries commitments (Feldman, 1987), which reveal a damaged or
// foreign share at once.
//
// The secret is encrypted (AES-256-GCM) with a random number, and the shares encode that number. So secrets of any
// length are split the same way.
package shamir

//lint:file-ignore SA1019 shares that people hold use this group and these commitments

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/cloudflare/circl/group"
	"github.com/cloudflare/circl/secretsharing"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// MaxSecret is the maximum size of a secret in bytes, and MaxShares the maximum number of custodians.
const (
	MaxSecret = 16 << 10
	MaxShares = 32
)

const prefix = "csm-share-1:"

var field = group.Ristretto255

// Share is one custodian's part of a secret.
type Share struct {
	// Need is the number of shares required to recover the secret.
	Need int `json:"need"`
	// Number identifies the share within its set, starting at 1.
	Number int    `json:"number"`
	Value  []byte `json:"value"`
	// Commitments and Sealed are the same in all shares of a secret.
	Commitments [][]byte `json:"commitments"`
	Sealed      []byte   `json:"sealed"`
}

// Set returns an ID that all shares of one secret have in common: a hash of their common fields, as 32 hex digits. A
// share is therefore genuine if Parse accepted it and its set is the expected one.
func (s Share) Set() string {
	common, _ := json.Marshal(struct {
		Need        int
		Commitments [][]byte
		Sealed      []byte
	}{s.Need, s.Commitments, s.Sealed}) // cannot fail for numbers and bytes
	sum := sha256.Sum256(common)
	return hex.EncodeToString(sum[:16])
}

// String returns the line that a custodian keeps. It is a secret.
func (s Share) String() string {
	b, _ := json.Marshal(s) // cannot fail for numbers and bytes
	return prefix + base64.RawURLEncoding.EncodeToString(b)
}

// Split splits secret into the number of shares given by of. Any need of them recover it.
func Split(secret []byte, need, of int) ([]Share, error) {
	if need < 2 || of < need || of > MaxShares {
		return nil, fault.New(fault.Invalid, "bad-shares", "%d of %d shares cannot be", need, of).
			Do("need at least 2, and make at most %d", MaxShares)
	}
	if len(secret) == 0 || len(secret) > MaxSecret {
		return nil, fault.New(fault.Invalid, "bad-secret", "a secret has 1 to %d bytes, this one has %d", MaxSecret, len(secret))
	}
	number := field.RandomNonZeroScalar(rand.Reader)
	aead, err := cipherOf(number)
	if err != nil {
		return nil, err
	}
	sealed := aead.Seal(nil, nil, secret, nil)
	split := secretsharing.New(rand.Reader, uint(need-1), number)
	var commitments [][]byte
	for _, c := range split.CommitSecret() {
		b, err := c.MarshalBinaryCompress()
		if err != nil {
			return nil, fmt.Errorf("custody: encode commitment: %w", err)
		}
		commitments = append(commitments, b)
	}
	var out []Share
	for i, s := range split.Share(uint(of)) {
		v, err := s.Value.MarshalBinary()
		if err != nil {
			return nil, fmt.Errorf("custody: encode share: %w", err)
		}
		out = append(out, Share{Need: need, Number: i + 1, Value: v, Commitments: commitments, Sealed: sealed})
	}
	return out, nil
}

// Parse parses a custodian's line and verifies the share against its commitments. The error never quotes the line.
func Parse(line string) (s Share, err error) {
	bad := fault.New(fault.Invalid, "bad-share", "this is no share, or it was damaged").
		Do("a share is one line that begins with %s", prefix)
	line = string(textfile.DecodeUnchecked([]byte(line)))
	text, ours := strings.CutPrefix(strings.TrimSpace(line), prefix)
	raw, err := base64.RawURLEncoding.DecodeString(text)
	if !ours || err != nil || json.Unmarshal(raw, &s) != nil || s.Need < 2 || s.Need > MaxShares || s.Number < 1 ||
		s.Number > MaxShares || len(s.Commitments) != s.Need {
		return Share{}, bad
	}
	part, err := s.decodeValue()
	if err != nil {
		return Share{}, bad
	}
	var commitments secretsharing.SecretCommitment
	for _, b := range s.Commitments {
		e := field.NewElement()
		if e.UnmarshalBinary(b) != nil {
			return Share{}, bad
		}
		commitments = append(commitments, e)
	}
	if !secretsharing.Verify(uint(s.Need-1), part, commitments) {
		return Share{}, bad
	}
	return s, nil
}

func (s Share) decodeValue() (p secretsharing.Share, err error) {
	p = secretsharing.Share{ID: field.NewScalar().SetUint64(uint64(s.Number)), Value: field.NewScalar()}
	return p, p.Value.UnmarshalBinary(s.Value)
}

// Join recovers the secret. It needs enough distinct shares of one set, and ignores duplicates.
func Join(shares []Share) ([]byte, error) {
	seen := map[int]bool{}
	var parts []secretsharing.Share
	for _, s := range shares {
		if s.Set() != shares[0].Set() {
			return nil, fault.New(fault.Invalid, "other-share", "the shares are of different secrets")
		}
		if seen[s.Number] {
			continue
		}
		seen[s.Number] = true
		p, err := s.decodeValue()
		if err != nil {
			return nil, fault.New(fault.Invalid, "bad-share", "share %d was damaged", s.Number)
		}
		parts = append(parts, p)
	}
	if len(parts) == 0 {
		return nil, fault.New(fault.Invalid, "too-few-shares", "there are no shares")
	}
	if len(parts) < shares[0].Need {
		return nil, fault.New(fault.Invalid, "too-few-shares", "%d different shares are needed, and there are %d",
			shares[0].Need, len(parts))
	}
	number, err := secretsharing.Recover(uint(shares[0].Need-1), parts)
	if err != nil {
		return nil, fault.New(fault.Invalid, "bad-share", "the shares do not fit together")
	}
	aead, err := cipherOf(number)
	if err != nil {
		return nil, err
	}
	secret, err := aead.Open(nil, nil, shares[0].Sealed, nil)
	if err != nil {
		return nil, fault.New(fault.Invalid, "bad-share", "the shares do not fit together")
	}
	return secret, nil
}

func cipherOf(number group.Scalar) (cipher.AEAD, error) {
	b, err := number.MarshalBinary()
	if err != nil {
		return nil, fmt.Errorf("custody: encode: %w", err)
	}
	key, err := hkdf.Key(sha512.New, b, nil, "csm custody v1", 32)
	if err != nil {
		return nil, fmt.Errorf("custody: derive: %w", err)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("custody: AES: %w", err)
	}
	return cipher.NewGCMWithRandomNonce(block)
}
