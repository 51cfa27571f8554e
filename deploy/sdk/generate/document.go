package main

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// object is a JSON object of the document.
type object = map[string]any

// child returns the object below a chain of keys, or nil if there is none.
func child(o object, keys ...string) object {
	for _, k := range keys {
		o, _ = o[k].(object)
	}
	return o
}

func text(o object, key string) string {
	s, _ := o[key].(string)
	return s
}

func list(o object, key string) []any {
	l, _ := o[key].([]any)
	return l
}

func keys(o object) []string { return slices.Sorted(maps.Keys(o)) }

// refName returns the name of the component that o refers to, or "".
func refName(o object) string {
	if ref := text(o, "$ref"); ref != "" {
		return path.Base(ref)
	}
	return ""
}

// parameter resolves a reference to a shared parameter.
func parameter(doc object, p any) object {
	if name := refName(p.(object)); name != "" {
		return child(doc, "components", "parameters", name)
	}
	return p.(object)
}

// operation is one method on one path.
type operation struct {
	method, path string
	spec         object
}

// operations returns all operations, ordered by path and method.
func operations(doc object) (all []operation) {
	for _, p := range keys(child(doc, "paths")) {
		for _, method := range keys(child(doc, "paths", p)) {
			all = append(all, operation{strings.ToUpper(method), p, child(doc, "paths", p, method)})
		}
	}
	return all
}

// eachSchema calls visit for a schema and for those nested in it. It does not follow references.
func eachSchema(schema object, visit func(object)) {
	if schema == nil {
		return
	}
	visit(schema)
	eachSchema(child(schema, "items"), visit)
	eachSchema(child(schema, "additionalProperties"), visit)
	for name := range child(schema, "properties") {
		eachSchema(child(schema, "properties", name), visit)
	}
}
