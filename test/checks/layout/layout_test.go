// Package layout keeps the rule by which a newcomer finds the way: imports point down, and a feature is one folder and one line.
package layout

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/cassandra-security-manager/csm/"

// imports are the packages of a pattern with what they import, or with all that they depend on. Tests are left out.
func imports(t *testing.T, field string, patterns ...string) map[string][]string {
	t.Helper()
	c := exec.Command("go", append([]string{"list", "-f", "{{.ImportPath}} {{join ." + field + " \" \"}}"}, patterns...)...)
	c.Dir = "../../.."
	out, err := c.Output()
	if err != nil {
		t.Fatalf("go list %s: %v", strings.Join(patterns, " "), err)
	}
	all := map[string][]string{}
	for line := range strings.Lines(string(out)) {
		words := strings.Fields(line)
		all[strings.TrimPrefix(words[0], module)] = words[1:]
	}
	return all
}

// layers are the folders of controller/, from the top.
var layers = strings.Fields("cmd server web ops inventory apps fleet pki audit access ledger keys platform")

// depthOf returns the index in layers of a package below controller/, or -1.
func depthOf(path string) int {
	folder, _, _ := strings.Cut(strings.TrimPrefix(path, "controller/"), "/")
	return slices.Index(layers, folder)
}

func TestImportsPointDown(t *testing.T) {
	for path, all := range imports(t, "Imports", "./controller/...") {
		if depthOf(path) < 0 {
			t.Errorf("%s is in no layer: move it below one of %s", path, strings.Join(layers, ", "))
			continue
		}
		for _, i := range all {
			name := strings.TrimPrefix(i, module)
			if strings.HasPrefix(name, "controller/") && depthOf(name) < depthOf(path) {
				t.Errorf("%s imports %s from a higher layer: move the shared piece down, or declare an interface", path, name)
			}
		}
	}
}

// sharedLayers are the folders of shared/, from the top. Below them is only protocol/.
var sharedLayers = strings.Fields("cassandra pki term host config text backoff bounds region resource fault")

// libraryDepth orders what the programs share, from the top. It is -1 for a package of a program.
func libraryDepth(path string) int {
	switch folders := strings.Split(path, "/"); folders[0] {
	case "shared":
		return slices.Index(sharedLayers, folders[1])
	case "protocol":
		return len(sharedLayers)
	}
	return -1
}

func TestImportsOfLibrariesPointDown(t *testing.T) {
	for path, all := range imports(t, "Imports", "./shared/...", "./protocol/...") {
		if libraryDepth(path) < 0 {
			t.Errorf("%s is in no layer: move it below one of %s", path, strings.Join(sharedLayers, ", "))
		}
		if strings.HasSuffix(path, "test") { // helpers of tests use the harness
			continue
		}

		for _, i := range all {
			name, isOurs := strings.CutPrefix(i, module)
			if isOurs && libraryDepth(name) < libraryDepth(path) {
				t.Errorf("%s imports %s from a higher layer: move the shared piece down", path, name)
			}
		}
	}
}

func TestOnlyServerAndCsmListFeatures(t *testing.T) {
	lists := map[string]string{"api": "controller/server", "cli": "controller/cmd/csm/commands"}
	for path, all := range imports(t, "Imports", "./controller/...") {
		count := map[string]int{}
		for _, i := range all {
			name := i[strings.LastIndexByte(i, '/')+1:]
			for kind := range lists {
				if strings.HasPrefix(i, module+"controller/") && strings.HasSuffix(name, kind) && name != kind && name != "agentapi" {
					count[kind]++
				}
			}
		}
		for kind, n := range count {
			if n > 3 && path != lists[kind] { // a feature may build on another
				t.Errorf("%s knows the %s folders of %d features: list them in %s", path, kind, n, lists[kind])
			}
		}
	}
}

func TestCsmLinksNoStateMachine(t *testing.T) {
	for program, all := range imports(t, "Deps", "./controller/cmd/csm") {
		for _, i := range all {
			if strings.Contains(i, "hashicorp/raft") || strings.Contains(i, "sqlite") || i == module+"controller/platform/state" {
				t.Errorf("%s links %s", program, i)
			}
		}
	}
}
