package audit_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/keys/erasure"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
)

// withKeyring returns a system with an open keyring, whose upgrade to sealed keys is not finalized.
func withKeyring(t *testing.T, witnessDir string) *system {
	log := statetest.Released(t, members.Module(), keyring.Module(), erasure.Module(), audit.Module())
	log.UpgradeTo(t, erasure.Schema-1)
	s := &system{Log: log, t: t, audit: audit.Log{Store: log.Store}}

	kek, err := keyring.CreateKEK(t.TempDir(), keyring.FileSealer{Path: filepath.Join(t.TempDir(), "master")})
	s.must(err)
	recovery, _, err := keyring.NewRecovery()
	s.must(err)
	keys := keyring.New(log.Store, log, kek, "csm1")
	s.must(keys.Initialise(t.Context(), "test", recovery))

	s.witness = audit.Witness{Audit: s.audit, Log: log, Events: log.Recorder(), Keyring: keys, Controller: "csm1", Dir: witnessDir}
	return s
}

func (s *system) keyFile() (private, verifier string) {
	text, err := os.ReadFile(filepath.Join(s.witness.Dir, "key"))
	s.must(err)
	private, verifier, _ = strings.Cut(string(text), "\n")
	return private, verifier
}

func TestTheSigningKeyIsSealedAfterTheUpgradeAndStaysTheSame(t *testing.T) {
	s := withKeyring(t, t.TempDir())
	first := s.seal()
	if got, _ := s.keyFile(); !strings.HasPrefix(got, "PRIVATE+KEY+") {
		t.Errorf("before the upgrade: got %.12q, want a key that the previous release reads", got)
	}

	s.Upgrade(t)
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
	if got, _ := s.keyFile(); !strings.HasPrefix(got, "sealed:") || len(keys) != 1 {
		t.Errorf("after the upgrade: got %.12q and %d keys, want the same key, sealed", got, len(keys))
	}
}

func TestAKeyThatAnotherStateSealedIsReplaced(t *testing.T) {
	dir, verifiers := t.TempDir(), map[string]bool{}
	for range 2 {
		s := withKeyring(t, dir)
		s.Upgrade(t)
		s.seal()
		_, verifier := s.keyFile()
		verifiers[verifier] = true
	}

	if len(verifiers) != 2 {
		t.Errorf("got %d keys, want 2", len(verifiers))
	}
}

func TestAnUnreadableKeyIsReportedAndNotReplaced(t *testing.T) {
	s := withKeyring(t, t.TempDir())
	s.Upgrade(t)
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
