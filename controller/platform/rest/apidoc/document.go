// Package apidoc completes the OpenAPI document that huma derives from the routes, and serves it with an API browser.
// It changes only a copy of the document, so nothing here affects how a request is handled.
package apidoc

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"go.yaml.in/yaml/v3"
)

// object is a JSON object of the document.
type object = map[string]any

// Document is a complete OpenAPI 3.1 document in both of its forms.
type Document struct{ JSON, YAML []byte }

// Complete adds examples and descriptions of errors to a document, and moves what many operations repeat into its
// components.
func Complete(derived *huma.OpenAPI) (Document, error) {
	text, err := derived.MarshalJSON()
	if err != nil {
		return Document{}, err
	}
	var doc object
	if err := yaml.Unmarshal(text, &doc); err != nil { // JSON is YAML, and this reader keeps integers exact
		return Document{}, err
	}
	doc["servers"] = []object{{"url": "/", "description": "the controller that serves this document"}}
	markFiles(doc)
	describeFields(doc, derived.Components.Schemas)
	addExamples(doc)
	shareErrors(doc)
	shareParameters(doc)

	var out Document
	if out.JSON, err = json.Marshal(doc); err != nil {
		return Document{}, err
	}
	var b bytes.Buffer
	enc := yaml.NewEncoder(&b)
	enc.SetIndent(2)
	if err := enc.Encode(doc); err != nil {
		return Document{}, err
	}
	out.YAML = b.Bytes()
	return out, nil
}

// child returns the object below a chain of keys, or nil if there is none.
func child(o object, keys ...string) object {
	for _, k := range keys {
		o, _ = o[k].(object)
	}
	return o
}

// operations returns all operations, ordered by path and method.
func operations(doc object) (all []object) {
	paths := child(doc, "paths")
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		for _, method := range slices.Sorted(maps.Keys(child(paths, path))) {
			all = append(all, child(paths, path, method))
		}
	}
	return all
}

func parameters(op object) []any {
	list, _ := op["parameters"].([]any)
	return list
}

// markFiles declares each response that is neither JSON nor a watch as binary. Without that, generated clients parse it
// as a JSON string.
func markFiles(doc object) {
	for _, op := range operations(doc) {
		for status := range child(op, "responses") {
			content := child(op, "responses", status, "content")
			for mediaType := range content {
				isJSON := mediaType == "application/json" || strings.HasSuffix(mediaType, "+json")
				if schema := child(content, mediaType, "schema"); !isJSON && mediaType != "text/event-stream" && schema["type"] == "string" {
					schema["format"] = "binary"
				}
			}
		}
	}
}

// describeFields adds what huma does not derive from a field. A pointer's zero value means something else than its
// absence, and the client of csm makes only these fields pointers. A number with the option ",string" is sent as a string.
func describeFields(doc object, types huma.Registry) {
	schemas := child(doc, "components", "schemas")
	for name := range schemas {
		t := types.TypeFromRef("#/components/schemas/" + name)
		if t == nil || t.Kind() != reflect.Struct {
			continue
		}
		for _, f := range reflect.VisibleFields(t) {
			field, options, _ := strings.Cut(f.Tag.Get("json"), ",")
			p := child(schemas, name, "properties", field)
			if p != nil && f.Type.Kind() == reflect.Pointer && p["$ref"] == nil {
				p["x-csm-zero-differs"] = true
			}
			if p != nil && slices.Contains(strings.Split(options, ","), "string") {
				p["type"] = "string"
			}
		}
	}
}

// shareParameters defines the most common form of each repeated parameter once, and refers to that definition.
func shareParameters(doc object) {
	form := func(p any) string { text, _ := json.Marshal(p); return string(text) } // it was read from JSON
	uses := map[string]int{}
	shared := object{}
	for _, op := range operations(doc) {
		for _, p := range parameters(op) {
			delete(child(p.(object), "schema"), "description") // the parameter has the same one
			name, f := p.(object)["name"].(string), form(p)
			if uses[f]++; uses[f] > 1 && uses[f] > uses[form(shared[name])] {
				shared[name] = p
			}
		}
	}
	for _, op := range operations(doc) {
		list := parameters(op)
		for i, p := range list {
			if name := p.(object)["name"].(string); form(p) == form(shared[name]) {
				list[i] = object{"$ref": "#/components/parameters/" + name}
			}
		}
	}
	child(doc, "components")["parameters"] = shared
}
