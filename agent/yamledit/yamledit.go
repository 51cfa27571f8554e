// Package yamledit changes single keys of a YAML file and leaves every other byte as it is: comments, order, indentation
// and line ends. An encoder would rewrite the whole file.
//
// It parses each result, and refuses an edit that changed anything but its key. That happens with anchors, for example.
package yamledit

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Set returns data with key set to value, which is one line of YAML. An empty value removes the key. section is a key at
// the top level and is added if it is missing; an empty section means the top level.
func Set(data []byte, section, key, value string) ([]byte, error) {
	name := strings.TrimPrefix(section+"."+key, ".")
	before, root, err := parse(data)
	if err != nil {
		return nil, refuse(name, err.Error())
	}
	want := maps.Clone(before)
	maps.DeleteFunc(want, func(path, _ string) bool { return path == name || strings.HasPrefix(path, name+".") })
	if value != "" {
		added, _, err := parse([]byte(name + ": " + value))
		if err != nil {
			return nil, refuse(name, "the new value is not YAML")
		}
		maps.Copy(want, added)
	}
	if maps.Equal(before, want) {
		return data, nil
	}
	t := splitLines(string(data))
	if !t.set(root, section, key, value) {
		return nil, refuse(name, "its section is not written as one key on each line")
	}
	out := []byte(strings.Join(t.lines, ""))
	after, _, err := parse(out)
	if err != nil {
		return nil, refuse(name, "the edited file would not be valid YAML")
	}
	if other := firstDifference(want, after); other != "" {
		return nil, refuse(name, "the edit would give "+other+" a wrong value, probably through an anchor")
	}
	return out, nil
}

// Get returns the scalar value of a key in a section, after merges.
func Get(data []byte, section, key string) string {
	values, _, _ := parse(data)
	return values[section+"."+key]
}

func refuse(name, why string) error {
	return fault.New(fault.Refused, "yaml-not-editable", "cannot edit %s: %s", name, why).
		Do("write the TLS sections as plain blocks without anchors, or edit the file yourself with manage_yaml: false")
}

func firstDifference(a, b map[string]string) string {
	for _, path := range slices.Concat(slices.Sorted(maps.Keys(a)), slices.Sorted(maps.Keys(b))) {
		x, inA := a[path]
		if y, inB := b[path]; x != y || inA != inB {
			return path
		}
	}
	return ""
}

// text is a file as lines, each with its line end.
type text struct {
	lines   []string
	newline string
}

func splitLines(s string) *text {
	t := &text{newline: "\n"}
	if strings.Contains(s, "\r\n") {
		t.newline = "\r\n"
	}
	if !strings.HasSuffix(s, "\n") {
		s += t.newline
	}
	t.lines = slices.Collect(strings.Lines(s))
	return t
}

// set reports false if the file's layout does not allow the edit.
func (t *text) set(root *yaml.Node, section, key, value string) bool {
	if root.Style&yaml.FlowStyle != 0 || lastLine(root) > len(t.lines) {
		return false
	}
	if section == "" {
		t.setIn(root, key, value)
		return true
	}
	indent := strings.Repeat(" ", root.Content[0].Column-1)
	k, v := find(root, section)
	switch {
	case k == nil:
		t.replace(len(t.lines)+1, len(t.lines), "", indent+section+":", indent+"  "+key+": "+value)
	case v.Kind == yaml.AliasNode:
		t.replace(k.Line, v.Line, indent+section+":"+t.comment(k, v), indent+"  <<: *"+v.Value, indent+"  "+key+": "+value)
	case v.Kind == yaml.MappingNode && v.Style&yaml.FlowStyle == 0:
		t.setIn(v, key, value)
	default:
		return false
	}
	return true
}

func (t *text) setIn(mapping *yaml.Node, key, value string) {
	start := strings.Repeat(" ", mapping.Content[0].Column-1) + key + ": "
	switch k, v := find(mapping, key); {
	case k == nil && value == "": // a merge supplies it; the caller's comparison refuses the edit
	case k == nil:
		end := lastLine(mapping)
		t.replace(end+1, end, start+value)
	case value == "":
		t.replace(k.Line, lastLine(v))
	case v.Anchor != "":
		t.replace(k.Line, lastLine(v), start+"&"+v.Anchor+" "+value+t.comment(k, v))
	default:
		t.replace(k.Line, lastLine(v), start+value+t.comment(k, v))
	}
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

func lastLine(n *yaml.Node) int {
	last := n.Line
	for _, c := range n.Content {
		last = max(last, lastLine(c))
	}
	return last
}
