package contract

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/test/harness/gobuild"
)

const (
	folder     = "test/checks/contract"
	controller = "controller/cmd/csm-controller"
)

// Describe writes down what the source tree under dir promises: a text for each surface, by the name of its file. The tree may
// be that of another commit; tool is the tree that holds this package.
func Describe(tool, dir string) (map[string]string, error) {
	scratch, err := os.MkdirTemp("", "contract")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	overlay := filepath.Join(scratch, "overlay.json")
	if err := writeOverlay(overlay, tool, dir); err != nil {
		return nil, err
	}
	var said bytes.Buffer
	run := exec.Command("go", "run", "-tags", "contract", "-overlay", overlay, "./"+controller, scratch, dir,
		filepath.Join(tool, folder, "examples"))
	run.Dir, run.Stdout, run.Stderr = dir, &said, &said
	run.Env = gobuild.Env()
	if err := run.Run(); err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", strings.Join(run.Args[:6], " "), err, said.String())
	}
	out := map[string]string{}
	for _, s := range Surfaces {
		text, err := os.ReadFile(filepath.Join(scratch, s.File))
		if err != nil {
			return nil, err
		}
		out[s.File] = string(text)
	}
	return out, nil
}

// writeOverlay lays this package into the tree, and the program that describes it into the package of csm-controller.
func writeOverlay(path, tool, dir string) error {
	replace := map[string]string{filepath.Join(dir, controller, "contract.go"): filepath.Join(tool, folder, "describe/program/main.go")}

	err := filepath.WalkDir(filepath.Join(tool, folder), func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || filepath.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			return err
		}
		rel, err := filepath.Rel(tool, file)
		replace[filepath.Join(dir, rel)] = file
		return err
	})
	if err != nil {
		return err
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}
