package cli

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestAControllersHostIsNotAdvisedATrial(t *testing.T) {
	present, missing := t.TempDir(), filepath.Join(t.TempDir(), "missing")

	if got := loginAdvice(missing, present); strings.Contains(got, "trial") || !strings.Contains(got, "csm-controller admin add") {
		t.Errorf("on a controller's host: got %q, want admin add and no trial", got)
	}
	if got := loginAdvice(missing); !strings.Contains(got, "trial") {
		t.Errorf("on another host: got %q, want the trial", got)
	}
}
