package setup

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestAnEditedFileMayCountInDays(t *testing.T) {
	path := filepath.Join(t.TempDir(), "agent.yaml")
	if err := os.WriteFile(path, []byte("scan:\n  every: 1d12h\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	d, err := readDocument(path)
	if err != nil {
		t.Fatal(err)
	}
	d.set(d.top(), "mode", "observe")
	if c, err := d.parse(); err != nil || c.Scan.Every != 36*time.Hour || c.Mode != "observe" {
		t.Errorf("every %s, mode %s: %v", c.Scan.Every, c.Mode, err)
	}
}
