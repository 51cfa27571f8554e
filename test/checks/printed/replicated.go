package printed

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// applyFiles have texts that Apply copies into refusals, plans or rows. The contract's record does not follow them there.
var applyFiles = regexp.MustCompile(`/(rollout/gate|rotation/notes|systemca/plan|freeze/expiry|state/finalize)\.go$`)

// refusalRemedies are in refusals of Apply. A state stores their wording until its audit events are in force.
var refusalRemedies = []string{
	"remove it first: `csm node remove %s`",
	"place: `csm node replace %s`",
	"remove the node: `csm node remove %s`",
	"look into it, then `csm node resume %s`",
	"or `csm rollout abort %s`",
	"`csm cluster onboard %s` adds our CA",
	"`csm ca create --levels 2`",
	"gone for good: `csm system remove %s`",
	"remove the old one first: `csm system remove %s`",
	"used the token: `csm system remove %s`",
	"`csm request get %s`, then",
}

// replicated holds the texts that released controllers write into the replicated state, and that therefore cannot change.
type replicated []string

func readReplicated(repository string) (all replicated, err error) {
	all = slices.Clone(refusalRemedies)
	files, err := filepath.Glob(filepath.Join(repository, "test/checks/contract/releases/*/stored.txt"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			if strings.Contains(line, "csm") {
				all = append(all, strings.TrimSpace(line))
			}
		}
	}
	return all, err
}

// has reports whether a line of source code holds such a text.
func (r replicated) has(path, line string) bool {
	return applyFiles.MatchString(filepath.ToSlash(path)) ||
		slices.ContainsFunc(r, func(quoted string) bool { return strings.Contains(line, quoted) })
}
