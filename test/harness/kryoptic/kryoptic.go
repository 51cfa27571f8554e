// Package kryoptic gives tests a token of PKCS#11 3.2 that makes post-quantum keys, which SoftHSM does not. It is built
// from its crate at the first use, which takes minutes, so only tests behind CSM_TEST_FULL use it. They fail where it
// cannot be built.
package kryoptic

import (
	"crypto/sha256"
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

//go:embed build.sh mkdef.pl
var source embed.FS

// Token is a fresh token in a temporary folder.
type Token struct {
	Label, PIN string
	// Module is the PKCS#11 library, and Env the variables (NAME=value) that a process needs to use the token through it.
	Module string
	Env    []string
}

// NewToken creates a token in a folder of the test.
func NewToken(t testing.TB, label, pin string) *Token {
	t.Helper()
	module, err := build()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	conf := filepath.Join(dir, "kryoptic.conf")
	text := fmt.Sprintf("[[slots]]\nslot = 0\ndbtype = \"sqlite\"\ndbargs = %q\n", filepath.Join(dir, "token.sql"))
	if err := os.WriteFile(conf, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	token := &Token{Label: label, PIN: pin, Module: module, Env: []string{"KRYOPTIC_CONF=" + conf}}
	for _, args := range [][]string{
		{"--init-token", "--label", label, "--so-pin", "so-" + pin},
		{"--init-pin", "--login", "--login-type", "so", "--so-pin", "so-" + pin, "--pin", pin},
	} {
		c := exec.Command("pkcs11-tool", append([]string{"--module", module, "--slot-index", "0"}, args...)...)
		// pkcs11-tool is linked with the OpenSSL of the system, which may be too old for kryoptic.
		c.Env = append(append(os.Environ(), "LD_LIBRARY_PATH="+filepath.Join(filepath.Dir(module), "openssl/lib")), token.Env...)
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("creating a token of kryoptic (apt-get install opensc): %v\n%s", err, out)
		}
	}
	return token
}

// build gives the path of the library, in the user's cache folder.
var build = sync.OnceValues(func() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	script, err := source.ReadFile("build.sh")
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "csm-test", fmt.Sprintf("kryoptic-%x", sha256.Sum256(script))[:17])
	work, err := os.MkdirTemp("", "kryoptic-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work)
	if err := os.CopyFS(work, source); err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	// The tests of several packages may ask at once.
	if out, err := exec.Command("flock", dir, "bash", filepath.Join(work, "build.sh"), dir).CombinedOutput(); err != nil {
		return "", fmt.Errorf("building kryoptic (`make setup` installs its tools): %w\n%s", err, out[max(0, len(out)-4000):])
	}
	return filepath.Join(dir, "libkryoptic_pkcs11.so"), nil
})
