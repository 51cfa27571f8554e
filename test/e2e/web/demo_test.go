//go:build linux && components

package web

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/cassandra-security-manager/csm/test/harness/browser"
	"github.com/cassandra-security-manager/csm/test/harness/manual"
	"github.com/cassandra-security-manager/csm/test/harness/process"
	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

const checkout = "../../.."

var lastLines = regexp.MustCompile(`Browser: https://([^/]+)(\S+)\ncqlsh: +(.*)\n`)

// TestScreenshotsOfTheDemonstration uses what `make run` offers at its end. It is a part of `make screenshots`.
func TestScreenshotsOfTheDemonstration(t *testing.T) {
	tier.Full(t)
	cqlsh := filepath.Join(thirdparty.Python(t, "cqlsh==6.2.2", "cassandra-driver==3.30.1"), "bin", "cqlsh")

	demo, err := process.Start(process.Spec{Name: "make run", Path: "make", Args: []string{"run", "STAY=1"}, Dir: checkout,
		Log: filepath.Join(t.TempDir(), "log")})
	must(t, err)
	t.Cleanup(demo.Kill)
	must(t, demo.Settle(t.Context(), time.Second, func() bool { return lastLines.MatchString(demo.Tail(3) + "\n") }))

	_, lesson, _ := strings.Cut(demo.Tail(100)+"\n", "\n\n")
	t.Log(lesson)
	checkLesson(t, lesson)

	offered := lastLines.FindStringSubmatch(lesson)
	dir := cmp.Or(os.Getenv("CSM_SCREENSHOTS"), t.TempDir())
	out, err := browser.Script{Dir: ".", Args: []string{"demo.mjs"}, Env: []string{"CSM_ADDRESS=" + offered[1], "CSM_LINK=" + offered[2],
		"CSM_SCREENSHOTS=" + dir}}.Run(t.Context())
	if err != nil {
		t.Fatalf("follow the link: %v\n%s", err, out)
	}

	shell := exec.CommandContext(t.Context(), "sh", "-c", offered[3]+" --cqlsh "+cqlsh+" -- -e 'SELECT * FROM shop.counts'")
	shell.Dir = checkout
	if out, err := shell.CombinedOutput(); err != nil || !strings.Contains(string(out), "(4 rows)") {
		t.Errorf("%s: got %v and %q, want the application's four rows", offered[3], err, out)
	}
	must(t, demo.Stop(t.Context()))
}

// checkLesson checks the size of the output, and that it has each line of the README's excerpt, whatever the numbers and gaps.
func checkLesson(t *testing.T, lesson string) {
	if got := strings.Count(lesson, "\n"); got > 55 {
		t.Errorf("got %d lines, want about 50", got)
	}
	for line := range strings.SplitSeq(lesson, "\n") {
		if got := utf8.RuneCountInString(line); got > 100 {
			t.Errorf("%q: got %d columns, want at most 100", line, got)
		}
	}

	numbers := regexp.MustCompile(`\d\w*`)
	for line := range strings.Lines(manual.Read(t, "../README.md").Blocks("text")[0].Text) {
		want := numbers.ReplaceAllString(strings.Trim(line, " …\n"), "0")
		pattern := regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(want), "…", ".*"))
		if !pattern.MatchString(numbers.ReplaceAllString(lesson, "0")) {
			t.Errorf("the README shows %q, which the demonstration did not print", line)
		}
	}
}
