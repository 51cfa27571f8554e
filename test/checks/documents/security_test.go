package documents

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestEachSecurityRiskNamesTestsThatExist(t *testing.T) {
	const root = "../../.."
	exists := map[string]bool{}
	declaration := regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	for _, dir := range []string{"controller", "test"} {
		err := filepath.WalkDir(filepath.Join(root, dir), func(path string, d fs.DirEntry, err error) error {
			if err == nil && d.Name() == "node_modules" {
				return fs.SkipDir
			}
			if err != nil || !strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			for _, m := range declaration.FindAllSubmatch(source, -1) {
				exists[string(m[1])] = true
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	page, err := os.ReadFile(filepath.Join(root, "docs/internals/security.md"))
	if err != nil {
		t.Fatal(err)
	}
	risks := strings.Split(string(page), "\n## API")[1:]
	if len(risks) != 10 {
		t.Errorf("the page answers %d risks", len(risks))
	}
	for i, risk := range risks {
		named := regexp.MustCompile("`(Test\\w+)`").FindAllStringSubmatch(risk, -1)
		if len(named) == 0 {
			t.Errorf("risk %d names no test", i+1)
		}
		for _, m := range named {
			if !exists[m[1]] {
				t.Errorf("risk %d names %s, which does not exist", i+1, m[1])
			}
		}
	}
}
