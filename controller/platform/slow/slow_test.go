package slow

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestEachPatternNamesOneOperation(t *testing.T) {
	document, err := os.ReadFile("../../../protocol/rest/openapi.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var matched []string
	for line := range strings.Lines(string(document)) {
		if path := strings.TrimSuffix(strings.TrimSpace(line), ":"); Is("POST", path) {
			matched = append(matched, path)
		}
	}
	if len(matched) != len(writes) {
		t.Errorf("got the paths %q, want one for each of %q", matched, writes)
	}
	if slices.ContainsFunc(matched, func(path string) bool { return Is("GET", path) }) {
		t.Error("got a slow GET, want none")
	}
}
