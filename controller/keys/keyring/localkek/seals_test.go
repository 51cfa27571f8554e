//go:build unix

package localkek_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring/localkek"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// versionedKMS wraps with the version in the file primary, and unwraps with any version whose file exists.
const versionedKMS = `#!/bin/sh
cd "$(dirname "$0")"
if [ "$1" = wrap ]; then v=$(cat primary); echo "$v"; way=; else read -r v; way=-d; fi
[ -e "$v" ] || { echo "version $v is disabled" >&2; exit 3; }
base64 $way
`

// sealedBy is an open key whose seals have their files in dir.
type sealedBy struct {
	*localkek.Keeper
	t       *testing.T
	dir     string
	clock   *clockwork.FakeClock
	sealers []keyring.Sealer
}

func newSealedBy(t *testing.T, choose func(kms, file keyring.Sealer) []keyring.Sealer) *sealedBy {
	s := &sealedBy{t: t, dir: t.TempDir(), clock: clockwork.NewFakeClock()}
	s.must(os.WriteFile(s.path("kms"), []byte(versionedKMS), 0o700))
	s.rotate("v1")
	s.sealers = choose(keyring.CommandSealer{Program: s.path("kms"), Key: "alias", Timeout: keyring.CommandTimeout},
		keyring.FileSealer{Path: s.path("master")})

	kek, err := keyring.CreateKEK(s.path("kek"), s.sealers[0], s.sealers[1:]...)
	s.must(err)
	s.Keeper = &localkek.Keeper{KEK: kek, Clock: s.clock, Logger: slog.New(slog.DiscardHandler)}
	return s
}

func onlyKMS(kms, _ keyring.Sealer) []keyring.Sealer { return []keyring.Sealer{kms} }

func (s *sealedBy) path(name string) string { return filepath.Join(s.dir, name) }

func (s *sealedBy) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *sealedBy) rotate(version string) {
	s.must(errors.Join(os.WriteFile(s.path(version), nil, 0o600), os.WriteFile(s.path("primary"), []byte(version), 0o600)))
}

func (s *sealedBy) restarts() bool {
	_, err := keyring.LoadKEK(s.path("kek"), s.sealers[0], s.sealers[1:]...)
	return err == nil
}

// check tests the seals, and compares the verdict with a real start.
func (s *sealedBy) check(when, want string) {
	s.t.Helper()
	s.CheckSeals()
	status, _ := s.Seals()

	var got []string
	for _, r := range status.Seals {
		got = append(got, fmt.Sprintf("%s opens=%t problem=%t", r.Kind, r.Opens, r.Err != nil))
	}
	if got := strings.Join(got, ", "); got != want {
		s.t.Errorf("%s: got %q, want %q", when, got, want)
	}
	if got, want := status.RestartFails(), !s.restarts(); got != want {
		s.t.Errorf("%s: got RestartFails %t, want %t", when, got, want)
	}
}

func TestASealSurvivesTheRotationOfItsKey(t *testing.T) {
	s := newSealedBy(t, onlyKMS)
	const well = "command opens=true problem=false"

	s.rotate("v2")
	s.check("after a rotation", well)
	s.must(os.Remove(s.path("v1")))
	if !s.restarts() {
		t.Error("the key still needs the old version")
	}

	_, err := s.KEK.Renew()
	s.must(err)
	s.rotate("v3")
	s.must(os.Remove(s.path("v2")))
	s.check("with two pairs, whose version was disabled before the test", well)

	s.must(os.Remove(s.path("kek/kek.json")))
	s.check("without kek.json", well)

	s.must(os.WriteFile(s.path("primary"), []byte("missing"), 0o600))
	s.check("while the KMS refuses to wrap", "command opens=true problem=true")

	s.must(os.Remove(s.path("v3")))
	s.check("without any version", "command opens=false problem=true")

	s.rotate("v4")
	s.check("with a new key", well)
}

func TestARestartFailsOnlyWithoutAnySeal(t *testing.T) {
	s := newSealedBy(t, func(kms, file keyring.Sealer) []keyring.Sealer { return []keyring.Sealer{kms, file} })

	s.must(os.Remove(s.path("master")))
	s.check("without the key file", "command opens=true problem=false, file opens=false problem=true")

	s.must(os.Remove(s.path("v1")))
	s.check("without both", "command opens=false problem=true, file opens=false problem=true")
}

func TestWithoutARecentTestTheSealsAreUnknown(t *testing.T) {
	s := newSealedBy(t, onlyKMS)
	if _, known := s.Seals(); known {
		t.Error("known before the first test")
	}

	if got := s.CheckSeals(); got != localkek.CheckSealsEvery {
		t.Errorf("got a pause of %s, want %s", got, localkek.CheckSealsEvery)
	}
	s.clock.Advance(time.Hour)
	if _, known := s.Seals(); known {
		t.Error("known an hour after the last test")
	}
}

// remote is a seal of another kind, whose Open can fail.
type remote struct {
	keyring.Sealer
	kind         string
	err          error
	seals, opens int
}

func (r *remote) Kind() string { return r.kind }

func (r *remote) Seal(plain keyring.Secret, aad []byte) ([]byte, error) {
	r.seals++
	return r.Sealer.Seal(plain, aad)
}

func (r *remote) Open(sealed, aad []byte) (keyring.Secret, error) {
	if r.opens++; r.err != nil {
		return keyring.Secret{}, r.err
	}
	return r.Sealer.Open(sealed, aad)
}

func TestATestLocksNoTokenAndCreatesNoKey(t *testing.T) {
	token, vault := &remote{kind: "pkcs11"}, &remote{kind: "vault"}
	s := newSealedBy(t, func(kms, file keyring.Sealer) []keyring.Sealer {
		token.Sealer, vault.Sealer = file, kms
		return []keyring.Sealer{token, vault}
	})
	token.seals, vault.seals = 0, 0
	s.CheckSeals()

	token.opens = 0
	token.err, vault.err = fault.New(fault.Invalid, "seal-token", "wrong PIN"), fault.New(fault.Refused, "wrong-kek-seal", "no key")
	for range 3 {
		s.CheckSeals()
	}

	if got, want := [3]int{token.opens, token.seals, vault.seals}, [3]int{1, 0, 1}; got != want {
		t.Errorf("logins with the wrong PIN, wraps by the token, wraps by Vault: got %v, want %v", got, want)
	}
	if status, _ := s.Seals(); !status.RestartFails() || len(status.Seals) != 2 {
		t.Errorf("got %+v, want two seals that fail", status)
	}
}

func TestAProgramThatOthersCanChangeRunsWithAWarning(t *testing.T) {
	var log bytes.Buffer
	s := newSealedBy(t, func(kms, _ keyring.Sealer) []keyring.Sealer {
		command := kms.(keyring.CommandSealer)
		command.Logger = slog.New(slog.NewTextHandler(&log, nil))
		return []keyring.Sealer{command}
	})
	if log.Len() > 0 {
		t.Errorf("a safe program: got %q, want no warning", log.String())
	}

	s.must(os.Chmod(s.dir, 0o777))
	s.check("in an open folder", "command opens=true problem=false")
	if _, got := s.KEK.UnsafeProgram(); got != s.dir || !strings.Contains(log.String(), "path="+s.dir) {
		t.Errorf("got %q and the log %q, want the folder in both", got, log.String())
	}
}
