package manifest

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file edits trees of yaml.Node. Unlike maps, they keep the user's comments, order and spelling of values.

func mapping() *yaml.Node { return &yaml.Node{Kind: yaml.MappingNode} }

func list(items ...*yaml.Node) *yaml.Node { return &yaml.Node{Kind: yaml.SequenceNode, Content: items} }

func text(s string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s}
	if !strings.Contains(s, "\n") && !isPlainText(s) {
		n.Style = yaml.DoubleQuotedStyle
	}
	return n
}

func null() *yaml.Node { return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null", Value: "null"} }

func isNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

// parse reads one value. An empty text is null.
func parse(value string) (*yaml.Node, error) {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(value), &document); err != nil {
		return nil, err
	}
	if len(document.Content) == 0 {
		return null(), nil
	}
	return document.Content[0], nil
}

// constant parses YAML of this package.
func constant(value string) *yaml.Node {
	n, err := parse(value)
	if err != nil {
		panic(err)
	}
	return n
}

func marshal(n *yaml.Node) ([]byte, error) {
	var out bytes.Buffer
	encoder := yaml.NewEncoder(&out)
	encoder.SetIndent(2)

	err := errors.Join(encoder.Encode(n), encoder.Close())
	return out.Bytes(), err
}

// expand returns a copy without aliases and merge keys, so that an edit changes one place.
func expand(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return expand(n.Alias)
	}

	out := *n
	out.Anchor, out.Content = "", nil
	for _, item := range n.Content {
		out.Content = append(out.Content, expand(item))
	}

	if merged := child(&out, "<<"); merged != nil {
		remove(&out, "<<")
		inherit(&out, merged)
	}
	return &out
}

// inherit adds the keys that a mapping lacks from another, or from a list of others.
func inherit(to, from *yaml.Node) {
	if from.Kind == yaml.SequenceNode {
		for _, item := range from.Content {
			inherit(to, item)
		}
		return
	}

	for pair := range slices.Chunk(from.Content, 2) {
		if indexOf(to, pair[0].Value) < 0 {
			to.Content = append(to.Content, pair...)
		}
	}
}

// indexOf returns the index of a key's value in a mapping, or -1.
func indexOf(n *yaml.Node, key string) int {
	if n == nil || n.Kind != yaml.MappingNode {
		return -1
	}

	for i := 0; i < len(n.Content); i += 2 {
		if n.Content[i].Value == key {
			return i + 1
		}
	}
	return -1
}

// child returns nil if the key is missing or null.
func child(n *yaml.Node, key string) *yaml.Node {
	i := indexOf(n, key)
	if i < 0 || isNull(n.Content[i]) {
		return nil
	}
	return n.Content[i]
}

// at follows keys that are joined by dots.
func at(n *yaml.Node, path string) *yaml.Node {
	for key := range strings.SplitSeq(path, ".") {
		n = child(n, key)
	}
	return n
}

func textAt(n *yaml.Node, path string) string {
	if found := at(n, path); found != nil {
		return found.Value
	}
	return ""
}

// itemsAt returns a copy of a list's items.
func itemsAt(n *yaml.Node, path string) []*yaml.Node {
	found := at(n, path)
	if found == nil || found.Kind != yaml.SequenceNode {
		return nil
	}
	return expand(found).Content
}

func indexOfName(items []*yaml.Node, name string) int {
	return slices.IndexFunc(items, func(item *yaml.Node) bool { return textAt(item, "name") == name })
}

func put(n *yaml.Node, key string, value *yaml.Node) {
	if i := indexOf(n, key); i >= 0 {
		n.Content[i] = value
		return
	}
	n.Content = append(n.Content, text(key), value)
}

func remove(n *yaml.Node, key string) {
	if i := indexOf(n, key); i >= 0 {
		n.Content = slices.Delete(n.Content, i-1, i+1)
	}
}

// submapping returns the mapping under a key. It creates one in place of any other value.
func submapping(n *yaml.Node, key string) *yaml.Node {
	found := child(n, key)
	if found == nil || found.Kind != yaml.MappingNode {
		found = mapping()
		put(n, key, found)
	}

	found.Style = 0 // a mapping that grows is hard to read in one line
	return found
}

func set(n *yaml.Node, path string, value *yaml.Node) {
	keys := strings.Split(path, ".")
	for _, key := range keys[:len(keys)-1] {
		n = submapping(n, key)
	}
	put(n, keys[len(keys)-1], value)
}

// merge follows RFC 7386.
func merge(target, patch *yaml.Node) {
	target.Style = 0
	for pair := range slices.Chunk(patch.Content, 2) {
		switch key, value := pair[0].Value, pair[1]; {
		case isNull(value):
			remove(target, key)
		case value.Kind == yaml.MappingNode:
			merge(submapping(target, key), value)
		default:
			put(target, key, expand(value))
		}
	}
}
