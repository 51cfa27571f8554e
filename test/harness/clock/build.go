package clock

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/test/harness/gobuild"
)

//go:embed shift.go.txt
var shiftSource string

// edits lists, for each file of package time, a text and its replacement.
var edits = map[string][][2]string{
	"time.go": {
		{"func Now() Time {\n\tsec, nsec, mono := runtimeNow()\n", "func Now() Time {\n\tsec, nsec, mono := testNow()\n"},
		{"runtimeNano()-startNano", "testNano()-startNano"},
		{"\t_ \"unsafe\" // for go:linkname\n", "\t\"sync\"\n\t\"sync/atomic\"\n\t\"syscall\"\n\t\"unsafe\"\n"},
	},
	"sleep.go": {
		{"\treturn stopTimer(t)", "\treturn stopTimer(testTrack(t, 0, 0))"},
		{"\tt.C = c\n\treturn t", "\tt.C = c\n\treturn testTrack(t, d, 0)"},
		{"return resetTimer(t, w, 0)", "return resetTimer(testTrack(t, d, 0), w, 0)"},
		{"return newTimer(when(d), 0, goFunc, f, nil)", "return testTrack(newTimer(when(d), 0, goFunc, f, nil), d, 0)"},
	},
	"tick.go": {
		{"\tt.C = c\n", "\tt.C = c\n\ttestTrack((*Timer)(unsafe.Pointer(t)), d, d)\n"},
		{"stopTimer((*Timer)(unsafe.Pointer(t)))", "stopTimer(testTrack((*Timer)(unsafe.Pointer(t)), 0, 0))"},
		{"resetTimer((*Timer)(unsafe.Pointer(t)), when", "resetTimer(testTrack((*Timer)(unsafe.Pointer(t)), d, d), when"},
	},
}

// Build builds packages into a folder. The first build compiles everything again; the cache keeps it.
func Build(dir string, packages ...string) error {
	work, err := os.MkdirTemp("", "csm-test-clock")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	overlay, err := writeOverlay(work)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	args := []string{"build", "-ldflags=-s -w", "-overlay", overlay, "-o", dir + string(filepath.Separator)}
	cmd := exec.Command("go", append(args, packages...)...)
	cmd.Env = gobuild.Env()
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build with a shifted clock: %w: %s", err, out)
	}
	return nil
}

// writeOverlay writes the edited files of package time into a folder, and returns the file for `go build -overlay`.
func writeOverlay(work string) (string, error) {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return "", err
	}
	replace := map[string]string{}
	for name, pairs := range edits {
		file := filepath.Join(strings.TrimSpace(string(root)), "src", "time", name)
		source, err := os.ReadFile(file)
		if err != nil {
			return "", err
		}
		text := string(source)
		for _, pair := range pairs {
			if !strings.Contains(text, pair[0]) {
				return "", fmt.Errorf("%s of this Go lacks %q: update test/harness/clock", file, pair[0])
			}
			text = strings.ReplaceAll(text, pair[0], pair[1])
		}
		if name == "time.go" {
			text += shiftSource
		}
		replace[file] = filepath.Join(work, name)
		if err := os.WriteFile(replace[file], []byte(text), 0o600); err != nil {
			return "", err
		}
	}
	doc, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	overlay := filepath.Join(work, "overlay.json")
	return overlay, os.WriteFile(overlay, doc, 0o600)
}
