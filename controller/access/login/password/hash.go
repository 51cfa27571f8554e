// Package password hashes passwords and rejects weak ones.
//
// It bounds the processor time and the memory that hashing takes, however many callers wait.
package password

import (
	"context"
	"crypto/fips140"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"runtime"
	"strings"

	"golang.org/x/crypto/argon2"
	"golang.org/x/text/unicode/norm"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

// Cost is the work of one hash.
type Cost struct {
	// MemoryKiB and Passes are the parameters of argon2id, with one lane.
	MemoryKiB, Passes uint32
	// Iterations is the parameter of PBKDF2-HMAC-SHA-256, which replaces argon2id in FIPS mode.
	Iterations uint32
}

// DefaultCost follows the OWASP Password Storage Cheat Sheet.
var DefaultCost = Cost{MemoryKiB: 19 << 10, Passes: 2, Iterations: 600_000}

// maxCost keeps a damaged hash from exhausting the controller.
var maxCost = Cost{MemoryKiB: 256 << 10, Passes: 16, Iterations: 10_000_000}

const (
	argon2Format = "$argon2id$v=19$m=%d,t=%d,p=1"
	pbkdf2Format = "$pbkdf2-sha256$i=%d"
	saltSize     = 16
	sumSize      = 32
	// maxParallel bounds the memory on large machines.
	maxParallel = 4
)

var (
	encoding   = base64.RawStdEncoding
	errDamaged = errors.New("password: the stored hash is damaged")
)

// Hasher computes hashes on at most a quarter of the cores. Other callers wait.
type Hasher struct {
	cost  Cost
	slots chan struct{}
}

// NewHasher returns a Hasher that creates hashes of the given cost.
func NewHasher(cost Cost) *Hasher {
	return &Hasher{cost: cost, slots: make(chan struct{}, min(max(runtime.GOMAXPROCS(0)/4, 1), maxParallel))}
}

// Hash returns a salted hash in PHC string format.
func (h *Hasher) Hash(ctx context.Context, password string) (string, error) {
	scheme := fmt.Sprintf(argon2Format, h.cost.MemoryKiB, h.cost.Passes)
	if fips140.Enabled() {
		scheme = fmt.Sprintf(pbkdf2Format, h.cost.Iterations)
	}
	salt := make([]byte, saltSize)
	rand.Read(salt)
	sum, err := h.derive(ctx, scheme, password, salt)
	if err != nil {
		return "", err
	}
	return scheme + "$" + encoding.EncodeToString(salt) + "$" + encoding.EncodeToString(sum), nil
}

// Matches reports whether a password has the given hash. An empty hash matches nothing but takes as long as a real
// one, so that the response time does not reveal which users exist.
func (h *Hasher) Matches(ctx context.Context, hash, password string) (bool, error) {
	if hash == "" {
		_, err := h.Hash(ctx, password)
		return false, err
	}
	parts := strings.Split(hash, "$")
	n := len(parts)
	if n < 5 {
		return false, errDamaged
	}
	salt, saltErr := encoding.DecodeString(parts[n-2])
	want, sumErr := encoding.DecodeString(parts[n-1])
	if saltErr != nil || sumErr != nil {
		return false, errDamaged
	}
	got, err := h.derive(ctx, strings.Join(parts[:n-2], "$"), password, salt)
	return err == nil && subtle.ConstantTimeCompare(got, want) == 1, err
}

func (h *Hasher) derive(ctx context.Context, scheme, password string, salt []byte) ([]byte, error) {
	select {
	case h.slots <- struct{}{}:
		defer func() { <-h.slots }()
	case <-ctx.Done():
		return nil, fault.Wrap(ctx.Err(), fault.Unavailable, "timeout", "the password was not checked in time").Do("try again")
	}
	password = norm.NFKC.String(password) // keyboards differ in how they encode an umlaut (NIST SP 800-63B, 5.1.1.2)
	var c Cost
	if _, err := fmt.Sscanf(scheme, pbkdf2Format, &c.Iterations); err == nil && c.Iterations <= maxCost.Iterations {
		return pbkdf2.Key(sha256.New, password, salt, int(c.Iterations), sumSize)
	}
	_, err := fmt.Sscanf(scheme, argon2Format, &c.MemoryKiB, &c.Passes)
	if err != nil || c.MemoryKiB > maxCost.MemoryKiB || c.Passes < 1 || c.Passes > maxCost.Passes {
		return nil, errDamaged
	}
	const remedy = "ask an administrator to set the password again with `csm user password`"
	if err := algorithm.CheckFIPS("argon2id, with which this password was stored,", remedy); err != nil {
		return nil, err
	}
	return argon2.IDKey([]byte(password), salt, c.Passes, c.MemoryKiB, 1, sumSize), nil
}
