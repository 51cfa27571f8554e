// Package tier marks the tests that run only in `make test-full`. That command finds them by their calls of Full.
package tier

import (
	"os"
	"testing"
)

// Variable is set in the environment of the full tier.
const Variable = "CSM_TEST_FULL"

// Full skips the test outside the full tier.
func Full(t testing.TB) {
	t.Helper()
	if !IsFull() {
		t.Skip("runs in make test-full")
	}
}

// IsFull lets a test of any tier take more cases in the full one.
func IsFull() bool { return os.Getenv(Variable) != "" }
