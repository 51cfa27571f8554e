package documents

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	fileTable = regexp.MustCompile(`(?m)^\| File \| Content \|\n(\|.*\n)+`)
	firstCell = regexp.MustCompile(`(?m)^\|[^|]*`)
	codeSpan  = regexp.MustCompile("`([^`]+)`")
)

func TestAReadmeListsOnlyFilesThatExist(t *testing.T) {
	readmes, err := exec.Command("git", "ls-files", ":/*README.md").Output()
	if err != nil || len(readmes) == 0 {
		t.Fatalf("found no README: %v", err)
	}
	for readme := range strings.FieldsSeq(string(readmes)) {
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
