package describe

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

// schema is a JSON schema as far as the API uses it.
type schema struct {
	Ref        string            `yaml:"$ref"`
	Type       any               `yaml:"type"`
	Format     string            `yaml:"format"`
	Pattern    string            `yaml:"pattern"`
	Encoding   string            `yaml:"contentEncoding"`
	Enum       []any             `yaml:"enum"`
	Default    any               `yaml:"default"`
	Minimum    *float64          `yaml:"minimum"`
	Maximum    *float64          `yaml:"maximum"`
	MinLength  *float64          `yaml:"minLength"`
	MaxLength  *float64          `yaml:"maxLength"`
	MinItems   *float64          `yaml:"minItems"`
	MaxItems   *float64          `yaml:"maxItems"`
	Items      *schema           `yaml:"items"`
	Properties map[string]schema `yaml:"properties"`
	Required   []string          `yaml:"required"`
	// Additional is false, or the schema of a map's values.
	Additional yaml.Node `yaml:"additionalProperties"`
}

// object describes a named schema by its fields.
func object(name string, s schema) contract.Block {
	all := s.members("", false)
	return contract.Block{Name: "schema " + name, Facts: all[0].Facts, Members: all[1:]}
}

// members describe a value and what it holds: its fields as name.field, entries of a list as name[], those of a map as name{}.
func (s schema) members(name string, required bool) []contract.Member {
	out := []contract.Member{{Name: name, Facts: s.facts(required)}}
	if s.Items != nil {
		out = append(out, s.Items.members(name+"[]", false)...)
	}
	if s.Additional.Kind == yaml.MappingNode {
		var values schema
		if err := s.Additional.Decode(&values); err != nil {
			fail(err)
		}
		out = append(out, values.members(name+"{}", false)...)
	}
	for _, f := range slices.Sorted(maps.Keys(s.Properties)) {
		full := strings.TrimPrefix(name+"."+f, ".")
		out = append(out, s.Properties[f].members(full, slices.Contains(s.Required, f))...)
	}
	return out
}

func (s schema) facts(required bool) contract.Facts {
	types, ok := s.Type.([]any) // a list, or a single name
	if !ok && s.Type != nil {
		types = []any{s.Type}
	}
	f := contract.Facts{}.Add("type", join(types)).Add("format", s.Format).Add("encoding", s.Encoding).Add("pattern",
		s.Pattern).Add("enum", join(s.Enum))
	if s.Default != nil {
		f = f.Add("default", fmt.Sprint(s.Default))
	}
	for _, b := range []struct {
		name  string
		value *float64
	}{{"minimum", s.Minimum}, {"maximum", s.Maximum}, {"minLength", s.MinLength}, {"maxLength", s.MaxLength},
		{"minItems", s.MinItems}, {"maxItems", s.MaxItems}} {
		if b.value != nil {
			f = f.Add(b.name, strconv.FormatFloat(*b.value, 'f', -1, 64))
		}
	}
	if s.Ref != "" {
		f = f.Add("shape", path.Base(s.Ref))
	}
	return f.AddIf(s.Additional.Value == "false", "closed").AddIf(required, "required")
}

func join(values []any) string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = fmt.Sprint(v)
	}
	return strings.Join(out, "|")
}
