package node

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestEachKeptFileIsListedOnceAndOnlyIfItExists(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"cassandra.yaml", "cassandra.yaml.csm-way-back", ".csm-node.p12.old", "node.p12"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	var files fileList
	files.add("store", filepath.Join(dir, "node.p12"), filepath.Join(dir, "missing.p12"), "")
	files.add("note", notesIn([]string{dir, dir, "."})...)

	var got []string
	for _, f := range files {
		got = append(got, f.Purpose+" "+filepath.Base(f.Path))
	}
	if want := []string{"store node.p12", "note .csm-node.p12.old", "note cassandra.yaml.csm-way-back"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
