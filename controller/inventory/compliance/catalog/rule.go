package catalog

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/pki/rules/policy"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/config"
)

// Rule is a requirement on one kind of subject.
type Rule struct {
	// ID of a tenant's rule starts with the ID of its profile and a dot, once the profile is parsed.
	ID       string `yaml:"id"`
	Title    string `yaml:"title"`
	Subject  string `yaml:"subject"`
	Severity string `yaml:"severity"`
	// Problem words a failure of the rule, as the headline of its findings.
	Problem string `yaml:"problem"`
	// When selects the subjects that the rule applies to, and Require is what they must meet. Both are CEL.
	When    string `yaml:"when"`
	Require string `yaml:"require"`
	Advice  string `yaml:"advice"`
	// Actions are the remedies. A finding proposes the first one that is possible for its subject.
	Actions []string `yaml:"actions"`
	// Examine is nil for a rule that `csm examine` does not report. Only a built-in rule can have it.
	Examine *safety.Guidance `yaml:"examine"`

	when, require *policy.Condition
}

// NotApplicable is the result for a subject that a rule's When does not select.
const NotApplicable = verdict.NotApplicable

// Evaluate returns the result for one subject and its cost. err explains an unknown result.
func (r *Rule) Evaluate(ctx context.Context, f Facts) (result verdict.Result, cost uint64, err error) {
	if r.when != nil {
		var applies bool
		if applies, cost, err = r.when.Holds(ctx, f); err != nil {
			return verdict.Unknown, cost, err
		} else if !applies {
			return NotApplicable, cost, nil
		}
	}
	met, more, err := r.require.Holds(ctx, f)
	switch {
	case err != nil:
		return verdict.Unknown, cost + more, err
	case met:
		return verdict.Met, cost + more, nil
	}
	return verdict.NotMet, cost + more, nil
}

// Evidence shows the facts that the rule requires something of, and those that it lacks. cause is Evaluate's error.
func (r *Rule) Evidence(f Facts, cause error) string {
	names := r.require.Variables
	if cause != nil && r.when != nil {
		names = slices.Compact(slices.Sorted(slices.Values(slices.Concat(names, r.when.Variables))))
	}
	var parts []string
	lacking := false
	for _, name := range names {
		if variables()[name] != nil {
			_, known := f.ResolveName(name)
			parts, lacking = append(parts, f.describe(name)), lacking || !known
		}
	}
	if cause != nil && !lacking {
		parts = []string{"the rule could not be evaluated: " + cause.Error()}
	}
	return fmt.Sprintf("%.400s", strings.Join(parts, "; "))
}

// WhyMissing returns the first of the reasons, which are keyed like Facts, that explains a fact that the rule lacks.
func (r *Rule) WhyMissing(f Facts, reasons map[string]string) string {
	names := r.require.Variables
	if r.when != nil {
		names = slices.Concat(r.when.Variables, names)
	}
	for _, name := range names {
		if _, fact, _ := strings.Cut(name, "."); f[fact] == nil && reasons[fact] != "" {
			return reasons[fact]
		}
	}
	return ""
}

// compile checks the rule at key and prepares it for Evaluate.
func (r *Rule) compile(p *config.Problems, key string, trusted bool) {
	r.Severity = cmp.Or(r.Severity, "medium")
	checkText(p, key+".title", r.Title, 1, maxTitle)
	checkText(p, key+".problem", r.Problem, 0, maxTitle)
	r.Problem = cmp.Or(r.Problem, verdict.DefaultProblem(r.Title))
	checkText(p, key+".advice", r.Advice, 0, maxNote)
	checkChoice(p, key+".severity", r.Severity, verdict.Levels)
	if r.Examine != nil && !trusted {
		p.Add(key+".examine", "only a built-in rule can have this key", "remove it")
	}
	if !checkChoice(p, key+".subject", r.Subject, slices.Sorted(maps.Keys(schema))) {
		return
	}
	possible := map[string][]string{Certificate: {verdict.Renew, verdict.Revoke}, Ring: {verdict.Rollout}}[r.Subject]
	for _, action := range r.Actions {
		if !slices.Contains(possible, action) {
			p.Add(key+".actions", fmt.Sprintf("%.40q is no remedy for the subject %s", action, r.Subject),
				"use renew or revoke for a certificate, and rollout for a ring")
		}
	}
	condition := func(key, text string) *policy.Condition {
		if !checkFactNames(p, key, text, r.Subject) {
			return nil
		}
		return dialect().Compile(p, key, text, trusted)
	}
	if r.When != "" {
		r.when = condition(key+".when", r.When)
	}
	if r.Require == "" {
		p.Add(key+".require", "the rule requires nothing", "add an expression such as certificate.key_bits >= 3072")
		return
	}
	r.require = condition(key+".require", r.Require)
}

func checkChoice(p *config.Problems, key, value string, choices []string) bool {
	ok := slices.Contains(choices, value)
	if !ok {
		p.Add(key, fmt.Sprintf("%.40q is not a possible value", value), suggest(value, choices))
	}
	return ok
}

func checkText(p *config.Problems, key, text string, least, most int) {
	if len(text) < least {
		p.Add(key, "a value is required", "")
	} else if len(text) > most {
		p.Add(key, fmt.Sprintf("the text has more than %d bytes", most), "shorten it")
	} else if strings.ContainsFunc(strings.TrimSuffix(text, "\n"), unicode.IsControl) {
		p.Add(key, "the text has a line break or another control character", "write it as one line")
	}
}
