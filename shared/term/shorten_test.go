package term

import (
	"bytes"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestAnErrorFitsOnAScreen(t *testing.T) {
	for name, middle := range map[string]string{
		"one long line":   strings.Repeat("ü", 100_000),
		"many short ones": strings.Repeat("x\n", 5000),
		"many long ones":  strings.Repeat(strings.Repeat("x", 100)+"\n", 50),
	} {
		var out bytes.Buffer
		g := (&Global{Err: &out, Output: "table"}).fill()
		err := fault.New(fault.Invalid, "big", "cannot read %s: the cause", middle).Do("try %s again", middle)
		g.Fail(err)
		rows := 0
		for line := range strings.Lines(out.String()) {
			rows += (utf8.RuneCountInString(line) + 78) / 80
		}
		if rows > 23 || !utf8.Valid(out.Bytes()) {
			t.Errorf("%s: %d rows:\n%s", name, rows, &out)
		}
		for _, want := range []string{"error: cannot read", "the cause", "-v shows them", "again"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%s: %q is missing:\n%s", name, want, &out)
			}
		}
		out.Reset()
		g.Verbose = true
		if g.Fail(err); out.Len() < 2*len(middle) {
			t.Errorf("%s: -v shows only %d bytes", name, out.Len())
		}
	}
}
