package describe

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"go.yaml.in/yaml/v3"

	api "github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

// document is the part of an OpenAPI 3.1 document that callers depend on.
type document struct {
	Paths      map[string]map[string]operation
	Components struct {
		Schemas    map[string]schema
		Parameters map[string]parameter
		Responses  map[string]response
	}
}

type operation struct {
	Parameters  []parameter
	RequestBody struct {
		Required bool
		Content  map[string]media
	} `yaml:"requestBody"`
	Responses map[string]response
	Security  []map[string]any
}

type response struct {
	Ref     string `yaml:"$ref"`
	Content map[string]media
	Headers map[string]media
}

// resolve replaces references to shared parameters and responses by what they refer to.
func (d document) resolve(o operation) operation {
	for i, p := range o.Parameters {
		if name, ok := strings.CutPrefix(p.Ref, "#/components/parameters/"); ok {
			o.Parameters[i] = d.Components.Parameters[name]
		}
	}
	for status, r := range o.Responses {
		if name, ok := strings.CutPrefix(r.Ref, "#/components/responses/"); ok {
			o.Responses[status] = d.Components.Responses[name]
		}
	}
	return o
}

type parameter struct {
	Ref      string `yaml:"$ref"`
	In, Name string
	Required bool
	Schema   schema
}

type media struct{ Schema schema }

func rest() ([]contract.Block, error) {
	text, err := server.OpenAPI()
	if err != nil {
		return nil, err
	}
	var d document
	if err := yaml.Unmarshal(text, &d); err != nil {
		return nil, err
	}
	events, err := watched()
	if err != nil {
		return nil, err
	}
	maps.Copy(d.Components.Schemas, events)
	var out []contract.Block
	for _, path := range slices.Sorted(maps.Keys(d.Paths)) {
		for _, method := range slices.Sorted(maps.Keys(d.Paths[path])) {
			out = append(out, route(strings.ToUpper(method)+" "+path, d.resolve(d.Paths[path][method])))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.Components.Schemas)) {
		out = append(out, object(name, d.Components.Schemas[name]))
	}
	return out, nil
}

const eventStream = "text/event-stream"

// watched are the schemas of what a watch sends. The document calls it a text.
func watched() (map[string]schema, error) {
	r := huma.NewMapRegistry("#/components/schemas/", huma.DefaultSchemaNamer)
	r.Schema(reflect.TypeFor[api.Event](), true, "Event")
	text, err := json.Marshal(r.Map()) // a JSON document is a YAML document
	if err != nil {
		return nil, err
	}
	out := map[string]schema{}
	return out, yaml.Unmarshal(text, out)
}

func route(name string, o operation) contract.Block {
	b := contract.Block{Name: name, Facts: contract.Facts{}.AddIf(len(o.Security) > 0, "authenticated")}
	add := func(name string, required bool, s schema) {
		b.Members = append(b.Members, s.members(name, required)...)
	}
	for _, p := range o.Parameters {
		add(p.In+" "+p.Name, p.Required, p.Schema)
	}
	for _, kind := range slices.Sorted(maps.Keys(o.RequestBody.Content)) {
		add("body "+kind, o.RequestBody.Required, o.RequestBody.Content[kind].Schema)
	}
	problem := false
	for _, code := range slices.Sorted(maps.Keys(o.Responses)) {
		r := o.Responses[code]
		if code >= "400" { // all errors have one form, and which ones there are is no promise
			for _, kind := range slices.Sorted(maps.Keys(r.Content)) {
				if !problem {
					add("answer error "+kind, false, r.Content[kind].Schema)
				}
				problem = true
			}
			continue
		}
		if len(r.Content) == 0 {
			add("answer "+code, false, schema{})
		}
		for _, kind := range slices.Sorted(maps.Keys(r.Content)) {
			s := r.Content[kind].Schema
			if kind == eventStream {
				s = schema{Ref: "#/components/schemas/Event"}
			}
			add("answer "+code+" "+kind, false, s)
		}
		for _, h := range slices.Sorted(maps.Keys(r.Headers)) {
			add(fmt.Sprintf("answer %s header %s", code, h), false, r.Headers[h].Schema)
		}
	}
	return b
}
