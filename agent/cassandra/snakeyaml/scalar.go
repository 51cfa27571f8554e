package snakeyaml

import (
	"math"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Scalar returns the text of a key, and whether it is a scalar. Numbers and booleans are text as written.
func (m *Mapping) Scalar(key string) (string, bool) {
	n := m.Get(key)
	if n == nil || n.Kind != yaml.ScalarNode || n.Tag == "!!binary" {
		return "", false
	}
	return n.Value, true
}

// Text returns the text of a key, or absent if it is not a scalar.
func (m *Mapping) Text(key, absent string) string {
	if s, ok := m.Scalar(key); ok {
		return s
	}
	return absent
}

// Boolean parses a boolean as SnakeYAML does: in any case, quoted or not. ok is false for a value that Cassandra
// refuses.
func (m *Mapping) Boolean(key string, absent bool) (value, ok bool) {
	if !m.Has(key) {
		return absent, !m.Empty(key)
	}
	s, ok := m.Scalar(key)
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

// Integer parses a YAML 1.1 integer as SnakeYAML does: underscores, a sign, 0x, 0b, a leading zero for octal, and base
// 60.
func Integer(s string) (int64, bool) {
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

// List reads a sequence of scalars; a single scalar is not one.
func (m *Mapping) List(key string) (out []string, ok bool) {
	n := m.Get(key)
	if n == nil {
		return nil, true
	}
	if n.Kind != yaml.SequenceNode {
		return nil, false
	}
	for _, c := range n.Content {
		if c = Deref(c); c == nil || c.Kind != yaml.ScalarNode {
			return nil, false
		}
		out = append(out, c.Value)
	}
	return out, true
}

// Class reads a class with parameters (ParameterizedClass): its name alone, a mapping with class_name, or a list of one.
func (m *Mapping) Class(key string) (name string, options *Mapping, ok bool) {
	n := m.Get(key)
	if n != nil && n.Kind == yaml.SequenceNode && len(n.Content) > 0 {
		n = Deref(n.Content[0])
	}
	switch {
	case n == nil:
		return "", nil, true
	case n.Kind == yaml.ScalarNode:
		return n.Value, nil, true
	}
	options = AsMapping(n)
	name, ok = options.Scalar("class_name")
	return name, options, ok
}
