package yamledit

import (
	"iter"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

// maxEnds bounds the candidates for the end of one value, because each costs a parse of the file.
const maxEnds = 64

// valueEnd matches what may follow a value between braces.
var valueEnd = regexp.MustCompile(`\s*(, *|\})|\s+#`)

func isFlow(n *yaml.Node) bool { return n.Style&yaml.FlowStyle != 0 }

// flowEdits returns the candidates for a mapping in braces. A comma may also be a part of the old value, so there is one
// candidate for each place where that value may end, shortest first.
func (t *text) flowEdits(mapping *yaml.Node, key, value string) iter.Seq[string] {
	return func(yield func(string) bool) {
		k, _ := find(mapping, key)
		if k == nil {
			head, tail := t.splitAt(mapping)
			anchor, entries, _ := strings.Cut(tail, "{")
			yield(head + anchor + "{" + key + ": " + value + ", " + entries)
			return
		}
		head, tail := t.splitAt(k)
		for _, end := range valueEnd.FindAllStringIndex(tail, maxEnds) {
			entry, rest := key+": "+value, tail[end[0]:]
			if value == "" {
				if entry = ""; strings.Contains(tail[end[0]:end[1]], ",") {
					rest = tail[end[1]:]
				}
			}
			if !yield(head + entry + rest) {
				return
			}
		}
	}
}

// splitAt cuts the file where a node begins. The parser counts columns in characters.
func (t *text) splitAt(n *yaml.Node) (head, tail string) {
	line := []rune(t.lines[n.Line-1])
	head = t.mark + strings.Join(t.lines[:n.Line-1], "") + string(line[:min(n.Column-1, len(line))])
	return head, t.String()[len(head):]
}
