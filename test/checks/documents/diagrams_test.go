package documents

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEachDiagramIsDrawnFromItsPresentSource(t *testing.T) {
	sources, err := filepath.Glob("../../../docs/images/*.dot")
	if err != nil || len(sources) == 0 {
		t.Fatalf("got %d diagrams and error %v, want some", len(sources), err)
	}

	for _, name := range sources {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}

		drawn, err := os.ReadFile(strings.TrimSuffix(name, ".dot") + ".svg")
		if err != nil || !strings.Contains(string(drawn), fmt.Sprintf("%x", sha256.Sum256(source))) {
			t.Errorf("the picture of %s is missing or outdated: run `make diagrams`", filepath.Base(name))
		}
	}
}
