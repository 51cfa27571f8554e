package reference

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

const restIntroduction = `# REST operations
The [REST guide](../guides/rest.md) explains logins, lists, errors and retries. Each controller serves an API browser at
` + "`/docs`" + `, with the fields and examples of each operation, and the OpenAPI document at ` + "`/v1/openapi.json`" + `.
`

// Operations returns the page that lists the operations of an OpenAPI document.
func Operations(openAPI []byte) (string, error) {
	var doc struct {
		Paths map[string]map[string]struct {
			Summary    string
			Tags       []string
			Permission string `yaml:"x-csm-permission"`
		}
	}
	if err := yaml.Unmarshal(openAPI, &doc); err != nil {
		return "", err
	}
	tables := map[string]string{}
	for _, path := range slices.Sorted(maps.Keys(doc.Paths)) {
		for _, method := range slices.Sorted(maps.Keys(doc.Paths[path])) {
			op := doc.Paths[path][method]
			tables[strings.Join(op.Tags, ", ")] += fmt.Sprintf("| `%s %s` | %s | %s |\n", strings.ToUpper(method), path,
				op.Permission, cell(op.Summary))
		}
	}
	page := restIntroduction
	for _, tag := range slices.Sorted(maps.Keys(tables)) {
		page += "\n## " + tag + "\n| Operation | Permission | Purpose |\n|---|---|---|\n" + tables[tag]
	}
	return page + generated, nil
}
