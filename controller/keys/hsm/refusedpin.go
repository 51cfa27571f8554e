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
	"github.com/cassandra-security-manager/csm/shared/atomicfile"
)

// pinGuard keeps a token from getting a PIN that it has refused, also after a restart: tokens lock themselves after a few.
// It is not safe for concurrent use.
type pinGuard struct {
	// path of the file that remembers the refusal; empty: only this process does.
	path string
	// token is what the PIN was given to. Another token under the same name gets a try of its own.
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

// note remembers the PIN if the outcome of a login says that the token refused it, and forgets a refusal after a success.
func (g *pinGuard) note(pin []byte, outcome error) error {
	p := problemOf(outcome)
	if outcome == nil {
		return g.forget()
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

// forget allows one more try of the refused PIN.
func (g *pinGuard) forget() error {
	g.refused = nil
	if g.path == "" {
		return nil
	}
	if err := os.Remove(g.path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
