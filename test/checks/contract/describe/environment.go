package describe

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

var variable = regexp.MustCompile(`"(CSM_[A-Z_]+)"`)

func environment(source string) ([]contract.Block, error) {
	names, err := Variables(source)
	b := contract.Block{Name: "environment"}
	for _, name := range names {
		b.Members = append(b.Members, contract.Member{Name: name})
	}
	return []contract.Block{b}, err
}

// Variables finds the environment variables that the programs look up by name. Those of tests are none.
func Variables(source string) ([]string, error) {
	found := map[string]bool{}
	for _, folder := range []string{"agent", "controller", "shared"} {
		err := filepath.WalkDir(filepath.Join(source, folder), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			for l := range strings.Lines(string(text)) {
				code, _, _ := strings.Cut(l, "//") // an example in a comment is none
				for _, m := range variable.FindAllStringSubmatch(code, -1) {
					found[m[1]] = !strings.HasPrefix(m[1], "CSM_TEST_")
				}
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	maps.DeleteFunc(found, func(_ string, ours bool) bool { return !ours })
	return slices.Sorted(maps.Keys(found)), nil
}
