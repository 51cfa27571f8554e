package yamledit

import (
	"errors"
	"maps"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"
)

// Aliases can make a small file expand without end. These bounds are far above any cassandra.yaml.
const (
	maxNodes = 100_000
	maxDepth = 32
)

// parse returns each scalar of a file by its dotted path, and the top mapping.
func parse(data []byte) (map[string]string, *yaml.Node, error) {
	var doc yaml.Node
	if yaml.Unmarshal(data, &doc) != nil || len(doc.Content) != 1 || doc.Content[0].Kind != yaml.MappingNode {
		return nil, nil, errors.New("the file is not a YAML mapping") // the parser's message may quote a password
	}
	f := flattener{values: map[string]string{}}
	f.walk("", doc.Content[0], 0)
	if f.nodes > maxNodes {
		return nil, nil, errors.New("its aliases expand too far")
	}
	return f.values, doc.Content[0], nil
}

type flattener struct {
	values map[string]string
	nodes  int
}

// enter counts a node, and reports whether it is within the bounds.
func (f *flattener) enter(depth int) bool {
	if f.nodes++; depth > maxDepth {
		f.nodes = maxNodes + 1
	}
	return f.nodes <= maxNodes
}

func (f *flattener) walk(path string, n *yaml.Node, depth int) {
	if !f.enter(depth) {
		return
	}
	switch n.Kind {
	case yaml.AliasNode:
		f.walk(path, n.Alias, depth+1)
	case yaml.SequenceNode:
		for i, item := range n.Content {
			f.walk(path+"."+strconv.Itoa(i), item, depth+1)
		}
	case yaml.MappingNode:
		if path != "" {
			path += "."
		}
		entries := f.entries(n, depth)
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			f.walk(path+key, entries[key], depth+1)
		}
	default:
		f.values[path] = n.Value
	}
}

// entries applies merges: a mapping's own keys win, then those of the earlier merge. The last of two equal keys wins.
func (f *flattener) entries(n *yaml.Node, depth int) map[string]*yaml.Node {
	out := map[string]*yaml.Node{}
	switch {
	case !f.enter(depth):
	case n.Kind == yaml.AliasNode:
		return f.entries(n.Alias, depth+1)
	case n.Kind == yaml.SequenceNode:
		for _, item := range slices.Backward(n.Content) {
			maps.Copy(out, f.entries(item, depth+1))
		}
	case n.Kind == yaml.MappingNode:
		own := map[string]*yaml.Node{}
		for pair := range slices.Chunk(n.Content, 2) {
			if pair[0].Tag == "!!merge" {
				maps.Copy(out, f.entries(pair[1], depth+1))
			} else {
				own[pair[0].Value] = pair[1]
			}
		}
		maps.Copy(out, own)
	}
	return out
}
