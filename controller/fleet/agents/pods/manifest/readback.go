package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	kubeyaml "go.yaml.in/yaml/v2"
	"go.yaml.in/yaml/v3"
)

// This file checks what the package reads and writes with the parser of kubectl. That one follows YAML 1.1, in which `yes` is true.
// Our own encoder also changes the values of some block scalars.

// kubernetesValues returns the documents of a file as Kubernetes reads them, without the empty ones.
func kubernetesValues(data []byte) (values []any, _ error) {
	decoder := kubeyaml.NewDecoder(bytes.NewReader(data))
	for {
		var value any
		err := decoder.Decode(&value)
		switch {
		case errors.Is(err, io.EOF):
			return values, nil
		case err != nil:
			return nil, err
		case value != nil:
			values = append(values, value)
		}
	}
}

// isPlainText reports whether Kubernetes reads a text without quotes as that text.
func isPlainText(s string) bool {
	var value any
	err := kubeyaml.Unmarshal([]byte(s), &value)
	read, isText := value.(string)
	return err == nil && isText && read == s
}

// meaningOf returns the value that a tree stands for. It takes it from the spelling in which the encoder makes no mistakes.
func meaningOf(n *yaml.Node) (any, error) {
	text, err := marshal(inSafestStyle(n))
	if err != nil {
		return nil, err
	}

	var value any
	err = kubeyaml.Unmarshal(text, &value)
	return value, err
}

func inSafestStyle(n *yaml.Node) *yaml.Node {
	out := &yaml.Node{Kind: n.Kind, Tag: n.Tag, Value: n.Value, Style: n.Style & yaml.TaggedStyle}
	isQuotedOrBlock := n.Style&^yaml.TaggedStyle != 0
	if n.Kind == yaml.ScalarNode && (isQuotedOrBlock || strings.Contains(n.Value, "\n")) {
		out.Style |= yaml.DoubleQuotedStyle
	}

	for _, item := range n.Content {
		out.Content = append(out.Content, inSafestStyle(item))
	}
	return out
}

// encode returns a tree as YAML that Kubernetes reads with the tree's values, or an error.
func encode(n *yaml.Node) ([]byte, error) {
	n = expand(n)
	respell(n, false)
	return encodeChecked(n)
}

func encodeChecked(n *yaml.Node) ([]byte, error) {
	text, err := marshal(n)
	if err != nil {
		return nil, err
	}

	var got any
	if err := kubeyaml.Unmarshal(text, &got); err != nil {
		return nil, errChanged("a value")
	}
	return text, checkMeaning(n, got)
}

// checkMeaning returns an error unless a tree stands for this value.
func checkMeaning(n *yaml.Node, value any) error {
	meant, err := meaningOf(n)
	if err != nil {
		return fmt.Errorf("read the manifest back: %w", err)
	}
	if path, differs := firstDifference(meant, value); differs {
		return errChanged(strings.TrimPrefix(path, "."))
	}
	return nil
}

func errChanged(path string) error {
	return errManifest("write that value in double quotes and without `<<`, or give the manifest as JSON", "CSM would change %.200s", path)
}

// respell gives another style to each scalar that would not survive the encoder.
func respell(n *yaml.Node, inFlow bool) {
	for _, item := range n.Content {
		respell(item, inFlow || n.Style&yaml.FlowStyle != 0)
	}

	switch {
	case n.Kind != yaml.ScalarNode:
	case isNull(n) && inFlow: // an empty null would become an empty text
		n.Value = "null"
	case n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 || strings.Contains(n.Value, "\n"):
		for _, style := range []yaml.Style{yaml.LiteralStyle, yaml.DoubleQuotedStyle} {
			if !survives(n) {
				n.Style = n.Style&yaml.TaggedStyle | style
			}
		}
	}
}

func survives(scalar *yaml.Node) bool {
	sample := mapping()
	put(sample, "value", scalar)
	put(sample, "items", list(scalar))

	_, err := encodeChecked(sample)
	return err == nil
}

// firstDifference returns a path such as ".spec.args[0]".
func firstDifference(a, b any) (path string, differs bool) {
	if reflect.DeepEqual(a, b) {
		return "", false
	}

	var paths []string
	switch a := a.(type) {
	case map[any]any:
		b, _ := b.(map[any]any)
		for key := range a {
			if below, differs := firstDifference(a[key], b[key]); differs {
				paths = append(paths, fmt.Sprintf(".%v%s", key, below))
			}
		}
	case []any:
		b, _ := b.([]any)
		for i := range min(len(a), len(b)) {
			if below, differs := firstDifference(a[i], b[i]); differs {
				paths = append(paths, fmt.Sprintf("[%d]%s", i, below))
			}
		}
	}

	if len(paths) == 0 {
		return "", true
	}
	return slices.Min(paths), true
}
