//go:build linux

package vaulttest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"

	"github.com/cassandra-security-manager/csm/test/harness/process"
)

// Version is the version of Vault that the tests install.
const Version = "2.0.1"

// program returns the path of Vault. It looks in build/tools, then in PATH. Failing that, it installs Vault from
// conda-forge into build/tools with micromamba.
var program = sync.OnceValues(func() (string, error) {
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}").Output()
	if err != nil {
		return "", fmt.Errorf("finding the module: %w", err)
	}
	tools := filepath.Join(strings.TrimSpace(string(out)), "build", "tools")

	unlock, err := process.Lock(filepath.Join(tools, "vault.lock"))
	if err != nil {
		return "", err
	}
	defer unlock()

	path := filepath.Join(tools, "vault-"+Version)
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	if found, err := exec.LookPath("vault"); err == nil {
		return found, nil
	}
	return path, install(path)
})

// install installs the program at path and removes the rest of the installation.
func install(path string) error {
	mamba, err := exec.LookPath("micromamba")
	if err != nil {
		return errors.New("there is no program vault: install it from developer.hashicorp.com/vault/install, or install micromamba, with which the tests get it")
	}
	dir, err := os.MkdirTemp(filepath.Dir(path), "vault-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	c := exec.Command(mamba, "create", "-y", "-q", "-p", filepath.Join(dir, "env"), "-c", "conda-forge", "vault="+Version)
	c.Env = append(os.Environ(), "MAMBA_ROOT_PREFIX="+filepath.Join(dir, "root"))
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("installing vault %s: %w\n%s", Version, err, out)
	}
	return os.Rename(filepath.Join(dir, "env", "bin", "vault"), path)
}
