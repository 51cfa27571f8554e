package snakeyaml

import (
	"go.yaml.in/yaml/v3"
)

// mergeTag is the tag of the key << (yaml.org/type/merge).
const mergeTag = "!!merge"

// merge adds the keys of other mappings that m lacks, regardless of the merge key's position. The first mapping with a
// key wins, and each mapping is read only once. It returns false if a merge key refers to anything but mappings.
func (m *Mapping) merge(from []*yaml.Node) bool {
	seen := map[*yaml.Node]bool{}
	for len(from) > 0 {
		n := Deref(from[0])
		from = from[1:]
		switch {
		case n == nil || n.Kind != yaml.MappingNode && n.Kind != yaml.SequenceNode:
			return false
		case seen[n]:
			continue
		case n.Kind == yaml.SequenceNode:
			seen[n] = true
			from = append(append([]*yaml.Node{}, n.Content...), from...)
			continue
		}
		seen[n] = true
		var inner []*yaml.Node
		for i := 0; i+1 < len(n.Content); i += 2 {
			k, v := n.Content[i], n.Content[i+1]
			if k.Kind != yaml.ScalarNode {
				return false
			}
			if k.Tag == mergeTag {
				inner = append(inner, v)
			} else if _, own := m.values[k.Value]; !own {
				m.Keys = append(m.Keys, k.Value)
				m.values[k.Value], m.lines[k.Value] = v, k.Line
			}
		}
		from = append(inner, from...)
	}
	return true
}

// nest handles a dotted key such as client_encryption_options.enabled (4.1 and later,
// YamlConfigurationLoader.getNestedProperty). It changes one option of an earlier section, or creates the section.
func (m *Mapping) nest(nested map[string]*yaml.Node, outer string, inner, v *yaml.Node) {
	section := nested[outer]
	if section == nil {
		section = &yaml.Node{Kind: yaml.MappingNode, Line: inner.Line}
		if above := Deref(m.values[outer]); above != nil && above.Kind == yaml.MappingNode {
			section.Content, section.Line = append(section.Content, above.Content...), above.Line
		}
		nested[outer] = section
		if _, there := m.values[outer]; !there {
			m.Keys = append(m.Keys, outer)
			m.lines[outer] = inner.Line
		}
		m.values[outer] = section
	}
	section.Content = append(section.Content, inner, v)
}
