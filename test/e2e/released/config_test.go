//go:build linux && components

package released_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestConfigurationsOfTheReleaseAreGood lets both programs check each file: the release shows that the file was good,
// today that it still is. The files with every key hold all that the release knew, since an unknown key is an error.
func TestConfigurationsOfTheReleaseAreGood(t *testing.T) {
	t.Parallel()

	files, err := filepath.Glob("testdata/config/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatal("no configurations", err)
	}
	for _, f := range files {
		program := "csm-controller"
		if strings.HasPrefix(filepath.Base(f), "agent") {
			program = "csm-agent"
		}
		for who, bin := range map[string]string{"the release": old(t), "today": today(t)} {
			if out, err := exec.CommandContext(t.Context(), filepath.Join(bin, program), "config", "check",
				f).CombinedOutput(); err != nil {
				t.Errorf("%s refuses %s: %v\n%s", who, f, err, out)
			}
		}
	}
}
