package content

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const notAssessed = "The tenant has not been assessed yet, so every result is unknown. To assess it now, run: csm compliance assess"

// Compliance reports the controls of one profile, or of all if profile is empty, with evidence and audit proofs.
func (r Reader) Compliance(ctx context.Context, profile string) (*document.Document, error) {
	s, err := r.survey(ctx, profile)
	if err != nil {
		return nil, err
	}
	d := &document.Document{Title: "Compliance report",
		Sections: []document.ReportSection{{Text: []string{notAssessed}, Table: controlData(s.Assessment)}}}
	if len(s.Profiles) == 1 {
		d.Title = "Compliance: " + s.Profiles[0].Title
	}
	if !s.Time.IsZero() {
		findings, err := r.findings(ctx)
		if err != nil {
			return nil, err
		}
		history, err := trend.Read(ctx, r.Store, r.Tenant, r.Now.UTC().AddDate(-1, 0, 0).Format(time.DateOnly))
		if err != nil {
			return nil, err
		}
		d.Subtitle = "Assessment of " + s.Time.UTC().Format("2 January 2006, 15:04 UTC")
		d.Sections = s.sections(findings, history)
	}
	proofs, err := r.auditSections(ctx)
	d.Sections = append(d.Sections, proofs...)
	return d, err
}

func (s survey) sections(findings []compliance.RiskFinding, history []trend.DailyFigures) []document.ReportSection {
	rules := RulesOf(s.Assessment, s.Profiles...)
	problems := problemsOf(rules)
	scope, ports := s.scope.section(), portSections(s.ports)
	if s.sampled != "" {
		scope, ports = document.ReportSection{Title: "Scope", Text: []string{s.sampled}}, nil
	}
	opening := []document.ReportSection{s.summary(problems), scope, fixSection(problems)}
	for _, p := range s.Profiles {
		opening = append(opening, profileSection(s.Assessment, p))
	}
	return slices.Concat(opening, historySections(s.Assessment, history), []document.ReportSection{exceptionSection(rules, findings)},
		ports, s.evidenceSections(rules))
}

// RulesOf returns the results of the rules that the profiles' controls use.
func RulesOf(a compliance.Assessment, profiles ...compliance.ProfileResult) []compliance.RuleResult {
	used := map[string]bool{}
	for _, p := range profiles {
		for _, c := range p.Controls {
			for _, id := range c.Rules {
				used[id] = true
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(a.Rules), func(r compliance.RuleResult) bool { return !used[r.ID] })
}

func (s survey) summary(problems []compliance.RuleResult) document.ReportSection {
	var t compliance.Tally
	for _, p := range s.Profiles {
		for _, c := range p.Controls {
			t.Add(c.Result)
		}
	}
	subjects := "the tenant"
	if s.sampled == "" {
		subjects = fmt.Sprintf("%s, %s, %s and its own settings", count(s.scope.total("Nodes"), "node"),
			count(s.scope.total("Ports"), "port"), count(s.scope.total("Certificates"), "certificate"))
	}
	text := fmt.Sprintf("CSM assessed %s against %s. It found %d met and %d not met, and lacks the evidence for %d. %s",
		subjects, count(total(t), "control"), t.Met, t.NotMet, t.Unknown, worstProblem(problems))
	section := document.ReportSection{Text: []string{text, compliance.Disclaimer}, Table: controlData(s.Assessment),
		Figures: []document.ReportFigure{figure("Controls", total(t), ""), figure("Met", t.Met, document.Good),
			figure("Not met", t.NotMet, document.Bad), figure("Unknown", t.Unknown, document.Idle)}}
	if len(s.Profiles) > 1 {
		section.Chart = profileChart(s.Assessment)
	}
	return section
}

func tallyChart(kind string) *document.ReportChart {
	return &document.ReportChart{Kind: kind, Series: []document.ReportSeries{{Name: "Controls met", Tone: document.Good},
		{Name: "Not met", Tone: document.Bad}, {Name: "Unknown", Tone: document.Idle}}}
}

func addTally(c *document.ReportChart, label string, t compliance.Tally) {
	c.Labels = append(c.Labels, label)
	for i, n := range []int{t.Met, t.NotMet, t.Unknown} {
		c.Series[i].Values = append(c.Series[i].Values, float64(n))
	}
}

func profileChart(a compliance.Assessment) *document.ReportChart {
	chart := tallyChart(document.Bar)
	for _, p := range a.Profiles {
		addTally(chart, p.Title, p.Tally)
	}
	return chart
}

// historySections shows the past year of a single profile, if there is more than one day of it.
func historySections(a compliance.Assessment, history []trend.DailyFigures) []document.ReportSection {
	if len(a.Profiles) != 1 {
		return nil
	}
	chart := tallyChart(document.Line)
	for _, f := range history {
		if t, ok := f.Profiles[a.Profiles[0].ID]; ok {
			addTally(chart, f.Day, t)
		}
	}
	if len(chart.Labels) < 2 {
		return nil
	}
	return []document.ReportSection{{Title: "Results by day", Chart: chart}}
}

// Verdict says in a few words what a rule found.
func Verdict(r compliance.RuleResult) string {
	t := r.Tally
	all := total(t)
	switch {
	case r.Result == compliance.NotApplicable:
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
func basis(a compliance.Assessment, c compliance.ControlResult, name func(*compliance.RuleResult) string) string {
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
func Attested(a compliance.Attestation) string {
	return fmt.Sprintf("Attested by %s for %s to %s: %s", resource.ActorName(a.Actor), a.AttestTime.UTC().Format(time.DateOnly),
		a.ExpireTime.UTC().Format(time.DateOnly), a.Evidence)
}

var controlColumns = []document.ReportColumn{column("control", "Control", document.Text),
	column("title", "Requirement", document.Text), column("result", "Result", document.Status), column("basis", "Basis", document.Text)}

func profileSection(a compliance.Assessment, p compliance.ProfileResult) document.ReportSection {
	// Side by side, the basis would get a third of the page.
	columns := append(slices.Clone(controlColumns), column("text", "Requirement and basis", document.Text))
	columns[1].DataOnly, columns[3].DataOnly = true, true
	s := document.ReportSection{Title: p.Title, Table: &document.ReportTable{Columns: columns}}
	if len(a.Profiles) == 1 {
		s.Title = "Controls"
	}
	if p.Note != "" {
		s.Text = []string{p.Note}
	}
	for _, c := range p.Controls {
		lines := basis(a, c, func(r *compliance.RuleResult) string { return "• " + r.Title })
		if c.Result == compliance.Unknown && c.Reason != "" {
			lines += "\nUnknown because " + c.Reason + "."
		}
		s.Table.Add(c.ID, c.Title, string(c.Result), lines, c.Title+"\n"+lines)
	}
	return s
}

// controlData returns the controls of all profiles as one table, for CSV.
func controlData(a compliance.Assessment) *document.ReportTable {
	t := &document.ReportTable{Main: true, DataOnly: true,
		Columns: append([]document.ReportColumn{dataColumn("profile")}, controlColumns...)}
	for _, p := range a.Profiles {
		for _, c := range p.Controls {
			t.Add(p.ID, c.ID, c.Title, string(c.Result), basis(a, c, func(r *compliance.RuleResult) string { return r.ID }))
		}
	}
	return t
}
