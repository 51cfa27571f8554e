package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAControllersHostIsNotAdvisedATrial(t *testing.T) {
	for config, wantTrial := range map[string]bool{"name: csm2\nadvertise: 10.0.0.2\n": false, "# advertise: csm1.example\n": true} {
		path := filepath.Join(t.TempDir(), "controller.yaml")
		if err := os.WriteFile(path, []byte(config), 0o600); err != nil {
			t.Fatal(err)
		}

		got := loginAdvice(path)
		if strings.Contains(got, "trial") != wantTrial || !strings.Contains(got, "csm-controller admin add") {
			t.Errorf("with %q: got %q, want admin add, and a trial: %t", config, got, wantTrial)
		}
	}
}
