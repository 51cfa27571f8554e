package sections

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
)

// MaxEvidence bounds the rows of evidence for each of met, not met and unknown, so that passes never crowd out failures.
const MaxEvidence = 40_000

// PrintedEvidence is how many subjects of a rule PDF and HTML show. The attachment holds the others.
const PrintedEvidence = 3

var worstFirst = map[verdict.Result]int{verdict.NotMet: -2, verdict.Unknown: -1}

// Evidence prints the worst subjects of each rule, and attaches all of them. sampled, if set, says why some are missing.
func Evidence(a verdict.Assessment, byRule map[string][]verdict.RuleEvidence, sampled string) []document.ReportSection {
	rules := RulesOf(a, a.Profiles...)
	subject, result := Column("subject", "Subject", document.Text), Column("result", "Result", document.Status)
	detail := Column("detail", "Evidence", document.Text)
	printed := &document.ReportTable{Empty: "No rule had anything to assess.", Columns: []document.ReportColumn{
		Column("title", "Rule", document.Text), subject, result, detail, Column("observed", "Observed (UTC)", document.Text)}}
	all := &document.ReportTable{DataOnly: true, Attachment: "evidence.csv", Columns: []document.ReportColumn{DataColumn("rule"),
		subject, result, detail, DataColumn("resource"), DataColumn("title"), DataColumn("source"),
		Column("observed", "Observed", document.Time), DataColumn("controls")}}
	population := 0
	for _, r := range slices.SortedStableFunc(slices.Values(rules), func(a, b verdict.RuleResult) int {
		return worstFirst[a.Result] - worstFirst[b.Result]
	}) {
		population += r.Tally.Total()
		controls := controlsOf(a, r.ID)
		for i, e := range slices.SortedFunc(slices.Values(byRule[r.ID]), func(a, b verdict.RuleEvidence) int {
			return cmp.Or(worstFirst[a.Result]-worstFirst[b.Result], a.ObserveTime.Compare(b.ObserveTime), strings.Compare(a.Label, b.Label))
		}) {
			all.Add(r.ID, e.Label, string(e.Result), e.Detail, e.Resource, r.Title, e.Source, TimeCell(e.ObserveTime), controls)
			if i == 0 {
				printed.Add(r.Title+" ("+Verdict(r)+")", e.Label, string(e.Result), e.Detail, Observation(e))
			} else if i < PrintedEvidence && e.Result != verdict.Met {
				printed.Add("", e.Label, string(e.Result), e.Detail, Observation(e))
			}
		}
	}
	extent := "The attached file has a row for every subject of every rule."
	if len(all.Rows) < population {
		extent = fmt.Sprintf("The attached file has %d of %d results: a report holds about %d each of met, not met and unknown.",
			len(all.Rows), population, MaxEvidence)
	}
	return []document.ReportSection{{Title: "Results by rule", Table: printed, Text: []string{
		"A rule shows its worst subjects. A rule that is met shows the subject with the oldest observation."}},
		{Title: "Evidence", Table: all, Text: []string{cmp.Or(sampled, extent)}}}
}

// controlsOf lists the controls that use a rule, so that an assessor can filter the evidence of one.
func controlsOf(a verdict.Assessment, rule string) string {
	var ids []string
	for _, p := range a.Profiles {
		for _, c := range p.Controls {
			if slices.Contains(c.Rules, rule) {
				ids = append(ids, p.ID+" "+c.ID)
			}
		}
	}
	return strings.Join(ids, "; ")
}

// Observation says when and by what a piece of evidence was observed, in UTC.
func Observation(e verdict.RuleEvidence) string {
	if e.ObserveTime.IsZero() {
		return "no observation"
	}
	return e.ObserveTime.UTC().Format(MinuteLayout) + "\n" + e.Source
}
