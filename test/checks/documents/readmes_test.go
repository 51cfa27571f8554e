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

func TestAReadmeListsOnlyFilesThatExist(t *testing.T) {
	var readmes []string
	err := filepath.WalkDir("../../..", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", "build", "node_modules"}, entry.Name()):
			return fs.SkipDir
		case entry.Name() == "README.md":
			readmes = append(readmes, path)
		}
		return nil
	})
	if err != nil || len(readmes) == 0 {
		t.Fatalf("found no README: %v", err)
	}

	for _, readme := range readmes {
		text, err := os.ReadFile(readme)
		if err != nil {
			t.Fatal(err)
		}
		cells := strings.Join(firstCell.FindAllString(fileTable.FindString(string(text)), -1), "")
		for _, name := range codeSpan.FindAllStringSubmatch(cells, -1) {
			if found, _ := filepath.Glob(filepath.Join(filepath.Dir(readme), name[1])); len(found) == 0 {
				t.Errorf("%s lists %s, which does not exist", readme, name[1])
			}
		}
	}
}
