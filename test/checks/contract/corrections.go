package contract

import (
	"fmt"
	"strings"
)

// Correction allows one finding, because what the release did was wrong.
type Correction struct{ Finding, Reason string }

const reasonMark = " # "

// ParseCorrections reads lines of `FINDING # REASON`. Lines that begin with # are comments.
func ParseCorrections(text string) (out []Correction, err error) {
	for n, l := range strings.Split(text, "\n") {
		if l = strings.TrimSpace(l); l == "" || strings.HasPrefix(l, "#") {
			continue
		}
		i := strings.LastIndex(l, reasonMark)
		if i < 0 || strings.TrimSpace(l[i+len(reasonMark):]) == "" {
			return nil, fmt.Errorf("line %d gives no reason: write FINDING%sREASON", n+1, reasonMark)
		}
		out = append(out, Correction{strings.TrimSpace(l[:i]), strings.TrimSpace(l[i+len(reasonMark):])})
	}
	return out, nil
}

// Correct takes the allowed findings out. unused are corrections that allow nothing any more.
func Correct(found []Finding, allowed []Correction) (left []Finding, unused []Correction) {
	used := map[string]bool{}
	allow := map[string]bool{}
	for _, c := range allowed {
		allow[c.Finding] = true
	}
	for _, f := range found {
		if allow[f.String()] {
			used[f.String()] = true
		} else {
			left = append(left, f)
		}
	}
	for _, c := range allowed {
		if !used[c.Finding] {
			unused = append(unused, c)
		}
	}
	return left, unused
}
