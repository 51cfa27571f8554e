package main

import (
	"fmt"
	"slices"
	"strings"
)

const (
	jsonType = "application/json"
	fileType = "application/octet-stream"
)

// otherResults are the parameters that make an operation return a plan or a stream instead of its usual result.
var otherResults = []string{"planOnly", "watch", "since"}

// simplify leaves each operation with one type of result, which is all that a generated method can return. It also
// removes what the hand-written layers do for all operations: authentication and errors.
func simplify(doc object) {
	components := child(doc, "components")
	delete(components, "securitySchemes")
	delete(components, "responses")
	for name := range child(components, "schemas") {
		eachSchema(child(components, "schemas", name), openEnum)
	}
	for _, op := range operations(doc) {
		delete(op.spec, "security")
		op.spec["parameters"] = slices.DeleteFunc(append([]any{}, list(op.spec, "parameters")...), func(p any) bool {
			return slices.Contains(otherResults, text(parameter(doc, p), "name"))
		})
		for _, p := range list(op.spec, "parameters") {
			eachSchema(child(parameter(doc, p), "schema"), openEnum)
		}
		responses := child(op.spec, "responses")
		for status := range responses {
			if !strings.HasPrefix(status, "2") || !simplifyResponse(child(responses, status)) {
				delete(responses, status)
			}
		}
		// Redirects of a browser and WebSockets have no result, and routes such as /livez are not part of the API.
		if len(responses) == 0 || !strings.HasPrefix(op.path, "/v1/") {
			delete(child(doc, "paths", op.path), strings.ToLower(op.method))
		}
		if len(child(doc, "paths", op.path)) == 0 {
			delete(child(doc, "paths"), op.path)
		}
	}
}

// simplifyResponse keeps either JSON or a file. It returns false if the response is only a plan or a stream.
func simplifyResponse(response object) bool {
	content := child(response, "content")
	if len(content) == 0 {
		return true
	}
	delete(content, "application/vnd.csm.plan+json")
	delete(content, "text/event-stream")
	if content[jsonType] != nil {
		response["content"] = object{jsonType: content[jsonType]}
	} else {
		response["content"] = object{fileType: object{"schema": object{"type": "string", "format": "binary"}}}
	}
	return len(content) > 0
}

// openEnum turns an enum into a plain value, so that a value of a later release cannot break an SDK.
func openEnum(schema object) {
	var values []string
	for _, v := range list(schema, "enum") {
		values = append(values, fmt.Sprint(v))
	}
	if values != nil {
		schema["description"] = strings.TrimSpace(fmt.Sprintf("%s (known values: %s)", text(schema, "description"), strings.Join(values, ", ")))
		delete(schema, "enum")
	}
}
