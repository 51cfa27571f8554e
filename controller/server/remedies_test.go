package server_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/server"
)

// anyID matches a parameter of a path, a placeholder of a pattern, and the ID that stands for all.
var anyID = regexp.MustCompile(`\{\w+\}|-$`)

// kindsByOperation returns the kind of resource that each operation acts on, such as tenants/*/clusters/*.
func kindsByOperation(t *testing.T) map[string]string {
	t.Helper()
	text, err := server.OpenAPI()
	if err != nil {
		t.Fatal(err)
	}
	var doc struct {
		Paths map[string]map[string]struct {
			ID string `yaml:"operationId"`
		}
	}
	if err := yaml.Unmarshal(text, &doc); err != nil {
		t.Fatal(err)
	}

	kinds := map[string]string{}
	for path, methods := range doc.Paths {
		name := strings.TrimPrefix(path, "/v1/")
		kind := anyID.ReplaceAllString(name[:strings.LastIndex(name, "}")+1], "*")
		if kind == "" && strings.HasPrefix(name, "system") {
			kind = "system"
		}
		for _, op := range methods {
			kinds[op.ID] = kind
		}
	}
	return kinds
}

func TestEachActionOfARemedyIsAnOperationOnItsKindOfResource(t *testing.T) {
	kinds := kindsByOperation(t)
	for _, r := range health.Routes() {
		want, exists := kinds[r.Operation]
		if !exists {
			t.Errorf("the OpenAPI document has no operation %s", r.Operation)
		} else if got := anyID.ReplaceAllString(r.Pattern, "*"); got != want {
			t.Errorf("%s: got the kind %q, want %q", r.Operation, got, want)
		}
	}
}

func TestEachActionOfARemedyHasAButton(t *testing.T) {
	const path = "../web/src/ui/remedy/remedies.ts"
	buttons, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	for _, r := range health.Routes() {
		if !regexp.MustCompile(`(?m)^ +` + r.Operation + `: \[api\.` + r.Operation + `,`).Match(buttons) {
			t.Errorf("%s has no button for %s", path, r.Operation)
		}
	}
}
