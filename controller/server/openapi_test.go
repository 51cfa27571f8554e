package server_test

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/controller/server"
)

var update = flag.Bool("update", false, "write protocol/rest/openapi.yaml")

// The document is written by: go test ./controller/server -run OpenAPI -update
func TestTheCheckedInOpenAPIDocumentIsWhatIsServed(t *testing.T) {
	got, err := server.OpenAPI()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join("..", "..", "protocol", "rest", "openapi.yaml")
	if *update {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Fatal("protocol/rest/openapi.yaml is old; write it with: go test ./controller/server -run OpenAPI -update")
	}
}

func TestEveryOperationHasExamplesAndDescribedErrors(t *testing.T) {
	text, err := server.OpenAPI()
	if err != nil {
		t.Fatal(err)
	}
	type parameter struct {
		Ref      string `yaml:"$ref"`
		In, Name string
		Example  any
	}
	var doc struct {
		Components struct{ Parameters map[string]parameter }
		Paths      map[string]map[string]struct {
			ID         string `yaml:"operationId"`
			Summary    string
			Parameters []parameter
			Body       struct {
				Content map[string]struct{ Example any }
			} `yaml:"requestBody"`
			Responses map[string]struct {
				Ref string `yaml:"$ref"`
			}
		}
	}
	if err := yaml.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}
	for _, methods := range doc.Paths {
		for _, op := range methods {
			if op.Summary == "" {
				t.Errorf("%s has no summary", op.ID)
			}
			for _, p := range op.Parameters {
				if p.Ref != "" {
					p = doc.Components.Parameters[filepath.Base(p.Ref)]
				}
				if p.In == "path" && p.Example == nil {
					t.Errorf("%s: give the parameter %s a struct tag `example`", op.ID, p.Name)
				}
			}
			if body, ok := op.Body.Content["application/json"]; ok && body.Example == nil {
				t.Errorf("%s: give each required field of the body a struct tag `example`", op.ID)
			}
			for status, r := range op.Responses {
				if status >= "400" && r.Ref == "" {
					t.Errorf("%s: describe the error %s in package apidoc", op.ID, status)
				}
			}
		}
	}
}
