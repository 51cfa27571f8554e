package vault

import (
	"encoding/json"

	"github.com/hashicorp/vault/api"
)

// text is a field of an answer; empty where there is none.
func text(s *api.Secret, field string) string {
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

// texts is a list in an answer.
func texts(s *api.Secret, field string) []string {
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
