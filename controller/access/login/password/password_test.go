package password

import (
	"context"
	"crypto/fips140"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

var cheap = Cost{MemoryKiB: 8, Passes: 1, Iterations: 1000}

func TestWeakPasswordsAreRefusedWithTheirReason(t *testing.T) {
	for password, want := range map[string]string{
		"":                             "shorter than 12",
		"größe-äöü-ß":                  "shorter than 12",
		strings.Repeat("abcdefgh", 33): "longer than 256",
		"tulip gravel\nmoon":           "line break",
		"abababababab":                 "different characters",
		"1qaz2wsx3edc":                 "common",
		"Password1234!":                "common",
		"P@ssw0rd2026!":                "common",
		"passwordpassword":             "common",
		"Cassandra2026":                "common",
		"Jürgen.Müller1":               "user name",
		"123456789012":                 "keyboard",
		"abcdefghijkl":                 "keyboard",
		"qwertyuiopas":                 "keyboard",
		"Ponmlkj98765!":                "keyboard",
		"first property answer":        "",
		"tulip gravel moon tax":        "",
		"k9#Vq2!xLp0z":                 "",
	} {
		err := Check(password, "jürgen.müller", 12)
		if want == "" && err != nil || want != "" &&
			(!fault.HasReason(err, "weak-password") || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: got %v, want %q", password, err, want)
		}
	}
}

func TestAHashMatchesOnlyItsPassword(t *testing.T) {
	h := NewHasher(cheap)
	hash, err := h.Hash(t.Context(), "gr\u00fcne Wiese")
	if err != nil {
		t.Fatal(err)
	}
	if argon := strings.HasPrefix(hash, "$argon2id$v=19$m=8,t=1,p=1$"); argon == fips140.Enabled() {
		t.Errorf("hash %s in FIPS mode %v", hash, fips140.Enabled())
	}
	for password, want := range map[string]bool{"gr\u00fcne Wiese": true, "gru\u0308ne Wiese": true, "grune Wiese": false,
		"": false} {
		if got, err := h.Matches(t.Context(), hash, password); got != want || err != nil {
			t.Errorf("%q: %v, %v", password, got, err)
		}
	}
	if again, _ := h.Hash(t.Context(), "gr\u00fcne Wiese"); again == hash {
		t.Error("two hashes have the same salt")
	}
}

func TestFIPSModeUsesPBKDF2AndRefusesArgon2(t *testing.T) {
	if fips140.Enabled() {
		_, err := NewHasher(cheap).Matches(t.Context(), "$argon2id$v=19$m=8,t=1,p=1$c29tZXNhbHQ$c29tZXN1bQ", "x")
		if !fault.HasReason(err, "not-fips") {
			t.Errorf("argon2id in FIPS mode: %v", err)
		}
		return
	}
	cmd := exec.Command(os.Args[0], "-test.run=TestFIPS|TestAHashMatches")
	cmd.Env = append(os.Environ(), "GODEBUG=fips140=only")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

func TestDamagedHashesAreRefusedBeforeMemoryIsSpent(t *testing.T) {
	for _, hash := range []string{"x", "$argon2id$v=19$m=4000000000,t=1,p=1$c2FsdA$c3Vt",
		"$argon2id$v=19$m=8,t=0,p=1$c2FsdA$c3Vt", "$pbkdf2-sha256$i=4000000000$c2FsdA$c3Vt", "$argon2id$v=19$m=8,t=1,p=1$!$!"} {
		if ok, err := NewHasher(cheap).Matches(t.Context(), hash, "x"); ok || err != errDamaged {
			t.Errorf("%s: %v, %v", hash, ok, err)
		}
	}
}

func TestCallersWaitWhileAllSlotsAreTaken(t *testing.T) {
	h := NewHasher(cheap)
	for range cap(h.slots) {
		h.slots <- struct{}{}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := h.Hash(ctx, "x"); !fault.Is(err, fault.Unavailable) {
		t.Errorf("got %v", err)
	}
}
