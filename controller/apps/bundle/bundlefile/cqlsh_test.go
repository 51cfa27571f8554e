package bundlefile

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCqlshGetsTheVerifierWhateverTheArchiveHolds(t *testing.T) {
	t.Parallel()
	c, _ := contents()
	without := map[string][]byte{"cqlshrc": []byte("[ssl]\ncertfile = ./ca.crt\n")}

	for name, archive := range map[string][]byte{"with": must(Encode(c)), "without": must(Pack(c.CreateTime, without))} {
		dir := t.TempDir()
		got := must(WriteForCqlsh(archive, dir))

		config := string(must(os.ReadFile(got.Config)))
		if want := "path = " + dir + string(filepath.Separator) + "./" + cqlshVerifier; strings.Count(config, want) != 1 {
			t.Errorf("%s: got %s, want %q once", name, config, want)
		}
		if _, err := os.Stat(filepath.Join(filepath.SplitList(got.PythonPath)[0], "sitecustomize.py")); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
