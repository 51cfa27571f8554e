package systemd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/host/atomicfile"
)

// DropIn is a file that adds settings to a unit. With an empty Text, the file must not exist.
type DropIn struct {
	Unit, Name, Text string
	// Environment goes into a file that only root reads, at EnvironmentPath. Every user can see the values of Environment= lines.
	Environment map[string]string
}

// Path returns the place of the file.
func (d DropIn) Path() string { return "/etc/systemd/system/" + d.Unit + ".d/" + d.Name + ".conf" }

// EnvironmentPath returns the file that Text must name in EnvironmentFile=.
func (d DropIn) EnvironmentPath() string { return strings.TrimSuffix(d.Path(), ".conf") + ".env" }

// escapes are those of a value in double quotes (systemd.exec(5), EnvironmentFile=).
var escapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "`", "\\`", `$`, `\$`)

type file struct {
	path, text string
	mode       fs.FileMode
}

func (d DropIn) files() []file {
	var variables strings.Builder
	for _, name := range slices.Sorted(maps.Keys(d.Environment)) {
		fmt.Fprintf(&variables, "%s=\"%s\"\n", name, escapes.Replace(d.Environment[name]))
	}
	return []file{{d.EnvironmentPath(), variables.String(), 0o600}, {d.Path(), d.Text, 0o644}}
}

// Differs reports whether Write would change a file.
func (d DropIn) Differs() bool {
	return slices.ContainsFunc(d.files(), func(f file) bool {
		present, _ := os.ReadFile(f.path) // a missing file is empty
		return string(present) != f.text
	})
}

// Write stores or removes the files, and has systemd read them.
func (d DropIn) Write(ctx context.Context) error {
	for _, f := range d.files() {
		if err := f.write(); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("write %s: %w", f.path, err)
		}
	}

	_, err := Run(ctx, "daemon-reload")
	return err
}

func (f file) write() error {
	if f.text == "" {
		return os.Remove(f.path)
	}
	if err := os.MkdirAll(filepath.Dir(f.path), 0o755); err != nil {
		return err
	}
	return atomicfile.Replace(f.path, []byte(f.text), f.mode)
}
