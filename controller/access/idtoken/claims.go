package idtoken

import (
	"encoding/json"
	"fmt"
	"strings"
)

// Claims are the claims of a verified token.
type Claims map[string]any

// Subject returns the claim sub.
func (c Claims) Subject() string {
	subject, _ := c["sub"].(string)
	return subject
}

// Values returns a claim as text: one value, one for each element of an array, or none if the claim is absent. A slash
// steps into an object, as in kubernetes.io/pod/name, unless a claim has the whole path as its name.
func (c Claims) Values(path string) []string {
	if value, ok := c[path]; ok {
		return texts(value)
	}
	first, rest, _ := strings.Cut(path, "/")
	if inner, ok := c[first].(map[string]any); ok {
		return Claims(inner).Values(rest)
	}
	return nil
}

func texts(value any) (all []string) {
	switch v := value.(type) {
	case string, bool, json.Number:
		return []string{fmt.Sprint(v)}
	case []any:
		for _, element := range v {
			all = append(all, texts(element)...)
		}
	}
	return all
}
