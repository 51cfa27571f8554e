package alert

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The patterns find the types that are literals in the source. Add a type that is composed at run time by hand.
func TestEachConditionHasAKnownType(t *testing.T) {
	t.Parallel()
	onlyObstacles := strings.Fields("released not-joined agent-revoked mode store-blocked")
	for _, in := range []struct{ folder, files, types string }{
		{"controller", `health\.Condition|newCondition\(`,
			`(?:Condition\{+Type: |\bc\.Type(?:, c\.\w+)* = |newCondition\(|newObstacle\(|Finding\{+|\badd\((?:[^"(\n]*, )?)"([a-z0-9]+(?:-[a-z0-9]+)*)"`},
		{"agent", ``,
			`(?:Code: "([a-z0-9-]+)", Severity: (?:Error|"error"|string\(cassandra.Error\))|(?:say\(Error, |\.block\w*\((?:s, )?)"([a-z0-9-]+)")`},
	} {
		files, types, found := regexp.MustCompile(in.files), regexp.MustCompile(in.types), 0
		err := filepath.WalkDir("../../../../"+in.folder, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			if !files.Match(source) {
				return err
			}
			for _, match := range types.FindAllStringSubmatch(string(source), -1) {
				kind := cmp.Or(match[1:]...)
				if found++; !slices.Contains(Types(), kind) && !slices.Contains(onlyObstacles, kind) {
					t.Errorf("%s reports the condition %s: add it to types.go", path, kind)
				}
			}
			return err
		})
		if err != nil || found < 30 {
			t.Errorf("%s: found %d types: %v", in.folder, found, err)
		}
	}
}
