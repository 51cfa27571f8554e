package vault

import (
	"encoding/json"

	"github.com/hashicorp/vault/api"
)

// stringField returns a field of a response as text, or "" if it is missing.
func stringField(s *api.Secret, field string) string {
	if s == nil {
		return ""
	}
	switch v := s.Data[field].(type) {
	case string:
		return v
	case json.Number:
		return v.String()
	}
	return ""
}

// stringsField returns the strings in a list field of a response.
func stringsField(s *api.Secret, field string) []string {
	if s == nil {
		return nil
	}
	var out []string
	all, _ := s.Data[field].([]any)
	for _, v := range all {
		if t, ok := v.(string); ok {
			out = append(out, t)
		}
	}
	return out
}
