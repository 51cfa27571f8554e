//go:build components

package hsm_test

import (
	"context"
	"crypto"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/test/harness/rudehsm"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, reason string, words ...string) {
	t.Helper()
	if !fault.HasReason(err, reason) {
		t.Fatalf("want the reason %s, got %v", reason, err)
	}
	for _, w := range words {
		if !strings.Contains(err.Error(), w) {
			t.Errorf("%q lacks %q", err, w)
		}
	}
}

// tool runs pkcs11-tool on a token, as another program would.
func tool(t *testing.T, token *rudehsm.Token, args ...string) string {
	t.Helper()
	c := exec.Command("pkcs11-tool",
		append([]string{"--module", rudehsm.SoftHSM, "--token-label", token.Label, "--login", "--pin", token.PIN}, args...)...)
	c.Env = append(os.Environ(), token.Env...)
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("pkcs11-tool (apt-get install opensc): %v: %s", err, out)
	}
	return string(out)
}

func knows(s *hsm.Tokens, keys ...keyring.HeldKey) {
	s.SetKeyLister(func(context.Context) ([]keyring.HeldKey, error) { return keys, nil })
}

// withKey makes a key in a token, and gives what signs with it without waiting for the token.
func withKey(t *testing.T, s *hsm.Tokens) (sign func() error) {
	t.Helper()
	public, _, err := s.Generate(t.Context(), "", algorithm.P384, []byte("1"), "ca")
	must(t, err)
	ctx := keyring.WithPurpose(t.Context(), keyring.Purpose{Key: "tenants/acme/authorities/prod"})
	return func() error {
		_, err := s.SignNow(ctx, public, []byte("1"), digest[:], crypto.SHA384)
		return err
	}
}

func wantNeverReopened(t *testing.T, s *hsm.Tokens) {
	t.Helper()
	if v := s.Status()[0]; v.State != hsm.Ready || v.Opened != 1 {
		t.Errorf("the token was taken out of use: %+v", v)
	}
}

func TestATokenThatChoosesTheIVSeals(t *testing.T) {
	rudehsm.UseHelper(t)
	token := rudehsm.NewToken(t, "ca", "1234")
	token.Rules.Set("C_EncryptInit own-iv")
	cfg := configOf(t, "a", token)
	sealer := hsm.Sealer{Token: cfg, Log: slog.New(slog.DiscardHandler)}
	_, err := sealer.Seal(keyring.NewSecret([]byte("secret")), nil)
	wantError(t, err, "seal-token", "CKR_MECHANISM_PARAM_INVALID", "profile")

	sealer.Token.Profile = "cloudhsm"
	blob, err := sealer.Seal(keyring.NewSecret([]byte("secret")), nil)
	must(t, err)
	if plain, err := sealer.Open(blob, nil); err != nil || string(plain.Reveal()) != "secret" {
		t.Errorf("opened %q, %v", plain.Reveal(), err)
	}

	token.Rules.Set() // SoftHSM would use the zeros as its IV
	_, err = sealer.Seal(keyring.NewSecret([]byte("secret")), nil)
	wantError(t, err, "seal-token", "chose no IV")
}

func TestAThrottledTokenStaysInUse(t *testing.T) {
	token := rudehsm.NewToken(t, "ca", "1234")
	cfg := configOf(t, "a", token)
	cfg.Profile = "cloudhsm"
	s := open(t, cfg)
	token.Rules.Set("C_GenerateKeyPair return FUNCTION_FAILED times=1", "C_Sign return FUNCTION_FAILED times=2")
	sign := withKey(t, s)
	must(t, sign())
	token.Rules.Set("C_Sign return FUNCTION_FAILED")
	wantError(t, sign(), "hsm-failed", "throttles")
	token.Rules.Set()
	must(t, sign())
	wantNeverReopened(t, s)

	token.Rules.Set("* return DEVICE_ERROR")
	wantError(t, sign(), "hsm-failed", "token a", "acme/authorities/prod", "CKR_DEVICE_ERROR")
	await(t, s, "a", hsm.Failing)
	wantError(t, sign(), "token-failing", "token a is failing", "acme/authorities/prod")
}

func TestARefusedRequestLeavesTheTokenInUse(t *testing.T) {
	token := rudehsm.NewToken(t, "ca", "1234")
	s := open(t, configOf(t, "a", token))
	sign := withKey(t, s)
	for code, name := range map[string]string{"0x68": "CKR_KEY_FUNCTION_NOT_PERMITTED", "0x63": "CKR_KEY_TYPE_INCONSISTENT",
		"0x62": "CKR_KEY_SIZE_RANGE", "0x71": "CKR_MECHANISM_PARAM_INVALID"} {
		token.Rules.Set("C_SignInit return " + code)
		wantError(t, sign(), "hsm-refused", name, "token a", "acme/authorities/prod")
		token.Rules.Set()
		must(t, sign())
	}
	token.Rules.Set("C_GenerateKeyPair return 0x140")
	_, _, err := s.Generate(t.Context(), "", algorithm.P521, []byte("2"), "other")
	wantError(t, err, "hsm-generate", "CKR_CURVE_NOT_SUPPORTED")
	wantNeverReopened(t, s)
}

