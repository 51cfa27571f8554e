package apidoc

import (
	"path"
	"strings"
)

const (
	someHash       = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"
	somePEM        = "-----BEGIN CERTIFICATE-----\nMIIC…\n-----END CERTIFICATE-----\n"
	somePublicKey  = "-----BEGIN PUBLIC KEY-----\nMHYw…\n-----END PUBLIC KEY-----\n"
	someRequestPEM = "-----BEGIN CERTIFICATE REQUEST-----\nMIIB…\n-----END CERTIFICATE REQUEST-----\n"
)

// Names mean the same throughout the API, so one example serves every parameter or field of a name. A struct tag
// `example` takes precedence.
var (
	pathExamples = object{
		"anchor": "old-ca", "authority": "root", "backup": "20300131-120000", "certificate": "0194b2f3a6c17e5d9b3c4a8f60d2e1c7",
		"cluster": "prod-eu", "controller": "csm1", "crl": "0", "drill": "leader-lost", "issuer": "eu-west-1", "key": someHash,
		"node": "n1", "region": "eu-west-1", "request": "1", "rollout": "1", "rotation": "1", "rule": "application", "run": "1",
		"sha256": someHash, "tenant": "default", "token": "a1b2c3", "trustDomain": "internode", "version": "1",
	}
	fieldExamples = object{
		"authority": "root", "certificate": somePEM, "chain": somePEM, "csr": someRequestPEM, "fingerprint": someHash,
		"id": "prod-eu", "member": "tenants/default/clusters/prod-eu/nodes/n1", "need": 2, "node": "n1", "of": 3,
		"owner": "dba-team", "pem": somePEM, "planHash": someHash, "public": "AbC…", "publicKey": somePublicKey,
		"reason": "CHG-1042", "record": "…", "region": "eu-west-1", "set": "a1b2c3", "share": "csm-share-…",
		"source": "old-inventory", "text": "validity: 30d\n",
	}
)

// addExamples gives an example to each path parameter, and to each JSON request body one with its required fields.
func addExamples(doc object) {
	schemas := child(doc, "components", "schemas")
	for _, op := range operations(doc) {
		for _, p := range parameters(op) {
			p := p.(object)
			if tagged, _ := child(p, "schema")["examples"].([]any); len(tagged) > 0 {
				p["example"] = tagged[0]
			} else if example, ok := pathExamples[p["name"].(string)]; ok && p["in"] == "path" {
				p["example"] = example
			}
		}
		if body := child(op, "requestBody", "content", "application/json"); body != nil {
			if example := exampleOf(schemas, "", child(body, "schema")); example != nil {
				body["example"] = example
			}
		}
	}
}

// exampleOf returns the smallest example of a field, or nil if it or one of its required fields has none.
func exampleOf(schemas object, name string, schema object) any {
	if ref, ok := schema["$ref"].(string); ok {
		schema = child(schemas, path.Base(ref))
	}
	for _, key := range []string{"examples", "enum"} {
		if list, _ := schema[key].([]any); len(list) > 0 {
			return list[0]
		}
	}
	switch {
	case schema["format"] == "date-time":
		return "2030-01-31T12:00:00Z"
	case schema["type"] == "boolean":
		return true
	case schema["items"] != nil:
		if item := exampleOf(schemas, strings.TrimSuffix(name, "s"), child(schema, "items")); item != nil {
			return []any{item}
		}
		return nil
	case schema["type"] != "object":
		return fieldExamples[name]
	}
	example := object{}
	required, _ := schema["required"].([]any)
	for _, field := range required {
		field := field.(string)
		if example[field] = exampleOf(schemas, field, child(schema, "properties", field)); example[field] == nil {
			return nil
		}
	}
	return example
}
