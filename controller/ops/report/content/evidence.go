package content

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// printedEvidence is how many subjects of a rule PDF and HTML show. The attachment holds the others.
const printedEvidence = 3

var worstFirst = map[compliance.Result]int{compliance.NotMet: -2, compliance.Unknown: -1}

// evidenceSections prints the worst subjects of each rule, and attaches all of them.
func (s survey) evidenceSections(rules []compliance.RuleResult) []document.ReportSection {
	subject, result := column("subject", "Subject", document.Text), column("result", "Result", document.Status)
	detail := column("detail", "Evidence", document.Text)
	printed := &document.ReportTable{Empty: "No rule had anything to assess.", Columns: []document.ReportColumn{
		column("title", "Rule", document.Text), subject, result, detail, column("observed", "Observed (UTC)", document.Text)}}
	all := &document.ReportTable{DataOnly: true, Attachment: "evidence.csv", Columns: []document.ReportColumn{dataColumn("rule"),
		subject, result, detail, dataColumn("resource"), dataColumn("title"), dataColumn("source"),
		column("observed", "Observed", document.Time), dataColumn("controls")}}
	population := 0
	for _, r := range slices.SortedStableFunc(slices.Values(rules), func(a, b compliance.RuleResult) int {
		return worstFirst[a.Result] - worstFirst[b.Result]
	}) {
		population += total(r.Tally)
		controls := s.controlsOf(r.ID)
		for i, e := range slices.SortedFunc(slices.Values(s.evidence[r.ID]), func(a, b compliance.RuleEvidence) int {
			return cmp.Or(worstFirst[a.Result]-worstFirst[b.Result], a.ObserveTime.Compare(b.ObserveTime), strings.Compare(a.Label, b.Label))
		}) {
			all.Add(r.ID, e.Label, string(e.Result), e.Detail, e.Resource, r.Title, e.Source, timeCell(e.ObserveTime), controls)
			if i == 0 {
				printed.Add(r.Title+" ("+Verdict(r)+")", e.Label, string(e.Result), e.Detail, Observation(e))
			} else if i < printedEvidence && e.Result != compliance.Met {
				printed.Add("", e.Label, string(e.Result), e.Detail, Observation(e))
			}
		}
	}
	extent := "The attached file has a row for every subject of every rule."
	if len(all.Rows) < population {
		extent = fmt.Sprintf("The attached file has %d of %d results: a report holds about %d each of met, not met and unknown.",
			len(all.Rows), population, maxEvidence)
	}
	return []document.ReportSection{{Title: "Results by rule", Table: printed, Text: []string{
		"A rule shows its worst subjects. A rule that is met shows the subject with the oldest observation."}},
		{Title: "Evidence", Table: all, Text: []string{cmp.Or(s.sampled, extent)}}}
}

// controlsOf lists the controls that use a rule, so that an assessor can filter the evidence of one.
func (s survey) controlsOf(rule string) string {
	var ids []string
	for _, p := range s.Profiles {
		for _, c := range p.Controls {
			if slices.Contains(c.Rules, rule) {
				ids = append(ids, p.ID+" "+c.ID)
			}
		}
	}
	return strings.Join(ids, "; ")
}

// Observation says when and by what a piece of evidence was observed, in UTC.
func Observation(e compliance.RuleEvidence) string {
	if e.ObserveTime.IsZero() {
		return "no observation"
	}
	return e.ObserveTime.UTC().Format(minuteLayout) + "\n" + e.Source
}

func exceptionSection(rules []compliance.RuleResult, findings []compliance.RiskFinding) document.ReportSection {
	t := &document.ReportTable{Empty: "No finding has an exception.", Columns: []document.ReportColumn{
		dataColumn("rule"), column("subject", "Subject", document.Text), column("reason", "Reason", document.Text),
		dataColumn("actor"), column("until", "Until", document.Time), column("person", "Accepted by", document.Text),
		column("problem", "Problem", document.Text)}}
	for _, f := range findings {
		if f.State == compliance.Accepted && slices.ContainsFunc(rules, func(r compliance.RuleResult) bool { return r.ID == f.Rule }) {
			e := f.Exception
			t.Add(f.Rule, f.Label, e.Reason, e.Actor, e.ExpireTime.UTC(), resource.ActorName(e.Actor), f.Problem)
		}
	}
	return document.ReportSection{Title: "Exceptions", Table: t}
}
