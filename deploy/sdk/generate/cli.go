package main

// csm has a client of its own. It knows resources by their full names, and prints responses unchanged.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// cliFieldType makes an optional scalar a pointer only if zero differs from its absence. csm is built with the
// controller, so the SDK's caution about later releases is not needed.
func cliFieldType(schema object, required, _ bool) string {
	kind := strings.ReplaceAll(goType(schema), "int64", "int")
	if !required && (refName(schema) != "" || schema["x-csm-zero-differs"] == true) {
		return "*" + kind
	}
	return kind
}

var schemaName = regexp.MustCompile(`(^|[\]*])([A-Z])`)

// inAPI returns a Go type as a package that imports package api writes it.
func inAPI(kind string) string { return schemaName.ReplaceAllString(kind, "${1}api.$2") }

func cliOperations(doc object) string {
	var b strings.Builder
	b.WriteString("import \"github.com/cassandra-security-manager/csm/controller/platform/api\"\n")
	for _, op := range operations(doc) {
		name := goName(text(op.spec, "operationId"))
		var parameters []string
		path := strings.TrimPrefix(op.path, "/v1/")
		pattern, suffix := path[:strings.LastIndexByte(path, '}')+1], path[strings.LastIndexByte(path, '}')+1:]
		target, body, query := fmt.Sprintf("target{path: %q}", path), "nil", "nil"
		if pattern != "" {
			parameters = append(parameters, "name string")
			target = fmt.Sprintf("named(name, %q, %s)", suffix, namePatterns(doc, op, pattern))
		}
		if schema := child(op.spec, "requestBody", "content", jsonType, "schema"); schema != nil {
			parameters, body = append(parameters, "body "+inAPI(goType(schema))), "body"
		}
		if fields := queryFields(doc, op); fields != "" {
			fmt.Fprintf(&b, "\n// %[1]sQuery holds the query parameters of %[1]s.\ntype %[1]sQuery struct {\n%s}\n", name, fields)
			parameters, query = append(parameters, "query "+name+"Query"), "query"
		}
		result := cliResult(doc, op)
		fmt.Fprintf(&b, "\n// %s: %s.\nfunc %[1]s(%[3]s) Request[%s] {\n", name, oneLine(text(op.spec, "summary")),
			strings.Join(parameters, ", "), result)
		fmt.Fprintf(&b, "return request[%s](%q, %s, %s, %s)\n}\n", result, op.method, target, body, query)
	}
	return b.String()
}

// namePatterns lists the names that an operation takes. An operation on a tenant's resource also takes the name of the
// system's, if the system has the same operation.
func namePatterns(doc object, op operation, pattern string) string {
	const tenant = "tenants/{tenant}"
	twin := operation{op.method, "", child(doc, "paths", strings.Replace(op.path, tenant, "system", 1), strings.ToLower(op.method))}
	body := func(o operation) string { return refName(child(o.spec, "requestBody", "content", jsonType, "schema")) }
	if strings.HasPrefix(pattern, tenant) && twin.spec != nil && cliResult(doc, twin) == cliResult(doc, op) && body(twin) == body(op) {
		return fmt.Sprintf("%q, %q", pattern, strings.Replace(pattern, tenant, "system", 1))
	}
	return fmt.Sprintf("%q", pattern)
}

// queryFields declares the query parameters for which a request has no method.
func queryFields(doc object, op operation) string {
	var b strings.Builder
	for _, p := range list(op.spec, "parameters") {
		p := parameter(doc, p)
		if name := text(p, "name"); p["in"] == "query" && !slices.Contains(commonQuery, name) {
			tag := fmt.Sprintf("query:%q", name)
			if p["required"] == true {
				tag += ` required:"true"`
			}
			fmt.Fprintf(&b, "%s %s `%s`\n", goName(name), cliFieldType(child(p, "schema"), true, true), tag)
		}
	}
	return b.String()
}

func cliResult(doc object, op operation) string {
	for _, status := range keys(child(op.spec, "responses")) {
		content := child(op.spec, "responses", status, "content")
		schema := child(content, jsonType, "schema")
		if item := pageItem(child(doc, "components", "schemas", refName(schema))); item != "" {
			return "Page[" + inAPI(item) + "]"
		} else if schema != nil {
			return inAPI(goType(schema))
		} else if content[fileType] != nil {
			return "File"
		}
	}
	return "Empty"
}