func TestNewKeysHaveOnlyTheUsagesThatTheyNeed(t *testing.T) {
	for name, rules := range map[string][]string{
		"in the template": nil,
		"one at a time":   {"C_GenerateKeyPair return 0x12 times=1", "C_GenerateKey return 0xd1 times=1"},
	} {
		t.Run(name, func(t *testing.T) {
			token := rudehsm.NewToken(t, "ca", "1234")
			token.Rules.Set(rules...)
			s := open(t, configOf(t, "a", token))
			for _, alg := range []algorithm.Key{algorithm.P384, algorithm.MLDSA65} {
				_, _, err := s.Generate(t.Context(), "", alg, []byte(alg), "csm key")
				must(t, err)
			}
			var usages []string
			for _, m := range regexp.MustCompile(`Usage: +(.*)`).FindAllStringSubmatch(tool(t, token, "--list-objects"), -1) {
				usages = append(usages, m[1])
			}
			slices.Sort(usages)
			if want := []string{"encrypt, decrypt", "sign", "verify"}; !slices.Equal(usages, want) {
				t.Errorf("usages %q, want %q", usages, want)
			}
		})
	}
}

func TestATokenWhoseStorageComesBackSignsAgain(t *testing.T) {
	for _, name := range []string{"a key that it signed with", "a key that it has not used yet"} {
		t.Run(name, func(t *testing.T) {
			token := rudehsm.NewToken(t, "ca", "1234")
			s := open(t, configOf(t, "a", token))
			public, _, err := s.Generate(t.Context(), "", algorithm.P384, []byte("1"), "ca")
			must(t, err)
			if strings.HasSuffix(name, "yet") {
				s = open(t, configOf(t, "a", token))
				await(t, s, "a", hsm.Ready)
			}
			objects := filepath.Join(token.Dir, "tokens")
			must(t, os.Rename(objects, objects+".away"))
			if _, err := s.SignNow(t.Context(), public, []byte("1"), digest[:], crypto.SHA384); err == nil {
				t.Fatal("it signed without its storage")
			}
			must(t, os.Rename(objects+".away", objects))
			_, err = s.Sign(t.Context(), public, []byte("1"), digest[:], crypto.SHA384)
			must(t, err)
		})
	}
}

func TestARefusedPINIsNotRepeatedAfterARestart(t *testing.T) {
	rudehsm.UseHelper(t)
	token, dir := rudehsm.NewToken(t, "ca", "1234"), t.TempDir()
	cfg := configOf(t, "a", token)
	sealer := hsm.Sealer{Token: cfg, Dir: dir, Log: slog.New(slog.DiscardHandler)}
	seal := func() error {
		_, err := sealer.Seal(keyring.NewSecret([]byte("secret")), nil)
		return err
	}
	token.Rules.Set("C_Login return PIN_INCORRECT")
	wantError(t, seal(), "seal-token", "CKR_PIN_INCORRECT")
	token.Rules.Set() // a second try would succeed
	wantError(t, seal(), "seal-token", "not tried again", filepath.Join(dir, "refused-pin.a"))
	s := openIn(t, dir, cfg)
	await(t, s, "a", hsm.Locked)
	must(t, s.Activate("a"))
	await(t, s, "a", hsm.Ready)
	must(t, seal())

	file := strings.TrimPrefix(string(cfg.PIN), "file:")
	write(t, file, "9999")
	await(t, openIn(t, dir, cfg), "a", hsm.Locked)
	wantError(t, seal(), "seal-token", "not tried again")
	write(t, file, "1234")
	must(t, seal())
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("%s is left after a login", left[0].Name())
	}
}

func TestATestSignsOnlyWithKeysOfCSM(t *testing.T) {
	token := rudehsm.NewToken(t, "ca", "1234")
	tool(t, token, "--keypairgen", "--key-type", "EC:secp384r1", "--label", "csm of another system", "--id", "02")
	s := open(t, configOf(t, "a", token))
	await(t, s, "a", hsm.Ready)
	other, err := algorithm.Generate(algorithm.P384, nil)
	must(t, err)
	elsewhere := keyring.HeldKey{Name: "in another token", Public: other.Public(), Reference: []byte("9")}
	knows(s, elsewhere)
	_, err = s.Test(t.Context(), "a", 0, 0)
	wantError(t, err, "no-key")

	public, _, err := s.Generate(t.Context(), "", algorithm.P521, []byte("1"), "ca")
	must(t, err)
	knows(s, elsewhere, keyring.HeldKey{Name: "own", Public: public, Reference: []byte("1")})
	if m, err := s.Test(t.Context(), "a", 0, 0); err != nil || m.Signatures != 1 || m.Algorithm != algorithm.P521 {
		t.Errorf("%+v, %v", m, err)
	}
}
