package config

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// maxNodes bounds the number of values in a document. Aliases can expand a small file enormously.
const maxNodes = 200_000

// decoder copies the nodes of a document into a value, and remembers the line of each key.
type decoder struct {
	problems *Problems
	source   source
	nodes    int
}

func (d *decoder) report(n *yaml.Node, path string, m *mistake) {
	if m != nil {
		d.problems.addLine(n.Line, path, m.message, m.remedy)
	}
}

// enter resolves an alias. It returns nil for a node that must not be read.
func (d *decoder) enter(n *yaml.Node, path string, depth int) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	var m *mistake
	switch d.nodes++; {
	case d.nodes > maxNodes:
		return nil
	case d.nodes == maxNodes:
		m = &mistake{fmt.Sprintf("the file holds %d values or more", maxNodes), "use fewer values and aliases"}
	case depth > maxDepth:
		m = &mistake{"nested too deep", "write it flatter"}
	case !d.problems.stored:
		m = d.source.misreading(n)
	}
	if d.report(n, path, m); m != nil {
		return nil
	}
	return n
}

func (d *decoder) value(n *yaml.Node, v reflect.Value, path string, depth int) {
	if n = d.enter(n, path, depth); n == nil {
		return
	}
	if isNull(n) {
		d.report(n, path, setEmpty(v))
		return
	}
	switch v = writable(v); {
	case isScalar(v.Type()) && n.Kind == yaml.ScalarNode:
		d.report(n, path, d.scalar(n, v, path))
	case v.Kind() == reflect.Slice:
		d.list(n, v, path, depth)
	case isScalar(v.Type()):
		remedy := fmt.Sprintf("write '%s: value'; put a value that begins with { or [ into quotes", lastKey(path))
		d.report(n, path, &mistake{"one value is wanted here, not a list or a group of keys", remedy})
	case v.Kind() == reflect.Interface:
		if err := n.Decode(v.Addr().Interface()); err != nil {
			d.report(n, path, &mistake{strings.TrimPrefix(err.Error(), "yaml: "), "correct the YAML"})
		}
	default:
		if v.Kind() == reflect.Map {
			v.Set(reflect.MakeMap(v.Type()))
		}
		d.group(n, v, path, depth, map[string]bool{})
	}
}

// setEmpty reads a key without a value. A group keeps its defaults, and a text or a list is empty.
func setEmpty(v reflect.Value) *mistake {
	switch v.Kind() {
	case reflect.Struct:
	case reflect.String, reflect.Slice, reflect.Map, reflect.Pointer, reflect.Interface:
		v.SetZero()
	default:
		if !v.IsZero() { // ambiguous: the default, or false or 0?
			return &mistake{"the key has no value", fmt.Sprintf("write a value, or remove the key to get the default %v", v)}
		}
	}
	return nil
}

func (d *decoder) scalar(n *yaml.Node, v reflect.Value, path string) *mistake {
	number := (v.CanInt() || v.CanUint()) && v.Type() != durationType
	switch {
	case d.problems.stored:
		if (number || v.Kind() == reflect.String) && n.Decode(v.Addr().Interface()) == nil {
			return nil
		}
	case !d.problems.text:
	case number && octal.MatchString(n.Value):
		return &mistake{fmt.Sprintf("%.60s begins with 0, so YAML would read it as an octal number", n.Value), "remove the leading zeros"}
	case v.Kind() == reflect.String || v.Kind() == reflect.Slice:
		if m := d.source.lostWords(n); m != nil {
			return m
		}
	}
	if number && strings.HasSuffix(path, "days") {
		return setScalar(v, dayUnit.ReplaceAllString(n.Value, ""))
	}
	return setScalar(v, n.Value)
}

// list reads a list, and accepts a single word as a list of one. A list type that implements encoding.TextUnmarshaler
// accepts any scalar.
func (d *decoder) list(n *yaml.Node, v reflect.Value, path string, depth int) {
	items, ofScalars := n.Content, isScalar(indirect(v.Type().Elem()))
	switch {
	case n.Kind == yaml.SequenceNode:
	case n.Kind == yaml.ScalarNode && ofScalars && n.Value != "" && !strings.ContainsAny(n.Value, ",; \t\n"):
		items = []*yaml.Node{n}
	case ofScalars:
		d.report(n, path, &mistake{"a list is wanted here", "write '" + lastKey(path) + ": [a, b]'"})
		return
	default:
		d.report(n, path, &mistake{"a list is wanted here", "begin each item below '" + lastKey(path) + ":' with '- '"})
		return
	}
	v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	for i, c := range items {
		if d.nodes >= maxNodes {
			return
		}
		item, key := reflect.New(v.Type().Elem()).Elem(), fmt.Sprintf("%s[%d]", path, i)
		d.problems.lines[key] = c.Line
		if d.value(c, item, key, depth+1); !isNull(c) {
			v.Set(reflect.Append(v, item))
		} else if !d.problems.stored {
			d.report(c, key, &mistake{"this item of the list has no value", "remove it, or put the word null into quotes"})
		}
	}
}

// group reads the keys of a struct or a map. Keys that are in set win over those that are merged in with "<<".
func (d *decoder) group(n *yaml.Node, v reflect.Value, path string, depth int, set map[string]bool) {
	if n.Kind != yaml.MappingNode {
		remedy := "write the keys below '" + lastKey(path) + ":', indented, or in braces"
		d.report(n, path, &mistake{"a group of keys is wanted here", remedy})
		return
	}
	var merged []*yaml.Node
	lines := map[string]int{}
	for i := 0; i+1 < len(n.Content) && d.nodes < maxNodes; i += 2 {
		k, value := d.enter(n.Content[i], path, depth), n.Content[i+1]
		if k == nil {
			continue
		}
		key := join(path, printable(k.Value))
		if first, double := lines[k.Value]; double {
			d.report(k, key, &mistake{fmt.Sprintf("this key stands in line %d already", first), "keep one of the two"})
			continue
		}
		lines[k.Value] = k.Line
		switch merge := k.ShortTag() == "!!merge"; {
		case merge && value.Kind == yaml.SequenceNode:
			merged = value.Content
		case merge:
			merged = []*yaml.Node{value}
		case !set[k.Value]:
			set[k.Value], d.problems.lines[key] = true, k.Line
			d.entry(k, value, v, key, depth+1)
		}
	}
	for _, m := range merged {
		if m = d.enter(m, path, depth+1); m != nil {
			d.group(m, v, path, depth+1, set)
		}
	}
}

func (d *decoder) entry(k, value *yaml.Node, v reflect.Value, path string, depth int) {
	if v.Kind() == reflect.Map {
		item := reflect.New(v.Type().Elem()).Elem()
		d.value(value, item, path, depth)
		v.SetMapIndex(reflect.ValueOf(k.Value).Convert(v.Type().Key()), item)
	} else if f, known := fieldValue(v, k.Value); known {
		d.value(value, f, path, depth)
	} else if strings.Contains(k.Value, " ") && isNull(value) {
		d.report(k, path, &mistake{"unknown key", "if it is part of the value before the comma, " + quoteIt})
	} else {
		d.report(k, path, &mistake{"unknown key", suggest(fmt.Sprintf("%.60s", k.Value), fieldsOf(v.Type()))})
	}
}

// printable shortens a key and makes its invisible characters visible.
func printable(key string) string {
	quoted := strconv.Quote(fmt.Sprintf("%.60s", key))
	return quoted[1 : len(quoted)-1]
}

func lastKey(path string) string { return path[strings.LastIndexByte(path, '.')+1:] }
