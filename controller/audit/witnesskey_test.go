package audit_test

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/note"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

func (s *system) keyFile() (private, verifier string) {
	text, err := os.ReadFile(filepath.Join(s.witness.Dir, "key"))
	s.must(err)
	private, verifier, _ = strings.Cut(string(text), "\n")
	return private, verifier
}

func TestAnUnsealedSigningKeyIsSealedAndStaysTheSame(t *testing.T) {
	s := newSystem(t, t.TempDir())
	private, verifier, err := note.GenerateKey(rand.Reader, "csm1")
	s.must(err)
	s.must(os.WriteFile(filepath.Join(s.witness.Dir, "key"), []byte(private+"\n"+verifier+"\n"), 0o600))
	first := s.seal()

	s.record(1)
	open := s.witness.Keyring
	s.witness.Keyring = keyring.New(s.Store, s, nil, "csm1")
	if got := s.seal().Size; got != first.Size {
		t.Errorf("a sealed controller: got a signed size of %d, want %d", got, first.Size)
	}

	s.witness.Keyring = open
	if got := s.seal().Size; got == first.Size {
		t.Error("an open controller signed nothing")
	}
	keys, err := state.Read(t.Context(), s.Store, audit.Keys)
	s.must(err)
	if got, _ := s.keyFile(); !strings.HasPrefix(got, "sealed:") || len(keys) != 1 || keys[0].Verifier != verifier {
		t.Errorf("got %.12q and %d keys, want the same key, sealed", got, len(keys))
	}
}

func TestAKeyThatAnotherStateSealedIsReplaced(t *testing.T) {
	dir, verifiers := t.TempDir(), map[string]bool{}
	for range 2 {
		s := newSystem(t, dir)
		s.seal()
		_, verifier := s.keyFile()
		verifiers[verifier] = true
	}

	if len(verifiers) != 2 {
		t.Errorf("got %d keys, want 2", len(verifiers))
	}
}

func TestAnUnreadableKeyIsReportedAndNotReplaced(t *testing.T) {
	s := newSystem(t, t.TempDir())
	s.must(os.Mkdir(filepath.Join(s.witness.Dir, "key"), 0o700))

	const want = "read the audit signing key"
	if err := s.witness.Cosign(t.Context()); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}

	keys, err := state.Read(t.Context(), s.Store, audit.Keys)
	s.must(err)
	if len(keys) != 0 {
		t.Errorf("got %d registered keys, want none", len(keys))
	}
}
