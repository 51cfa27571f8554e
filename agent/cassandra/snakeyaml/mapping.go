// Package snakeyaml reads YAML as Cassandra does, which differs from YAML 1.2 in duplicate keys, dotted keys, booleans
// and numbers.
package snakeyaml

import (
	"bytes"
	"errors"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Mapping is a YAML mapping as Cassandra's parser (SnakeYAML) builds it: merges are applied, and the last duplicate key
// wins.
type Mapping struct {
	line       int
	values     map[string]*yaml.Node
	lines      map[string]int
	Keys       []string
	Duplicates []Duplicate
}

// Duplicate is a duplicate key. The occurrence at Line wins.
type Duplicate struct {
	Key         string
	First, Line int
}

// Parse reads a file of options. path appears in errors.
func Parse(path string, data []byte) (*Mapping, error) {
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
	m := AsMapping(doc.Content[0])
	if m == nil {
		return nil, bad("%s is not a mapping of options", path)
	}
	return m, nil
}

// AsMapping reads a mapping node; nil when n is something else or has keys that are not plain text.
func AsMapping(n *yaml.Node) *Mapping {
	n = Deref(n)
	if n == nil || n.Kind != yaml.MappingNode {
		return nil
	}
	m := &Mapping{line: n.Line, values: map[string]*yaml.Node{}, lines: map[string]int{}}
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
func (m *Mapping) set(key string, line int, v *yaml.Node) {
	if _, twice := m.values[key]; twice {
		m.Duplicates = append(m.Duplicates, Duplicate{key, m.lines[key], line})
	} else {
		m.Keys = append(m.Keys, key)
	}
	m.values[key], m.lines[key] = v, line
}

// Deref returns the node that an alias refers to.
func Deref(n *yaml.Node) *yaml.Node {
	for n != nil && n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	return n
}

// Get returns the value of a key; nil when it is absent or null.
func (m *Mapping) Get(key string) *yaml.Node {
	if m == nil {
		return nil
	}
	n := Deref(m.values[key])
	if isNull(n) {
		return nil
	}
	return n
}

func isNull(n *yaml.Node) bool {
	return n == nil || n.Kind == yaml.ScalarNode && n.Tag == "!!null"
}

// Has reports whether a key has a value.
func (m *Mapping) Has(key string) bool { return m.Get(key) != nil }

// Empty reports whether a key is present without a value.
func (m *Mapping) Empty(key string) bool {
	if m == nil {
		return false
	}
	_, there := m.values[key]
	return there && !m.Has(key)
}

// LineOf returns the line of a key, or of the mapping if it lacks the key.
func (m *Mapping) LineOf(key string) int {
	if m == nil {
		return 0
	}
	if l := m.lines[key]; l != 0 {
		return l
	}
	return m.line
}
