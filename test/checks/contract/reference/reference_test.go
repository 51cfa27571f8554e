package reference_test

import (
	"flag"
	"os"
	"strings"
	"testing"

	agent "github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/test/checks/contract/reference"
)

var update = flag.Bool("update", false, "write the tables of docs/reference/configuration.md")

const (
	root    = "../../../.."
	path    = root + "/docs/reference/configuration.md"
	command = "go test ./test/checks/contract/reference -update"
)

// required are the keys that a program misses in an empty file.
func required(check func(*config.Problems)) (out []string) {
	p := &config.Problems{}
	check(p)
	for _, x := range p.List() {
		out = append(out, x.Key)
	}
	return out
}

func TestTheReferenceOfTheConfigurationIsThatOfTheCode(t *testing.T) {
	a, c := agent.Defaults(), settings.DefaultConfig()
	checked := c // Check fills in what follows from other keys
	text := read(t)
	for _, x := range []struct {
		name     string
		defaults any
		required []string
	}{
		{"agent.yaml", a, required(a.ForRun)},
		{"controller.yaml", c, required(checked.Check)},
	} {
		table, err := reference.Table(root, x.defaults, x.required)
		if err != nil {
			t.Fatal(err)
		}
		for row := range strings.Lines(table) {
			if strings.HasSuffix(row, "|  |\n") {
				t.Errorf("%s: the field has no comment that says what it means: %s", x.name, row)
			}
		}
		begin, end := "<!-- "+x.name+": written by `"+command+"` -->\n", "<!-- end of "+x.name+" -->"
		head, rest, ok := strings.Cut(text, begin)
		have, tail, closed := strings.Cut(rest, end)
		if !ok || !closed {
			t.Fatalf("docs/reference/configuration.md has no place for %s: it needs the lines %q and %q", x.name, begin, end)
		}
		if have != table && !*update {
			t.Errorf("the table of %s in docs/reference/configuration.md is old: run `%s`", x.name, command)
		}
		text = head + begin + table + end + tail
	}
	if *update {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func read(t *testing.T) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
