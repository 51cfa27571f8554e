package yamledit

import (
	"cmp"
	"iter"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"
)

const byteOrderMark = "\ufeff"

var (
	// yamlLine splits lines as the parser counts them (YAML 1.1, 5.4).
	yamlLine = regexp.MustCompile(`(?s).*?(\r\n|[\r\n\x{85}\x{2028}\x{2029}])`)
	lineEnd  = regexp.MustCompile(`\r\n|\r|\n`)
	// filler matches a line without content: an empty line, a comment or the end of the document.
	filler = regexp.MustCompile(`^(\.\.\.)?\s*(#|$)`)
)

// text is a file as lines, each with its line end.
type text struct {
	root          *yaml.Node
	lines         []string
	mark, newline string
}

func splitLines(s string, root *yaml.Node) *text {
	t := &text{root: root, newline: cmp.Or(lineEnd.FindString(s), "\n")}
	if rest, ok := strings.CutPrefix(s, byteOrderMark); ok {
		t.mark, s = byteOrderMark, rest
	}
	if !strings.HasSuffix(s, "\n") && !strings.HasSuffix(s, "\r") {
		s += t.newline
	}
	t.lines = yamlLine.FindAllString(s, -1)
	return t
}

func (t *text) String() string { return t.mark + strings.Join(t.lines, "") }

// edits returns candidates for the edited file, which the caller must check. There are none if the layout allows no edit.
func (t *text) edits(section, key, value string) iter.Seq[string] {
	none := slices.Values([]string{})
	if !utf8.ValidString(t.String()) || lastLine(t.root) > len(t.lines) {
		return none
	}
	k, v := find(t.root, section)
	if section == "" {
		v = t.root
	}
	switch {
	case v == nil && isFlow(t.root):
		return t.flowEdits(t.root, section, "{"+key+": "+value+"}")
	case v == nil:
		end, indent := t.endLine(t.root), indentOf(t.root)
		t.replace(end+1, end, "", indent+section+":", indent+"  "+key+": "+value)
	case v.Kind == yaml.AliasNode:
		indent := indentOf(t.root)
		t.replace(k.Line, v.Line, indent+section+":"+t.comment(k, v), indent+"  <<: *"+v.Value, indent+"  "+key+": "+value)
	case v.Kind != yaml.MappingNode:
		return none
	case isFlow(v):
		return t.flowEdits(v, key, value)
	default:
		t.setInBlock(v, key, value)
	}
	return slices.Values([]string{t.String()})
}

func indentOf(mapping *yaml.Node) string { return strings.Repeat(" ", mapping.Content[0].Column-1) }

func (t *text) setInBlock(mapping *yaml.Node, key, value string) {
	start := indentOf(mapping) + key + ": "
	switch k, v := find(mapping, key); {
	case k == nil && value == "": // a merge supplies it; the caller's comparison refuses the edit
	case k == nil:
		end := t.endLine(mapping)
		t.replace(end+1, end, start+value)
	case value == "":
		t.replace(k.Line, t.endLine(v))
	case v.Anchor != "":
		t.replace(k.Line, t.endLine(v), start+"&"+v.Anchor+" "+value+t.comment(k, v))
	default:
		t.replace(k.Line, t.endLine(v), start+value+t.comment(k, v))
	}
}

// endLine returns the last line of a value. The parser records only where nodes begin, and a closing bracket or a long text
// may follow. So the value ends with the last content before the next node.
func (t *text) endLine(v *yaml.Node) int {
	last := lastLine(v)
	end := min(cmp.Or(lineAfter(t.root, last), len(t.lines)+1)-1, len(t.lines))
	for end > last && filler.MatchString(t.lines[end-1]) {
		end--
	}
	return end
}

// lineAfter returns the first later line in which a node begins, or 0.
func lineAfter(n *yaml.Node, line int) int {
	if n.Line > line {
		return n.Line
	}
	for _, c := range n.Content {
		if next := lineAfter(c, line); next != 0 {
			return next
		}
	}
	return 0
}

// replace puts lines in the place of those from first to last, counted from 1.
func (t *text) replace(first, last int, lines ...string) {
	for i := range lines {
		lines[i] += t.newline
	}
	t.lines = slices.Replace(t.lines, first-1, last, lines...)
}

// comment returns the comment at the end of a key's line, with the spaces before it.
func (t *text) comment(k, v *yaml.Node) string {
	line, comment := strings.TrimRight(t.lines[k.Line-1], "\r\n"), cmp.Or(v.LineComment, k.LineComment)
	at := strings.LastIndex(line, comment)
	if comment == "" || at < 0 {
		return ""
	}
	return line[len(strings.TrimRight(line[:at], " \t")):]
}

// find returns the last occurrence of a key, which is the one that Cassandra uses.
func find(mapping *yaml.Node, key string) (k, v *yaml.Node) {
	for pair := range slices.Chunk(mapping.Content, 2) {
		if pair[0].Value == key {
			k, v = pair[0], pair[1]
		}
	}
	return k, v
}

// lastLine returns the last line in which a part of n begins.
func lastLine(n *yaml.Node) int {
	last := n.Line
	for _, c := range n.Content {
		last = max(last, lastLine(c))
	}
	return last
}
