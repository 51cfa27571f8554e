//go:build unix

package keyring_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// encodes stands for a KMS with several keys: it unwraps only with the key that wrapped.
const encodes = `if [ "$1" = wrap ]; then echo "$2"; base64; else read -r key; [ "$key" = "$2" ] || exit 3; base64 -d; fi`

func commandSealer(t *testing.T, script string) keyring.CommandSealer {
	t.Helper()
	s := keyring.CommandSealer{Program: filepath.Join(t.TempDir(), "seal"), Key: "one", Timeout: keyring.CommandTimeout}
	if err := os.WriteFile(s.Program, []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return s
}

func TestACommandSealMovesToANewKeyInOneStart(t *testing.T) {
	s, dir := commandSealer(t, encodes), t.TempDir()
	if _, err := keyring.CreateKEK(dir, s); err != nil {
		t.Fatal(err)
	}

	s.Key = "two"
	if _, err := keyring.LoadKEK(dir, s); err != nil {
		t.Fatalf("first start with the new key: %v", err)
	}

	s.Program = commandSealer(t, `[ "$2" = two ] || exit 3; `+encodes).Program
	if _, err := keyring.LoadKEK(dir, s); err != nil {
		t.Errorf("start after the old key was deleted: %v", err)
	}
}

func TestACommandSealBindsItsAssociatedData(t *testing.T) {
	s := commandSealer(t, encodes)
	sealed, err := s.Seal(keyring.NewSecret([]byte("secret")), []byte("one"))
	if err != nil {
		t.Fatal(err)
	}

	if _, err := s.Open(sealed, []byte("two")); !fault.HasReason(err, "wrong-kek-seal") {
		t.Errorf("got %v, want wrong-kek-seal", err)
	}
}

func TestAFailingCommandSealsNothing(t *testing.T) {
	for _, c := range []struct {
		script string
		code   fault.Code
		text   string
	}{
		{"echo no route >&2; exit 1", fault.Unavailable, "no route"},
		{"exit 2", fault.Invalid, "does not accept the name"},
		{`[ "$1" = wrap ] || { echo denied >&2; exit 3; }; base64`, fault.Refused, "denied"},
		{"cat", fault.Refused, "without encrypting"},
		{"base64", fault.Refused, "another key"},
		{"true", fault.Refused, "wrote nothing"},
		{"head -c 20000 /dev/zero", fault.Refused, "more than 16 KiB"},
		{"exec sleep 600", fault.Unavailable, "did not wrap"},
	} {
		s := commandSealer(t, c.script)
		if strings.Contains(c.script, "sleep") {
			s.Timeout = 50 * time.Millisecond
		}

		_, err := keyring.CreateKEK(t.TempDir(), s)
		if !fault.Is(err, c.code) || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%s: got %v, want %v with %q", c.script, err, c.code, c.text)
		}
	}
}
