package cassandra

import (
	"math"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"
)

// scalar returns the text of a key, and whether it is a scalar. Numbers and booleans are text as written.
func (m *mapping) scalar(key string) (string, bool) {
	n := m.get(key)
	if n == nil || n.Kind != yaml.ScalarNode || n.Tag == "!!binary" {
		return "", false
	}
	return n.Value, true
}

func (m *mapping) text(key, absent string) string {
	if s, ok := m.scalar(key); ok {
		return s
	}
	return absent
}

// boolean parses a boolean as SnakeYAML does: in any case, quoted or not. ok is false for a value that Cassandra
// refuses.
func (m *mapping) boolean(key string, absent bool) (value, ok bool) {
	if !m.has(key) {
		return absent, !m.empty(key)
	}
	s, ok := m.scalar(key)
	if !ok {
		return absent, false
	}
	switch strings.ToLower(s) {
	case "true", "yes", "on":
		return true, true
	case "false", "no", "off":
		return false, true
	}
	return absent, false
}

// integer parses a YAML 1.1 integer as SnakeYAML does: underscores, a sign, 0x, 0b, a leading zero for octal, and base
// 60.
func integer(s string) (int64, bool) {
	s = strings.ReplaceAll(s, "_", "")
	sign := int64(1)
	if rest, minus := strings.CutPrefix(s, "-"); minus {
		s, sign = rest, -1
	} else {
		s = strings.TrimPrefix(s, "+")
	}
	if strings.Contains(s, ":") {
		var sum int64
		for part := range strings.SplitSeq(s, ":") {
			n, err := strconv.ParseUint(part, 10, 16)
			if err != nil || sum > math.MaxInt32 {
				return 0, false
			}
			sum = sum*60 + int64(n)
		}
		return sign * sum, true
	}
	base := 10
	switch {
	case strings.HasPrefix(s, "0x"):
		s, base = s[2:], 16
	case strings.HasPrefix(s, "0b"):
		s, base = s[2:], 2
	case len(s) > 1 && s[0] == '0':
		s, base = s[1:], 8
	}
	n, err := strconv.ParseUint(s, base, 31)
	return sign * int64(n), err == nil
}

// list reads a sequence of scalars; a single scalar is not one.
func (m *mapping) list(key string) (out []string, ok bool) {
	n := m.get(key)
	if n == nil {
		return nil, true
	}
	if n.Kind != yaml.SequenceNode {
		return nil, false
	}
	for _, c := range n.Content {
		if c = deref(c); c == nil || c.Kind != yaml.ScalarNode {
			return nil, false
		}
		out = append(out, c.Value)
	}
	return out, true
}

// class reads a class with parameters (ParameterizedClass): its name alone, a mapping with class_name, or a list of one.
func (m *mapping) class(key string) (name string, options *mapping, ok bool) {
	n := m.get(key)
	if n != nil && n.Kind == yaml.SequenceNode && len(n.Content) > 0 {
		n = deref(n.Content[0])
	}
	switch {
	case n == nil:
		return "", nil, true
	case n.Kind == yaml.ScalarNode:
		return n.Value, nil, true
	}
	options = asMapping(n)
	name, ok = options.scalar("class_name")
	return name, options, ok
}

// inPackage qualifies a class name as Cassandra does: a name without a dot belongs to pkg.
func inPackage(class, pkg string) string {
	if class == "" || strings.Contains(class, ".") {
		return class
	}
	return pkg + class
}
