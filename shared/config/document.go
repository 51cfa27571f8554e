package config

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/shared/text/textfile"
)

// decode reads the only document of a file into the struct v, and reports problems to p.
func decode(data []byte, v reflect.Value, p *Problems) {
	text, err := textfile.Decode(p.Path, data)
	if err != nil {
		p.addUnparsed(data, err)
		return
	}

	root, ok := onlyDocument(text, p)
	switch {
	case !ok:
	case root == nil:
		if p.text && !p.stored {
			p.addLine(1, "", "the file is empty, or holds only comments", "check the command or the editor that wrote it")
		}
	case root.Kind != yaml.MappingNode:
		p.addLine(root.Line, "", "the file is not a list of 'key: value'", "begin with keys in the first column")
	default:
		d := decoder{problems: p, source: newSource(text, root)}
		d.value(root, v, "", 0)
	}
}

// onlyDocument returns nil for a file without content. A line "---" before or after the content is harmless.
func onlyDocument(text []byte, p *Problems) (root *yaml.Node, ok bool) {
	documents := yaml.NewDecoder(bytes.NewReader(text))
	for root == nil || !p.stored {
		var doc yaml.Node
		switch err := documents.Decode(&doc); {
		case errors.Is(err, io.EOF):
			return root, true
		case err != nil:
			p.addUnparsed(text, err)
			return nil, false
		case len(doc.Content) == 0 || isNull(doc.Content[0]):
		case root != nil:
			p.addLine(doc.Line, "", "a second YAML document begins here, and a file holds only one",
				"remove the line '---' and merge the keys of both parts, or use two files")
			return nil, false
		default:
			root = doc.Content[0]
		}
	}
	return root, true
}

func (p *Problems) addUnparsed(text []byte, err error) {
	line, message, remedy := Unparsed(text, err)
	p.add(Problem{File: p.Path, Line: line, Message: message, Remedy: remedy})
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

// source is the original text. It reveals what the parser leaves out of its nodes.
type source struct {
	lines [][]rune
	// referred are the nodes that an alias names.
	referred map[*yaml.Node]bool
}

// lineBreak matches the line breaks of YAML 1.1, by which the parser counts.
var lineBreak = regexp.MustCompile("\r\n|[\r\n\u0085\u2028\u2029]")

func newSource(text []byte, root *yaml.Node) source {
	s := source{referred: map[*yaml.Node]bool{}}
	for _, l := range lineBreak.Split(string(text), -1) {
		s.lines = append(s.lines, []rune(l))
	}
	for todo := []*yaml.Node{root}; len(todo) > 0; {
		n := todo[len(todo)-1]
		todo = append(todo[:len(todo)-1], n.Content...)
		if n.Alias != nil {
			s.referred[n.Alias] = true
		}
	}
	return s
}

// at returns at most length characters of the line of a node, from skip characters after the start of the node.
func (s source) at(n *yaml.Node, skip, length int) string {
	if n.Line < 1 || n.Line > len(s.lines) || n.Column < 1 {
		return ""
	}
	line := s.lines[n.Line-1]
	from := min(n.Column-1+skip, len(line))
	return string(line[from:min(from+length, len(line))])
}

var (
	// coreTag matches the tags that only repeat the type of a value, as programs write them.
	coreTag = regexp.MustCompile(`^!!(str|int|float|bool|null|timestamp|seq|map)$`)
	// bareTag matches the tag "!", which the parser removes without a trace, also after an anchor.
	bareTag = regexp.MustCompile(`^(&\S+\s+)?!`)
	// numberSign matches the end of "Root CA #2", which is a comment to YAML.
	numberSign  = regexp.MustCompile(`^ #\d`)
	curlyQuotes = regexp.MustCompile(`^[“„‘‚«].*[”“’‘»]$`)
)

// misreading says how YAML would change a value that was typed without quotes; nil if it would not.
func (s source) misreading(n *yaml.Node) *mistake {
	tagged := n.Style&yaml.TaggedStyle != 0
	if tagged && !coreTag.MatchString(n.Tag) || !tagged && n.Kind == yaml.ScalarNode && bareTag.MatchString(s.at(n, 0, 80)) {
		return &mistake{"the value begins with !, which YAML takes for a tag and drops", quoteIt}
	}
	if n.Kind != yaml.ScalarNode || n.Style != 0 || n.Value == "" {
		return nil
	}
	value := []rune(n.Value)
	for _, c := range []rune{value[0], value[len(value)-1]} {
		if name := invisible[c]; name != "" {
			return &mistake{fmt.Sprintf("the value begins or ends with %s (U+%04X)", name, c), "remove that character"}
		}
	}
	if curlyQuotes.MatchString(n.Value) {
		return &mistake{"the value is in typographic quotes, which would become part of it", `use ' or "`}
	}
	return nil
}

// lostWords is like misreading, for free text. YAML may take its first word for an anchor or its last for a comment.
func (s source) lostWords(n *yaml.Node) *mistake {
	switch {
	case n.Style != 0:
	case n.Anchor != "" && !s.referred[n]:
		return &mistake{"the value begins with &, which YAML takes for an anchor and drops", quoteIt}
	case numberSign.MatchString(s.at(n, len([]rune(n.Value)), 3)):
		return &mistake{"YAML takes the # and the number after it for a comment and drops them",
			quoteIt + "; if it is a comment, put a space after the #"}
	}
	return nil
}
