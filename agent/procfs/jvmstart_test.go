package procfs_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/procfs"
)

func TestAJVMStartsAfterTheScriptThatBecameIt(t *testing.T) {
	// The host has been up for ten hours, and process 70 for nine.
	for name, c := range map[string]struct {
		program string
		// threads holds the hour in which each thread began.
		threads map[int]int
		wantAge time.Duration
	}{
		"its oldest thread counts":  {"java", map[int]int{70: 1, 99: 3, 100: 5}, 7 * time.Hour},
		"the JVM has not begun yet": {"java", map[int]int{70: 1}, 0},
		"the threads are hidden":    {"java", nil, 9 * time.Hour},
		"another program":           {"sleep", map[int]int{70: 1}, 9 * time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			stat := func(hour int) string { return fmt.Sprint("70 (java)", strings.Repeat(" 0", 19), " ", hour*360000) }
			files := map[string]string{"uptime": "36000.00 0.00\n", "70/stat": stat(1), "70/comm": c.program + "\n"}
			for thread, hour := range c.threads {
				files[fmt.Sprintf("70/task/%d/stat", thread)] = stat(hour)
			}

			table := t.TempDir()
			for name, text := range files {
				path := filepath.Join(table, name)
				if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}

			started, id := procfs.Table(table).Process(70).JVMStart()
			if got := time.Since(started).Round(time.Hour); got != c.wantAge {
				t.Errorf("age: got %s, want %s", got, c.wantAge)
			}
			if want := "70/360000"; id != want {
				t.Errorf("ID: got %q, want %q, which a saved step knows", id, want)
			}
		})
	}
}
