// Package spec reads the OpenAPI document, for tests that call every operation and so cover a new one without a change.
package spec

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"
)

// Document is the part of the OpenAPI document from which tests build their requests.
type Document struct {
	Paths      map[string]map[string]*Operation
	Components struct {
		Schemas    map[string]*Schema
		Parameters map[string]Parameter
	}
}

// Operation is one method of one path.
type Operation struct {
	ID          string `json:"operationId"`
	Parameters  []Parameter
	RequestBody struct {
		Content map[string]struct{ Schema *Schema }
	}
	Responses map[string]struct {
		Content map[string]struct{ Schema *Schema }
	}
	// Method and Path are set by Operations.
	Method, Path string `json:"-"`
}

// Parameter is a parameter of an operation.
type Parameter struct {
	Ref      string `json:"$ref"`
	Name, In string
	Required bool
	Schema   *Schema
}

// Schema is a JSON schema.
type Schema struct {
	Ref                     string `json:"$ref"`
	Type                    any    // a name, or a list of names with "null"
	Format, ContentEncoding string
	Enum, Examples          []any
	Properties              map[string]*Schema
	Items                   *Schema
	Required                []string
	MinLength               int
	Minimum                 float64
}

func (s *Schema) is(kind string) bool {
	list, _ := s.Type.([]any)
	return s.Type == kind || slices.Contains(list, any(kind))
}

// IsText reports whether the value can hold a name.
func (s *Schema) IsText() bool {
	return s.is("string") && s.Enum == nil && s.Format == "" && s.ContentEncoding == ""
}

// Parse reads the JSON form of the document.
func Parse(text []byte) (*Document, error) {
	d := &Document{}
	return d, json.Unmarshal(text, d)
}

// Operations returns all operations by path, so a collection comes before what is below it.
func (d *Document) Operations() (all []*Operation) {
	for at, methods := range d.Paths {
		for method, op := range methods {
			op.Method, op.Path = strings.ToUpper(method), at
			for i, p := range op.Parameters {
				if p.Ref != "" {
					op.Parameters[i] = d.Components.Parameters[path.Base(p.Ref)]
				}
			}
			all = append(all, op)
		}
	}
	slices.SortFunc(all, func(a, b *Operation) int { return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Method, b.Method)) })
	return all
}

func (d *Document) resolve(s *Schema) *Schema {
	if s != nil && s.Ref != "" {
		return d.Components.Schemas[path.Base(s.Ref)]
	}
	return s
}

// Takes reports whether the operation has a query parameter or a header of this name.
func (op *Operation) Takes(name string) bool {
	return slices.ContainsFunc(op.Parameters, func(p Parameter) bool { return p.In != "path" && p.Name == name })
}

// InTenant reports whether the path names a tenant.
func (op *Operation) InTenant() bool { return strings.HasPrefix(op.Path, "/v1/tenants/{tenant}") }

// BodySchema returns nil if the operation takes no body.
func (d *Document) BodySchema(op *Operation) *Schema {
	return d.resolve(op.RequestBody.Content["application/json"].Schema)
}

// Lists reports whether the operation reads a list of items.
func (d *Document) Lists(op *Operation) bool {
	result := d.resolve(op.Responses["200"].Content["application/json"].Schema)
	return op.Method == "GET" && result != nil && result.Properties["items"] != nil
}

// Sample returns a value with only the required fields. known holds values by field name, which go before examples.
func (d *Document) Sample(s *Schema, field string, known map[string]any) any {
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
			out[name] = d.Sample(s.Properties[name], name, known)
		}
		return out
	case s.is("array"):
		return []any{d.Sample(s.Items, field, known)}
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

// TextFields calls visit for each field of a body that can hold a name, also in lists and nested objects. put returns
// the body with that field set.
func (d *Document) TextFields(s *Schema, body any, known map[string]any, depth int, visit func(field string, put func(string) any)) {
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
		case field.IsText():
			visit(name, func(text string) any { return with(text) })
		case field.is("object") && depth < 2:
			inner, _ := d.Sample(field, name, known).(map[string]any)
			d.TextFields(field, inner, known, depth+1, func(name string, put func(string) any) {
				visit(name, func(text string) any { return with(put(text)) })
			})
		}
	}
}
