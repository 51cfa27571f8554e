// Package rudehsm gives tests an HSM that misbehaves on command: a SoftHSM token behind a PKCS#11 module that fails,
// delays or hangs calls as a rules file says. README.md describes the rules.
package rudehsm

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

// SoftHSM is where Debian's package softhsm2 puts the real module.
const SoftHSM = "/usr/lib/softhsm/libsofthsm2.so"

//go:embed *.c *.h
var source embed.FS

var flags = []string{"-std=c11", "-D_POSIX_C_SOURCE=200809L", "-Wall", "-Wextra", "-Werror", "-O2", "-g", "-fPIC",
	"-shared", "-fvisibility=hidden"}

// Build returns the path of the module, for the client under test to load. It compiles the module unless the user's
// cache folder has it. The test fails if gcc or SoftHSM is missing.
func Build(t testing.TB) string {
	t.Helper()
	if _, err := os.Stat(SoftHSM); err != nil {
		t.Fatalf("SoftHSM is missing (apt-get install softhsm2): %v", err)
	}
	path, err := Module()
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Module is Build for programs that are no tests.
var Module = sync.OnceValues(func() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	files, err := source.ReadDir(".")
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	fmt.Fprintln(sum, flags)
	for _, f := range files {
		text, err := source.ReadFile(f.Name())
		if err != nil {
			return "", err
		}
		fmt.Fprintln(sum, f.Name(), len(text))
		sum.Write(text)
	}
	module := filepath.Join(cache, "csm-test", fmt.Sprintf("rudehsm-%x.so", sum.Sum(nil)[:8]))
	if _, err := os.Stat(module); err == nil {
		return module, nil
	}
	return module, compile(module)
})

// compile writes the module under its name only when it is complete, because other processes may look for it.
func compile(module string) error {
	if _, err := exec.LookPath("gcc"); err != nil {
		return fmt.Errorf("gcc is missing (apt-get install gcc libc6-dev): %w", err)
	}
	if err := os.MkdirAll(filepath.Dir(module), 0o755); err != nil {
		return err
	}
	work, err := os.MkdirTemp(filepath.Dir(module), "build-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	if err := os.CopyFS(work, source); err != nil {
		return err
	}
	c := exec.Command("gcc", append(flags, "-o", "module.so", "rude.c", "rules.c", "sessions.c", "-ldl", "-pthread")...)
	c.Dir = work
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("compiling the module: %w\n%s", err, out)
	}
	return os.Rename(filepath.Join(work, "module.so"), module)
}
