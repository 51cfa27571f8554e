//go:build components

package hsm_test

import (
	"context"
	"crypto"
	"crypto/sha512"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
)

var digest = sha512.Sum384([]byte("to be signed"))

func TestEachKindOfKeyIsMadeInATokenAndSigns(t *testing.T) {
	s := open(t, configOf(t, "a", rudehsm.NewToken(t, "issuing", "1234")))
	for _, alg := range algorithm.All() {
		id := []byte("id of " + alg)
		pub, _, err := s.Generate(t.Context(), "", alg, id, "csm "+string(alg))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Sign(t.Context(), pub, id, digest[:], crypto.SHA384); err != nil {
			t.Errorf("%s: %v", alg, err)
		}
		again, _, err := s.Generate(t.Context(), "", alg, id, "csm "+string(alg))
		if err != nil || !again.(interface{ Equal(crypto.PublicKey) bool }).Equal(pub) {
			t.Errorf("%s: the same id gave another key, %v", alg, err)
		}
	}
	keys, _, err := s.Keys(t.Context(), "a")
	if err != nil || len(keys) != len(algorithm.All()) {
		t.Errorf("%d keys, %v", len(keys), err)
	}
	for _, k := range keys {
		if k.Extractable || len(k.Public) == 0 {
			t.Errorf("%s can leave the token, or has no public half", k.Label)
		}
	}
}

// Each fault is met by requests that go on meanwhile. None may fail, and none may get a wrong signature: Sign verifies.
func TestNoSignatureIsLostWhileATokenMisbehaves(t *testing.T) {
	token := rudehsm.NewToken(t, "rude", "1234")
	cfg := configOf(t, "a", token)
	cfg.Timeout = 500 * time.Millisecond
	s := open(t, cfg)
	pub, _, err := s.Generate(t.Context(), "", algorithm.P384, []byte("1"), "ca")
	if err != nil {
		t.Fatal(err)
	}
	for _, rules := range [][]string{
		{"C_Sign return SESSION_HANDLE_INVALID every=3"}, {"C_SignInit return USER_NOT_LOGGED_IN every=5"},
		{"C_SignInit logout every=7"}, {"C_SignInit return KEY_HANDLE_INVALID every=3"},
		{"C_Sign return DEVICE_ERROR times=1"}, {"C_Sign return DEVICE_REMOVED times=1"}, {"C_Sign garble times=1"},
		{"C_Sign crash times=1"}, {"C_Sign hang times=1"}, {"idle 50"}, {"C_Sign delay 20"},
	} {
		t.Run(strings.Fields(rules[0])[1]+" "+rules[0], func(t *testing.T) {
			token.Rules.Set(rules...)
			var wg sync.WaitGroup
			if strings.Contains(rules[0], "times=1") { // a new process would meet the rule again
				wg.Go(func() {
					time.Sleep(300 * time.Millisecond)
					token.Rules.Set()
				})
			}

			var failed atomic.Int32
			for range 4 {
				wg.Go(func() {
					for range 10 {
						if _, err := s.Sign(t.Context(), pub, []byte("1"), digest[:], crypto.SHA384); err != nil {
							t.Log(err)
							failed.Add(1)
						}
						time.Sleep(10 * time.Millisecond)
					}
				})
			}
			wg.Wait()
			if n := failed.Load(); n > 0 {
				t.Errorf("%d of 40 signatures failed", n)
			}
			token.Rules.Set()
		})
	}
}

func TestAnotherTokenWithTheKeyTakesOver(t *testing.T) {
	first := rudehsm.NewToken(t, "ca", "1234")
	a := configOf(t, "a", first)
	s := open(t, a)
	pub, _, err := s.Generate(t.Context(), "", algorithm.P384, []byte("1"), "ca")
	if err != nil {
		t.Fatal(err)
	}
	// A restored backup of the HSM: the same keys, and here the same serial number.
	copied := t.TempDir()
	if out, err := exec.Command("cp", "-r", first.Dir+"/.", copied).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	conf, err := os.ReadFile(filepath.Join(copied, "softhsm2.conf"))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(copied, "softhsm2.conf"), []byte(strings.ReplaceAll(string(conf), first.Dir, copied)),
		0o600); err != nil {
		t.Fatal(err)
	}
	b := a
	b.Name, b.Module = "b", rudehsm.SoftHSM
	b.Environment = []string{"SOFTHSM2_CONF=" + filepath.Join(copied, "softhsm2.conf")}
	both := open(t, a, b)
	sign := func() {
		t.Helper()
		if _, err := both.Sign(t.Context(), pub, []byte("1"), digest[:], crypto.SHA384); err != nil {
			t.Fatal(err)
		}
	}
	sign()
	first.Rules.Set("* return DEVICE_ERROR")
	for range 20 {
		sign()
	}
	await(t, both, "a", hsm.Failing)
	first.Rules.Set()
	await(t, both, "a", hsm.Ready)
}

