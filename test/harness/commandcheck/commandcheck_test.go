package commandcheck

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlyALineThatDoesTheWorkCounts(t *testing.T) {
	commands := []string{"drill run", "drill run rotation"}
	for line, want := range map[string][]string{
		"drill run restore --wait":          {"drill run rotation"},
		"drill run rotation --to next":      {"drill run"},
		"drill run rotation --dry-run":      commands,
		"drill run rotation --dry-run=true": commands,
		"drill run --help":                  commands,
		"drill run -h":                      commands,
		"help drill run":                    commands,
		"drill":                             commands,
	} {
		if got := missing(commands, [][]string{strings.Fields(line)}); !slices.Equal(got, want) {
			t.Errorf("after %q, %q are missing, want %q", line, got, want)
		}
	}
}
