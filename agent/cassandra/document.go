package cassandra

import (
	"bytes"
	"errors"
	"io"
	"strings"

	"gopkg.in/yaml.v3"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// mapping is a YAML mapping as Cassandra's parser (SnakeYAML) builds it: merges are applied, and the last duplicate key
// wins.
type mapping struct {
	line       int
	values     map[string]*yaml.Node
	lines      map[string]int
	order      []string
	duplicates []doubled
}

// doubled is a duplicate key. The occurrence at line wins.
type doubled struct {
	key         string
	first, line int
}

func parseDocument(path string, data []byte) (*mapping, error) {
	bad := func(format string, args ...any) error {
		return fault.New(fault.Invalid, "bad-yaml", format, args...).Do("correct %s: Cassandra itself would not start with it", path)
	}
	dec := yaml.NewDecoder(bytes.NewReader(data))
	var doc, more yaml.Node
	if err := dec.Decode(&doc); err != nil {
		if errors.Is(err, io.EOF) {
			return nil, bad("%s is empty", path)
		}
		line, message, remedy := config.Unparsed(data, err)
		return nil, fault.New(fault.Invalid, "bad-yaml", "%s:%d: %s; Cassandra itself would not start with it", path,
			max(line, 1), message).Do("%s", remedy)
	}
	if err := dec.Decode(&more); !errors.Is(err, io.EOF) {
		return nil, bad("%s holds more than one document", path)
	}
	if len(doc.Content) != 1 {
		return nil, bad("%s is empty", path)
	}
	m := asMapping(doc.Content[0])
	if m == nil {
		return nil, bad("%s is not a mapping of options", path)
	}
	return m, nil
}

// asMapping reads a mapping node; nil when n is something else or has keys that are not plain text.
func asMapping(n *yaml.Node) *mapping {
	n = deref(n)
	if n == nil || n.Kind != yaml.MappingNode {
		return nil
	}
	m := &mapping{line: n.Line, values: map[string]*yaml.Node{}, lines: map[string]int{}}
	var merged []*yaml.Node
	nested := map[string]*yaml.Node{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		k, v := n.Content[i], n.Content[i+1]
		switch outer, inner, dotted := strings.Cut(k.Value, "."); {
		case k.Kind != yaml.ScalarNode:
			return nil
		case k.Tag == mergeTag:
			merged = append(merged, v)
		case dotted:
			m.nest(nested, outer, &yaml.Node{Kind: yaml.ScalarNode, Tag: k.Tag, Value: inner, Line: k.Line}, v)
		default:
			delete(nested, k.Value)
			m.set(k.Value, k.Line, v)
		}
	}
	if !m.merge(merged) {
		return nil
	}
	return m
}

// set stores a key. It records a duplicate, and the later value wins.
func (m *mapping) set(key string, line int, v *yaml.Node) {
	if _, twice := m.values[key]; twice {
		m.duplicates = append(m.duplicates, doubled{key, m.lines[key], line})
	} else {
		m.order = append(m.order, key)
	}
	m.values[key], m.lines[key] = v, line
}

func deref(n *yaml.Node) *yaml.Node {
	for n != nil && n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	return n
}

// get returns the value of a key; nil when it is absent or null.
func (m *mapping) get(key string) *yaml.Node {
	if m == nil {
		return nil
	}
	n := deref(m.values[key])
	if isNull(n) {
		return nil
	}
	return n
}

func isNull(n *yaml.Node) bool {
	return n == nil || n.Kind == yaml.ScalarNode && n.Tag == "!!null"
}

func (m *mapping) has(key string) bool { return m.get(key) != nil }

// empty reports whether a key is present without a value.
func (m *mapping) empty(key string) bool {
	if m == nil {
		return false
	}
	_, there := m.values[key]
	return there && !m.has(key)
}

func (m *mapping) at(key string) int {
	if m == nil {
		return 0
	}
	if l := m.lines[key]; l != 0 {
		return l
	}
	return m.line
}
