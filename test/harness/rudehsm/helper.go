package rudehsm

import (
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// UseHelper builds csm-pkcs11, which needs cgo, and puts it on the path of the tests and of what they start.
func UseHelper(t testing.TB) {
	t.Helper()
	if err := helper(); err != nil {
		t.Fatal(err)
	}
}

var helper = sync.OnceValue(func() error {
	cache, err := os.UserCacheDir()
	if err != nil {
		return err
	}
	module, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return err
	}
	dir := filepath.Join(cache, "csm-test", fmt.Sprintf("bin-%x", crc32.ChecksumIEEE(module))) // checkouts do not share it
	c := exec.Command("go", "build", "-o", filepath.Join(dir, "csm-pkcs11"),
		"github.com/cassandra-security-manager/csm/controller/cmd/csm-pkcs11")
	c.Env = append(os.Environ(), "CGO_ENABLED=1")
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("building csm-pkcs11 (it needs gcc): %w\n%s", err, out)
	}
	return os.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
})
