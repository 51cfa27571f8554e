package isolation

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// document is the part of the OpenAPI document from which the test builds its requests.
type document struct {
	Paths      map[string]map[string]*operation
	Components struct {
		Schemas    map[string]*schema
		Parameters map[string]parameter
	}
}

type operation struct {
	ID          string `json:"operationId"`
	Parameters  []parameter
	RequestBody struct {
		Content map[string]struct{ Schema *schema }
	}
	method, path string
}

type parameter struct {
	Ref      string `json:"$ref"`
	Name, In string
	Required bool
	Schema   *schema
}

type schema struct {
	Ref                     string `json:"$ref"`
	Type                    any    // a name, or a list of names with "null"
	Format, ContentEncoding string
	Enum, Examples          []any
	Properties              map[string]*schema
	Items                   *schema
	Required                []string
	MinLength               int
	Minimum                 float64
}

func (s *schema) is(kind string) bool {
	list, _ := s.Type.([]any)
	return s.Type == kind || slices.Contains(list, any(kind))
}

// isText reports whether the value can hold a name.
func (s *schema) isText() bool {
	return s.is("string") && s.Enum == nil && s.Format == "" && s.ContentEncoding == ""
}

func parseDocument(text []byte) (*document, error) {
	d := &document{}
	return d, json.Unmarshal(text, d)
}

// operations returns all operations by path, so a collection comes before what is below it.
func (d *document) operations() (all []*operation) {
	for path, methods := range d.Paths {
		for method, op := range methods {
			op.method, op.path = strings.ToUpper(method), path
			for i, p := range op.Parameters {
				if p.Ref != "" {
					op.Parameters[i] = d.Components.Parameters[last(p.Ref)]
				}
			}
			all = append(all, op)
		}
	}
	slices.SortFunc(all, func(a, b *operation) int { return cmp.Or(cmp.Compare(a.path, b.path), cmp.Compare(a.method, b.method)) })
	return all
}

func last(name string) string { return name[strings.LastIndexByte(name, '/')+1:] }

func (d *document) resolve(s *schema) *schema {
	if s != nil && s.Ref != "" {
		return d.Components.Schemas[last(s.Ref)]
	}
	return s
}

func (op *operation) takes(query string) bool {
	return slices.ContainsFunc(op.Parameters, func(p parameter) bool { return p.In == "query" && p.Name == query })
}

func (op *operation) inTenant() bool { return strings.HasPrefix(op.path, "/v1/tenants/{tenant}") }

func (d *document) bodySchema(op *operation) *schema {
	return d.resolve(op.RequestBody.Content["application/json"].Schema)
}

// sample returns a value with only the required fields. known holds values by field name, which go before examples.
func (d *document) sample(s *schema, field string, known map[string]any) any {
	s = d.resolve(s)
	if v, ok := known[field]; ok && s.is("string") {
		return v
	}
	switch {
	case len(s.Examples) > 0 && !namesAHost(s.Examples[0]):
		return s.Examples[0]
	case len(s.Examples) > 0:
		return known["url"]
	case len(s.Enum) > 0:
		return s.Enum[0]
	case s.is("object"):
		out := map[string]any{}
		for _, name := range s.Required {
			out[name] = d.sample(s.Properties[name], name, known)
		}
		return out
	case s.is("array"):
		return []any{d.sample(s.Items, field, known)}
	case s.is("boolean"):
		return false
	case s.Format == "date-time":
		return "2026-03-02T00:00:00Z"
	case s.is("string"):
		return strings.Repeat("0", max(s.MinLength, 4))
	}
	return s.Minimum
}

// namesAHost finds the examples that could make the controller connect to another machine.
func namesAHost(example any) bool {
	text, _ := json.Marshal(example)
	return strings.Contains(string(text), "://")
}

// textFields calls visit for each field of a body that can hold a name, also in lists and nested objects. put returns
// the body with that field set.
func (d *document) textFields(s *schema, body any, known map[string]any, depth int, visit func(field string, put func(string) any)) {
	object, _ := body.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
		with := func(value any) any {
			out := maps.Clone(object)
			out[name] = value
			return out
		}
		field := d.resolve(s.Properties[name])
		if field.is("array") {
			field = d.resolve(field.Items)
			one := with
			with = func(value any) any { return one([]any{value}) }
		}
		switch {
		case field == nil:
		case field.isText():
			visit(name, func(text string) any { return with(text) })
		case field.is("object") && depth < 2:
			inner, _ := d.sample(field, name, known).(map[string]any)
			d.textFields(field, inner, known, depth+1, func(name string, put func(string) any) {
				visit(name, func(text string) any { return with(put(text)) })
			})
		}
	}
}
