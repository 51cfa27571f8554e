package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Problem is one thing wrong with a configuration.
type Problem struct {
	// File and Line (from 1) locate the problem. Line is 0 if it is not in a file.
	File    string `json:"file,omitempty"`
	Line    int    `json:"line,omitempty"`
	Key     string `json:"key,omitempty"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
}

// String is "file:line: key: message", without what is not known.
func (p Problem) String() string {
	var b strings.Builder
	switch {
	case p.File != "" && p.Line > 0:
		fmt.Fprintf(&b, "%s:%d: ", p.File, p.Line)
	case p.File != "":
		b.WriteString(p.File + ": ")
	}
	if p.Key != "" {
		b.WriteString(p.Key + ": ")
	}
	b.WriteString(p.Message)
	return b.String()
}

// Problems collects what is wrong.
type Problems struct {
	// Path of the file.
	Path  string
	lines map[string]int
	list  []Problem
	// text is true for a document that is not a program's configuration.
	text bool
	// stored is true for a document that an earlier run accepted. See Stored.
	stored bool
}

// Stored reports whether the text is read by the function Stored. A Checker then skips every rule that a stored
// document may never have had to meet.
func (p *Problems) Stored() bool { return p.stored }

// Add reports a problem with a key, such as "listen.api" or "cassandra[0].config". The line is that of the key, or of
// its nearest parent in the file.
func (p *Problems) Add(key, message, remedy string) {
	line := 0
	for k := key; k != "" && line == 0; k = k[:max(strings.LastIndexAny(k, ".["), 0)] {
		line = p.lines[k]
	}
	p.addLine(line, key, message, remedy)
}

func (p *Problems) addLine(line int, key, message, remedy string) {
	pr := Problem{Line: line, Key: key, Message: message, Remedy: remedy}
	if line > 0 {
		pr.File = p.Path
	}
	p.add(pr)
}

func (p *Problems) add(pr Problem) { p.list = append(p.list, pr) }

// List returns the problems in the order in which they were added.
func (p *Problems) List() []Problem { return slices.Clone(p.list) }

// Err returns nil if there are no problems, or else a fault that lists the first ones. Of returns them all.
func (p *Problems) Err() error {
	if len(p.list) == 0 {
		return nil
	}
	f := fault.Wrap(&problemsError{p.List()}, fault.Invalid, "bad-config", "")
	if len(p.list) == 1 {
		f.Message = p.list[0].String()
		return f.Do("%s", p.list[0].Remedy)
	}
	var lines []string
	for _, pr := range p.list[:min(len(p.list), maxShown)] {
		line := pr.String()
		if pr.Remedy != "" {
			line += " (" + pr.Remedy + ")"
		}
		lines = append(lines, line)
	}
	if more := len(p.list) - maxShown; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	f.Message = strings.Join(lines, "\n")
	if p.text {
		return f.Do("correct these %d problems", len(p.list))
	}
	return f.Do("correct these %d problems; `config check` looks again", len(p.list))
}

// maxShown is the most problems that the message of an error lists.
const maxShown = 10

type problemsError struct{ list []Problem }

func (e *problemsError) Error() string { return fmt.Sprintf("%d problems", len(e.list)) }

// suggest names the nearest known key.
func suggest(key string, known []field) string {
	var names []string
	for _, f := range known {
		names = append(names, f.Name)
	}
	slices.Sort(names)
	if name, _, glued := strings.Cut(key, ":"); glued && slices.Contains(names, name) {
		return "put a space after the colon"
	}
	if best := Nearest(key, names); best != "" {
		return fmt.Sprintf("did you mean %q?", best)
	}
	return "remove it; known here: " + strings.Join(names, ", ")
}

// Nearest returns the name that is most similar to a misspelled word, or "" if none is close.
func Nearest(word string, names []string) string {
	best, at := "", 1<<30
	for _, n := range names {
		if d := distance(strings.ToLower(word), strings.ToLower(n)); d < at {
			best, at = n, d
		}
	}
	if at <= 1+len(word)/3 {
		return best
	}
	return ""
}

// distance is the Levenshtein distance.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		prev := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := prev
			if a[i] != b[j] {
				cost = 1 + min(prev, row[j], row[j+1])
			}
			prev, row[j+1] = row[j+1], cost
		}
	}
	return row[len(b)]
}

// Of gives the problems in an error of Load; nil when it holds none.
func Of(err error) []Problem {
	var p *problemsError
	if errors.As(err, &p) {
		return p.list
	}
	return nil
}
