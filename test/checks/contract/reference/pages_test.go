//go:build components

package reference_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/test/checks/contract/reference"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

func TestTheBrowserKnowsTheScreenOfEachRemedy(t *testing.T) {
	want, err := reference.Screens(root)
	if err != nil {
		t.Fatal(err)
	}
	checkCurrent(t, "controller/web/src/ui/remedy/screens.json", want)
}

// checkCurrent compares a generated file, or writes it with -update.
func checkCurrent(t *testing.T, name, want string) {
	t.Helper()
	path := filepath.Join(root, name)
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if have, _ := os.ReadFile(path); string(have) != want {
		t.Errorf("%s is outdated: run `make generate`", name)
	}
}

func TestTheGeneratedPagesAreCurrent(t *testing.T) {
	commands := func(program string) func(string) (string, error) {
		return func(string) (string, error) {
			dir := t.TempDir()
			if err := exec.Command(filepath.Join(programs.Dir(t), program), "manual", "--markdown", dir).Run(); err != nil {
				return "", err
			}
			page, err := os.ReadFile(filepath.Join(dir, program+".md"))
			return string(page), err
		}
	}
	for name, generate := range map[string]func(root string) (string, error){
		"csm.md":            commands("csm"),
		"csm-controller.md": commands("csm-controller"),
		"csm-agent.md":      commands("csm-agent"),
		"conditions.md":     reference.Conditions,
		"metrics.md":        reference.Metrics,
		"reasons.md":        reference.Reasons,
		"rest.md": func(string) (string, error) {
			doc, err := server.OpenAPI()
			if err != nil {
				return "", err
			}
			return reference.Operations(doc)
		},
	} {
		want, err := generate(root)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		checkCurrent(t, "docs/reference/"+name, want)
	}
}
