package yamledit

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Entries returns the keys of a section, after merges, with their values as Set takes them. An empty section means the top level.
func Entries(data []byte, section string) (map[string]string, error) {
	_, mapping, err := parse(data) // also bounds the expansion of aliases
	if err != nil {
		return nil, err
	}

	if section != "" {
		mapping = new(flattener).entries(mapping, 0)[section]
	}
	out := map[string]string{}
	if mapping != nil {
		for key, value := range new(flattener).entries(mapping, 0) {
			out[key] = oneLine(value)
		}
	}
	return out, nil
}

var plainScalar = regexp.MustCompile(`^[\w./+~-]*$`)

func oneLine(n *yaml.Node) string {
	var items []string
	switch n.Kind {
	case yaml.AliasNode:
		return oneLine(n.Alias)
	case yaml.SequenceNode:
		for _, item := range n.Content {
			items = append(items, oneLine(item))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case yaml.MappingNode:
		entries := new(flattener).entries(n, 0)
		for _, key := range slices.Sorted(maps.Keys(entries)) {
			items = append(items, oneLine(&yaml.Node{Value: key})+": "+oneLine(entries[key]))
		}
		return "{" + strings.Join(items, ", ") + "}"
	}

	if n.Style == 0 && plainScalar.MatchString(n.Value) {
		return n.Value
	}
	return strconv.Quote(n.Value)
}
