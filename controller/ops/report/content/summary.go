package content

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
)

// firstFixes is how many problems a report opens with.
const firstFixes = 5

// problemsOf returns the rules that fail without an exception: by severity, and then by the number of subjects.
func problemsOf(rules []compliance.RuleResult) []compliance.RuleResult {
	failing := slices.DeleteFunc(slices.Clone(rules), func(r compliance.RuleResult) bool { return r.Tally.NotMet <= r.Excepted })
	slices.SortStableFunc(failing, func(a, b compliance.RuleResult) int {
		return cmp.Or(slices.Index(verdict.Levels, b.Severity)-slices.Index(verdict.Levels, a.Severity),
			b.Tally.NotMet-a.Tally.NotMet)
	})
	return failing
}

func problemOf(r compliance.RuleResult) string {
	return cmp.Or(r.Problem, verdict.DefaultProblem(r.Title))
}

// worstProblem returns the sentence that ends a summary.
func worstProblem(problems []compliance.RuleResult) string {
	if len(problems) == 0 {
		return "What CSM observed shows nothing to fix first."
	}
	return fmt.Sprintf("CSM found %s of problem, and the first to fix is: %s.", count(len(problems), "kind"),
		strings.TrimSuffix(problemOf(problems[0]), "."))
}

func fixSection(problems []compliance.RuleResult) document.ReportSection {
	t := &document.ReportTable{Empty: "Nothing, apart from exceptions and what is unknown.", Columns: []document.ReportColumn{
		column("severity", "Severity", document.Status), column("problem", "Problem", document.Text),
		column("affected", "Affects", document.Text), column("advice", "What to do", document.Text)}}
	for _, r := range problems[:min(len(problems), firstFixes)] {
		affected := fmt.Sprintf("%d of %d", r.Tally.NotMet, r.Tally.Total())
		if len(r.Evidence) > 0 && r.Evidence[0].Result == compliance.NotMet {
			if r.Tally.NotMet == 1 {
				affected = r.Evidence[0].Label
			} else {
				affected += ", such as\n" + r.Evidence[0].Label
			}
		}
		t.Add(r.Severity, problemOf(r), affected, r.Advice)
	}
	return document.ReportSection{Title: "What to fix first", Table: t}
}

// count returns a number with its noun, whose plural must end in s.
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
