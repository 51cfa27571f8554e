//go:build linux && components

package everyday

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
	"github.com/cassandra-security-manager/csm/test/harness/programs"
)

var record = flag.Bool("record", false, "run the scripts with the programs of the release, and save the results")

// scriptDir holds the scripts of the latest release, and their recordings.
var scriptDir = filepath.Join("testdata", released.Latest.Name())

func TestScriptsOfTheReleaseKeepWorking(t *testing.T) {
	scripts, err := filepath.Glob(filepath.Join(scriptDir, "*.txt"))
	if err != nil || len(scripts) == 0 {
		t.Fatalf("%s has no script (%v)", scriptDir, err)
	}

	for _, script := range scripts {
		stem := strings.TrimSuffix(script, ".txt")
		t.Run(filepath.Base(stem), func(t *testing.T) {
			if *record {
				recordScript(t, script, stem+".json")
				return
			}
			t.Parallel()
			checkScript(t, script, stem+".json")
		})
	}
}

func checkScript(t *testing.T, script, recording string) {
	recorded := readRecording(t, recording)

	results := runScript(t, programs.Dir(t), script)
	if !slices.EqualFunc(results, recorded, func(a, b result) bool { return a.Command == b.Command }) {
		t.Fatalf("%s has changed since it was recorded; run this test with -record", script)
	}

	for i, got := range results {
		checkResult(t, got, recorded[i])
	}
}

func readRecording(t *testing.T, path string) (recorded []result) {
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, json.Unmarshal(text, &recorded))
	return recorded
}

func checkResult(t *testing.T, got, want result) {
	t.Helper()
	if got.Exit != want.Exit {
		t.Errorf("%s: got exit code %d, want %d\n%s", got.Command, got.Exit, want.Exit, got.output)
	} else if _, lost := compareFields(got.Fields, want.Fields); len(lost) > 0 {
		t.Errorf("%s: lacks the fields %v\n%s", got.Command, lost, got.output)
	}
}

// recordScript runs a script twice, and omits the fields that only one run printed.
func recordScript(t *testing.T, script, recording string) {
	bin, err := released.Latest.Programs(t.Context(), "../../..")
	must(t, err)

	results := runScript(t, bin, script)
	for i, again := range runScript(t, bin, script) {
		r := &results[i]
		if again.Exit != r.Exit {
			t.Errorf("%s: got exit code %d, then %d\n%s\n%s", r.Command, r.Exit, again.Exit, r.output, again.output)
		}
		if r.Exit != 0 && !strings.HasSuffix(r.Command, "# may fail") { // a mistyped command would test nothing
			t.Errorf("%s: got exit code %d, want 0 or the comment \"# may fail\"\n%s", r.Command, r.Exit, r.output)
		}
		kept, _ := compareFields(again.Fields, r.Fields)
		r.Fields = strings.Join(kept, " ")
	}
	if t.Failed() {
		return
	}

	text, err := json.MarshalIndent(results, "", " ")
	must(t, err)
	must(t, os.WriteFile(recording, append(text, '\n'), 0o644))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
