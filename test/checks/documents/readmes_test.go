package documents

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	fileTable = regexp.MustCompile(`(?m)^\| File \| Content \|\n(\|.*\n)+`)
	firstCell = regexp.MustCompile(`(?m)^\|[^|]*`)
	codeSpan  = regexp.MustCompile("`([^`]+)`")
)

// allReadmes returns the text of each README by its path.
func allReadmes(t *testing.T) map[string]string {
	t.Helper()
	readmes := map[string]string{}
	err := filepath.WalkDir("../../..", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "build", "node_modules"}, entry.Name()):
			return fs.SkipDir
		case entry.Name() == "README.md":
			text, err := os.ReadFile(path)
			readmes[path] = string(text)
			return err
		}
		return nil
	})
	if err != nil || len(readmes) == 0 {
		t.Fatalf("found no README: %v", err)
	}
	return readmes
}

func TestEachLinkOfAReadmeLeadsSomewhere(t *testing.T) {
	for readme, text := range allReadmes(t) {
		for _, link := range brokenLinks(readme, text) {
			t.Errorf("%s links to %s, which does not exist", readme, link)
		}
	}
}

func TestAReadmeListsOnlyFilesThatExist(t *testing.T) {
	for readme, text := range allReadmes(t) {
		cells := strings.Join(firstCell.FindAllString(fileTable.FindString(text), -1), "")
		for _, name := range codeSpan.FindAllStringSubmatch(cells, -1) {
			if found, _ := filepath.Glob(filepath.Join(filepath.Dir(readme), name[1])); len(found) == 0 {
				t.Errorf("%s lists %s, which does not exist", readme, name[1])
			}
		}
	}
}
