// Package sections builds the parts of a compliance report from results: controls, evidence and ports.
//
// It reads no state, so the controllers' reports and that of `csm examine` share it.
package sections

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RulesOf returns the results of the rules that the profiles' controls use.
func RulesOf(a verdict.Assessment, profiles ...verdict.ProfileResult) []verdict.RuleResult {
	used := map[string]bool{}
	for _, p := range profiles {
		for _, c := range p.Controls {
			for _, id := range c.Rules {
				used[id] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(a.Rules), func(r verdict.RuleResult) bool { return !used[r.ID] })
}

// Verdict says in a few words what a rule found.
func Verdict(r verdict.RuleResult) string {
	t := r.Tally
	all := t.Total()
	switch {
	case r.Result == verdict.NotApplicable:
		return "not applicable"
	case all == 0:
		return cmp.Or(r.Reason, "nothing to assess")
	case t.NotMet > 0:
		return fmt.Sprintf("%d of %d not met", t.NotMet, all)
	case t.Unknown > 0:
		return fmt.Sprintf("%d of %d unknown", t.Unknown, all)
	}
	return fmt.Sprintf("%d of %d met", t.Met, all)
}

// basis lists what a control's result rests on. name gives a rule's title for readers, or its ID for programs.
func basis(a verdict.Assessment, c verdict.ControlResult, name func(*verdict.RuleResult) string) string {
	var lines []string
	for _, id := range c.Rules {
		if r := a.Rule(id); r != nil {
			lines = append(lines, name(r)+": "+Verdict(*r))
		}
	}
	if c.Manual != "" {
		lines = append(lines, "Check by hand: "+c.Manual)
	}
	if c.Attestation != nil {
		lines = append(lines, Attested(*c.Attestation))
	}
	return strings.Join(lines, "\n")
}

// Attested describes an attestation in one sentence.
func Attested(a verdict.Attestation) string {
	return fmt.Sprintf("Attested by %s for %s to %s: %s", resource.ActorName(a.Actor), a.AttestTime.UTC().Format(time.DateOnly),
		a.ExpireTime.UTC().Format(time.DateOnly), a.Evidence)
}

var controlColumns = []document.ReportColumn{Column("control", "Control", document.Text),
	Column("title", "Requirement", document.Text), Column("result", "Result", document.Status), Column("basis", "Basis", document.Text)}

// Profile lists the controls of a profile, each with its basis.
func Profile(a verdict.Assessment, p verdict.ProfileResult) document.ReportSection {
	// Side by side, the basis would get a third of the page.
	columns := append(slices.Clone(controlColumns), Column("text", "Requirement and basis", document.Text))
	columns[1].DataOnly, columns[3].DataOnly = true, true
	s := document.ReportSection{Title: p.Title, Table: &document.ReportTable{Columns: columns}}
	if len(a.Profiles) == 1 {
		s.Title = "Controls"
	}
	if p.Note != "" {
		s.Text = []string{p.Note}
	}
	for _, c := range p.Controls {
		lines := basis(a, c, func(r *verdict.RuleResult) string { return "• " + r.Title })
		if c.Result == verdict.Unknown && c.Reason != "" {
			lines += "\nUnknown because " + c.Reason + "."
		}
		s.Table.Add(c.ID, c.Title, string(c.Result), lines, c.Title+"\n"+lines)
	}
	return s
}

// ControlData returns the controls of all profiles as one table, for CSV.
func ControlData(a verdict.Assessment) *document.ReportTable {
	t := &document.ReportTable{Main: true, DataOnly: true,
		Columns: append([]document.ReportColumn{DataColumn("profile")}, controlColumns...)}
	for _, p := range a.Profiles {
		for _, c := range p.Controls {
			t.Add(p.ID, c.ID, c.Title, string(c.Result), basis(a, c, func(r *verdict.RuleResult) string { return r.ID }))
		}
	}
	return t
}
