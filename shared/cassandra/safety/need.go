package safety

import (
	"fmt"
	"slices"
	"strings"
)

// Need is a requirement on one fact. The agent cannot link an interpreter, so each has a test beside its expression in CEL.
type Need struct {
	fact string
	// expression has %s for the full name of the fact.
	expression string
	holds      func(value any) bool
}

func isOn(fact string) Need { return Need{fact, "%s", func(v any) bool { return v == true }} }

func isOff(fact string) Need { return Need{fact, "!%s", func(v any) bool { return v == false }} }

func is(fact, want string) Need {
	return Need{fact, `%s == "` + want + `"`, func(v any) bool { return v == want }}
}

func isNot(fact, unwanted string) Need {
	return Need{fact, `%s != "` + unwanted + `"`, func(v any) bool { return v != unwanted }}
}

func isEmpty(fact string) Need {
	return Need{fact, "%s.size() == 0", func(v any) bool { return len(listOf(v)) == 0 }}
}

func hasOnly(fact string, allowed ...string) Need {
	isForbidden := func(item string) bool { return !slices.Contains(allowed, item) }
	return Need{fact, `%s.all(p, p in ["` + strings.Join(allowed, `", "`) + `"])`,
		func(v any) bool { return !slices.ContainsFunc(listOf(v), isForbidden) }}
}

func listOf(v any) []string {
	list, _ := v.([]string)
	return list
}

// Expression returns CEL that holds if all needs do, for the rule's subject. It is empty without needs.
func (r *Rule) Expression(needs []Need) string {
	var terms []string
	for _, n := range needs {
		terms = append(terms, fmt.Sprintf(n.expression, r.Subject+"."+n.fact))
	}
	return strings.Join(terms, " && ")
}

// Fact returns the name of the fact that Observe reads.
func (r *Rule) Fact() string { return r.Needs[0].fact }

// Result is what a rule makes of facts. A greater result is a worse one.
type Result int

// The results. A rule that does not apply is met.
const (
	Met Result = iota
	NotKnown
	NotMet
)

// Apply tests the facts of one subject.
func (r *Rule) Apply(f Facts) Result {
	applies := f.meet(r.When)
	if applies == NotMet {
		return Met
	}
	if applies == NotKnown {
		return NotKnown
	}
	return f.meet(r.Needs)
}

// meet follows CEL: one need that fails decides, whatever is unknown.
func (f Facts) meet(needs []Need) (worst Result) {
	for _, n := range needs {
		value, known := f[n.fact]
		if !known {
			worst = NotKnown
		} else if !n.holds(value) {
			return NotMet
		}
	}
	return worst
}

// countFailures returns how many needs of all rules a value fails.
func countFailures(fact string, value any) (failures int) {
	for _, r := range Rules {
		for _, n := range r.Needs {
			if n.fact == fact && !n.holds(value) {
				failures++
			}
		}
	}
	return failures
}
