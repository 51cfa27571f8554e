package hsm

import (
	"bytes"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/wire"
	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// pinGuard prevents sending a token a PIN that it has refused, even after a restart, because tokens lock after a few
// wrong PINs. It is not safe for concurrent use.
type pinGuard struct {
	// path is the file that records the refusal. If it is empty, the record is only in memory.
	path string
	// token identifies the physical token, so that a replacement under the same name gets its own attempt.
	token   string
	refused []byte
}

func newPINGuard(dir string, cfg TokenConfig) *pinGuard {
	g := &pinGuard{token: fmt.Sprintf("%q %q", cfg.Label, cfg.Serial)}
	// A restart does not resend the custodians' PIN, and no trace of it belongs on disk.
	if dir != "" && !cfg.Custodians {
		g.path = filepath.Join(dir, "refused-pin."+cfg.Name)
	}
	return g
}

// The file holds a salt and a slow hash, because a wrong PIN may be close to the right one.
const (
	pinSaltSize   = 16
	pinIterations = 200_000
)

func (g *pinGuard) fingerprint(salt, pin []byte) ([]byte, error) {
	sum, err := pbkdf2.Key(sha256.New, g.token+string(pin), salt, pinIterations, sha256.Size)
	return slices.Concat(salt, sum), err
}

// check fails with a problem of class Locked if the token has refused this PIN.
func (g *pinGuard) check(pin []byte) error {
	if g.path != "" && !bytes.Equal(pin, g.refused) {
		kept, err := os.ReadFile(g.path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("failed to read which PIN the token refused: %w", err)
		}
		if len(kept) > pinSaltSize {
			given, err := g.fingerprint(kept[:pinSaltSize], pin)
			if err != nil {
				return err
			}
			if bytes.Equal(given, kept) {
				g.refused = pin
			}
		}
	}
	if bytes.Equal(pin, g.refused) {
		return &wire.Problem{Class: wire.Locked, Text: "the token refused this PIN; it is not tried again, because tokens lock themselves"}
	}
	return nil
}

// recordLogin remembers the PIN if the token refused it, and forgets any refusal after a successful login.
func (g *pinGuard) recordLogin(pin []byte, outcome error) error {
	p := problemOf(outcome)
	if outcome == nil {
		return g.reset()
	}
	if p == nil || p.Class != wire.Locked {
		return nil
	}
	g.refused = pin
	if g.path == "" || p.Function != "C_Login" { // the token has not seen the PIN
		return nil
	}
	salt := make([]byte, pinSaltSize)
	_, _ = rand.Read(salt) // never fails (crypto/rand, Go 1.24)
	content, err := g.fingerprint(salt, pin)
	if err != nil {
		return err
	}
	return atomicfile.Replace(g.path, content, 0o600)
}

// reset allows one more attempt with the refused PIN.
func (g *pinGuard) reset() error {
	g.refused = nil
	if g.path == "" {
		return nil
	}
	if err := os.Remove(g.path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
