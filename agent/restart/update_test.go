//go:build unix

package restart

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAnEditBetweenTheReadAndTheRenameStays(t *testing.T) {
	for name, c := range map[string]struct {
		edits         int
		want, wantErr string
	}{
		"once":      {1, "first\noperator\ncsm\n", ""},
		"each time": {maxUpdates, "first\n" + strings.Repeat("operator\n", maxUpdates), "keeps changing"},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "cassandra.yaml")
			if err := os.WriteFile(path, []byte("first\n"), 0o600); err != nil {
				t.Fatal(err)
			}

			err := update(path, func(present []byte) (_ []byte, err error) {
				if c.edits--; c.edits >= 0 {
					err = os.WriteFile(path, []byte(string(present)+"operator\n"), 0o600)
				}
				return []byte(string(present) + "csm\n"), err
			})

			if (err == nil) != (c.wantErr == "") || !strings.Contains(describe(err), c.wantErr) {
				t.Errorf("error: got %v, want %q", err, c.wantErr)
			}
			if got, _ := os.ReadFile(path); string(got) != c.want {
				t.Errorf("file: got %q, want %q", got, c.want)
			}
		})
	}
}
