package term

import (
	"cmp"
	"strings"
	"testing"
)

func TestTablesFitTheTerminal(t *testing.T) {
	table := &Table{Columns: []Column{{Name: "NODE"}, {Name: "STATE"}, {Name: "WHY"}}}
	table.Add("prod/n1", "stopped", "Cassandra is stopped, so run `csm why prod/n1` first")
	table.Add("prod/n2", "running")

	for width, want := range map[int]string{
		0: `
NODE     STATE    WHY
prod/n1  stopped  Cassandra is stopped, so run 'csm why prod/n1' first
prod/n2  running  -
`,
		56: `
NODE     STATE    WHY
prod/n1  stopped  Cassandra is stopped, so run
                  'csm why prod/n1' first
prod/n2  running  -
`,
		40: `
NODE     STATE
prod/n1  stopped
  why: Cassandra is stopped, so run
       'csm why prod/n1' first
prod/n2  running
`,
	} {
		var out strings.Builder
		if err := table.write(&out, false, false, width); err != nil {
			t.Fatal(err)
		}

		if got := "\n" + strings.ReplaceAll(out.String(), "`", "'"); got != want {
			t.Errorf("width %d: got %s\nwant %s", width, got, want)
		}
	}
}

func TestProseWrapsExceptWhatIsCopied(t *testing.T) {
	for text, want := range map[string]string{
		"  do:  start the agent on that node":           "  do:  start the agent on that\n       node",
		"set `cql` there, or run `csm why n1 -c p`":     "set `cql` there, or run\n`csm why n1 -c p`",
		"next: csm node renew prod/n1 --wait":           "",
		"keytool -importcert -file root.pem -alias csm": "",
		"ssh-ed25519 " + strings.Repeat("A", 68):        "",
	} {
		if got, want := fillProse(text, 30), cmp.Or(want, text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
