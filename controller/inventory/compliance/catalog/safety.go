package catalog

import (
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
)

// safetyRules returns the rules of package safety as further items of the list that ends baseline.yaml.
func safetyRules() string {
	type item struct {
		ID, Title, Problem, Subject, Severity string
		When                                  string `yaml:"when,omitempty"`
		Require, Advice                       string
		Examine                               safety.Guidance
	}

	var items []item
	for _, r := range safety.Rules {
		items = append(items, item{ID: r.ID, Title: r.Title, Problem: r.Problem, Subject: r.Subject, Severity: r.Severity,
			When: r.Expression(r.When), Require: r.Expression(r.Needs), Advice: r.Advice, Examine: r.Examine})
	}

	var text strings.Builder
	encoder := yaml.NewEncoder(&text)
	encoder.SetIndent(2)
	if err := encoder.Encode(map[string][]item{"rules": items}); err != nil {
		panic(err) // constants
	}

	_, list, _ := strings.Cut(text.String(), "\n")
	return list
}