func TestAWrongPINIsTriedOnce(t *testing.T) {
	token := rudehsm.NewToken(t, "ca", "1234")
	cfg := configOf(t, "a", token)
	file := strings.TrimPrefix(string(cfg.PIN), "file:")
	write(t, file, "9999")
	token.Rules.Set("C_Login delay 1") // the module notes the first use of a rule; nothing else changes
	s := open(t, cfg)
	await(t, s, "a", hsm.Locked)
	if p := s.Status()[0].Problem; !strings.Contains(p, "CKR_PIN_INCORRECT") {
		t.Error(p)
	}
	write(t, file, "1234")
	await(t, s, "a", hsm.Ready)
}

// The PIN was changed in the HSM while the token was open, and the token logs out.
func TestAPINThatBecameWrongIsTriedOnce(t *testing.T) {
	token := rudehsm.NewToken(t, "ca", "1234")
	s := open(t, configOf(t, "a", token))
	pub, _, err := s.Generate(t.Context(), "", algorithm.P384, []byte("1"), "ca")
	if err != nil {
		t.Fatal(err)
	}
	token.Rules.Set("C_SignInit return USER_NOT_LOGGED_IN", "C_Login return PIN_INCORRECT")
	if _, err := s.SignNow(t.Context(), pub, []byte("1"), digest[:], crypto.SHA384); err == nil {
		t.Error("it signed")
	}
	await(t, s, "a", hsm.Locked)
	token.Rules.Set() // a second try would open the token now
	time.Sleep(6 * time.Second)
	if v := s.Status()[0]; v.State != hsm.Locked {
		t.Errorf("the same PIN was tried again: %+v", v)
	}
}

func TestAPINThatOthersCanReadIsRefused(t *testing.T) {
	cfg := configOf(t, "a", rudehsm.NewToken(t, "ca", "1234"))
	if err := os.Chmod(strings.TrimPrefix(string(cfg.PIN), "file:"), 0o644); err != nil {
		t.Fatal(err)
	}
	s := open(t, cfg)
	await(t, s, "a", hsm.Failing)
	if p := s.Status()[0].Problem; !strings.Contains(p, "others may read the PIN") {
		t.Error(p)
	}
}

func TestWhatIsWrongWithATokenIsSaid(t *testing.T) {
	token := rudehsm.NewToken(t, "ca", "1234")
	for want, change := range map[string]func(*hsm.TokenConfig){
		"cannot be loaded":      func(c *hsm.TokenConfig) { c.Module = "/etc/hostname" },
		`no token "another"`:    func(c *hsm.TokenConfig) { c.Label = "another" },
		`serial number "12"`:    func(c *hsm.TokenConfig) { c.Serial = "12" },
		"the PIN, /nowhere/pin": func(c *hsm.TokenConfig) { c.PIN = "file:/nowhere/pin" },
	} {
		cfg := configOf(t, "a", token)
		change(&cfg)
		s := open(t, cfg)
		await(t, s, "a", hsm.Failing)
		if p := s.Status()[0].Problem; !strings.Contains(p, want) {
			t.Errorf("%q says nothing of %q", p, want)
		}
	}
}

func configOf(t *testing.T, name string, token *rudehsm.Token) hsm.TokenConfig {
	t.Helper()
	pin := filepath.Join(t.TempDir(), "pin")
	write(t, pin, "\ufeff"+token.PIN+"\r\n") // as Notepad saves it
	return hsm.TokenConfig{Name: name, Module: rudehsm.Build(t), Label: token.Label, PIN: config.Reference("file:" + pin),
		Environment: token.Env}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, tokens ...hsm.TokenConfig) *hsm.Tokens {
	t.Helper()
	return openIn(t, "", tokens...)
}

// openIn remembers refused PINs in a folder.
func openIn(t *testing.T, dir string, tokens ...hsm.TokenConfig) *hsm.Tokens {
	t.Helper()
	rudehsm.UseHelper(t)
	s, err := hsm.New(hsm.Config{Tokens: tokens}, slog.New(slog.NewTextHandler(t.Output(), nil)))
	if err != nil {
		t.Fatal(err)
	}
	s.RememberPINs(dir)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); _ = s.Run(ctx) }()
	t.Cleanup(func() { cancel(); <-done })
	return s
}

func await(t *testing.T, s *hsm.Tokens, name string, want hsm.State) {
	t.Helper()
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		for _, v := range s.Status() {
			if v.Name == name && v.State == want {
				return
			}
		}
	}
	t.Fatalf("%s is not %s: %+v", name, want, s.Status())
}

func TestASignatureWaitsForATokenThatFailsWhileItIsChosen(t *testing.T) {
	s := open(t, configOf(t, "a", rudehsm.NewToken(t, "ca", "1234")))
	pub, _, err := s.Generate(t.Context(), "", algorithm.P384, []byte("1"), "ca")
	if err != nil {
		t.Fatal(err)
	}
	// The token works at the first look, is lost at the next ones, and comes back.
	looks := 0
	s.Drill(func(string) bool { looks++; return looks > 1 && looks < 5 })
	if _, err := s.Sign(t.Context(), pub, []byte("1"), digest[:], crypto.SHA384); err != nil {
		t.Fatal(err)
	}
}
