// Command generate derives the SDKs' sources from the OpenAPI document. Run it in the root of the repository.
//
// It writes the types and methods of the Go SDK, and the types and operations of csm. With -simplified, it instead writes
// the document that the generators for Python, Java and TypeScript read.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"log"
	"os"

	"go.yaml.in/yaml/v3"
)

func main() {
	log.SetFlags(0)
	simplified := flag.String("simplified", "", "write the simplified document to this JSON `file`")
	flag.Parse()
	if err := run(*simplified); err != nil {
		log.Fatal(err)
	}
}

func run(simplified string) error {
	text, err := os.ReadFile("protocol/rest/openapi.yaml")
	if err != nil {
		return err
	}
	var doc object
	if err := yaml.Unmarshal(text, &doc); err != nil {
		return err
	}
	simplify(doc)
	if simplified != "" {
		if text, err = json.Marshal(doc); err != nil {
			return err
		}
		return os.WriteFile(simplified, text, 0o644)
	}
	return errors.Join(
		writeGo("deploy/sdk/go/api/types.gen.go", goTypes(doc, sdkFieldType)),
		writeGo("deploy/sdk/go/api/methods.gen.go", goMethods(doc)),
		writeGo("controller/platform/api/types.gen.go", goTypes(doc, cliFieldType)),
		writeGo("controller/platform/api/op/operations.gen.go", cliOperations(doc)))
}
