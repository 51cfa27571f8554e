package content

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
)

const notAssessed = "The tenant has not been assessed yet, so every result is unknown. To assess it now, run: csm compliance assess"

// Compliance reports the controls of one profile, or of all if profile is empty, with evidence and audit proofs.
func (r Reader) Compliance(ctx context.Context, profile string) (*document.Document, error) {
	a, err := r.Assessment(ctx, profile)
	if err != nil {
		return nil, err
	}
	d := &document.Document{Title: "Compliance report"}
	if len(a.Profiles) == 1 {
		d.Title = "Compliance: " + a.Profiles[0].Title
	}
	summary := document.ReportSection{Text: []string{notAssessed}, Table: controlData(a)}
	if !a.Time.IsZero() {
		d.Subtitle = "Assessment of " + a.Time.UTC().Format("2 January 2006, 15:04 UTC")
		summary.Text, summary.Figures = []string{compliance.Disclaimer}, controlFigures(a)
	}
	if len(a.Profiles) > 1 {
		summary.Chart = profileChart(a)
	}
	d.Sections = append(d.Sections, summary)
	for _, p := range a.Profiles {
		d.Sections = append(d.Sections, profileSection(a, p))
	}
	if !a.Time.IsZero() {
		findings, err := r.findings(ctx)
		if err != nil {
			return nil, err
		}
		history, err := trend.Read(ctx, r.Store, r.Tenant, r.Now.UTC().AddDate(-1, 0, 0).Format(time.DateOnly))
		if err != nil {
			return nil, err
		}
		rules := RulesOf(a, a.Profiles...)
		d.Sections = append(append(d.Sections, historySections(a, history)...), evidenceSection(rules), exceptionSection(rules, findings))
	}
	proofs, err := r.auditSections(ctx)
	d.Sections = append(d.Sections, proofs...)
	return d, err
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

func controlFigures(a compliance.Assessment) []document.ReportFigure {
	var t compliance.Tally
	for _, p := range a.Profiles {
		for _, c := range p.Controls {
			t.Add(c.Result)
		}
	}
	return []document.ReportFigure{figure("Controls", t.Met+t.NotMet+t.Unknown, ""), figure("Met", t.Met, document.Good),
		figure("Not met", t.NotMet, document.Bad), figure("Unknown", t.Unknown, document.Idle)}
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
	all := t.Met + t.NotMet + t.Unknown
	switch {
	case all == 0:
		return "nothing to assess"
	case t.NotMet > 0:
		return fmt.Sprintf("%d of %d not met", t.NotMet, all)
	case t.Unknown > 0:
		return fmt.Sprintf("%d of %d unknown", t.Unknown, all)
	}
	return fmt.Sprintf("%d of %d met", t.Met, all)
}

func basis(a compliance.Assessment, c compliance.ControlResult) string {
	var lines []string
	for _, id := range c.Rules {
		if r := a.Rule(id); r != nil {
			lines = append(lines, id+": "+Verdict(*r))
		}
	}
	if c.Manual != "" {
		lines = append(lines, "Check by hand: "+c.Manual)
	}
	return strings.Join(lines, "\n")
}

var controlColumns = []document.ReportColumn{column("control", "Control", document.Text),
	column("title", "Requirement", document.Text), column("result", "Result", document.Status), column("basis", "Basis", document.Text)}

func profileSection(a compliance.Assessment, p compliance.ProfileResult) document.ReportSection {
	s := document.ReportSection{Title: p.Title, Table: &document.ReportTable{Columns: controlColumns}}
	if len(a.Profiles) == 1 {
		s.Title = "Controls"
	}
	if p.Note != "" {
		s.Text = []string{p.Note}
	}
	for _, c := range p.Controls {
		s.Table.Add(c.ID, c.Title, string(c.Result), basis(a, c))
	}
	return s
}

// controlData returns the controls of all profiles as one table, for CSV.
func controlData(a compliance.Assessment) *document.ReportTable {
	t := &document.ReportTable{Main: true, DataOnly: true,
		Columns: append([]document.ReportColumn{dataColumn("profile")}, controlColumns...)}
	for _, p := range a.Profiles {
		for _, c := range p.Controls {
			t.Add(p.ID, c.ID, c.Title, string(c.Result), basis(a, c))
		}
	}
	return t
}

func evidenceSection(rules []compliance.RuleResult) document.ReportSection {
	t := &document.ReportTable{Empty: "No rule had anything to assess.", Columns: []document.ReportColumn{
		column("rule", "Rule", document.Text), column("subject", "Subject", document.Text), column("result", "Result", document.Status),
		column("detail", "Values that the rule read", document.Text), dataColumn("resource")}}
	for _, result := range []compliance.Result{compliance.NotMet, compliance.Unknown, compliance.Met} {
		for _, r := range rules {
			for i, e := range r.Evidence {
				if r.Result == result && (i == 0 || e.Result != compliance.Met) {
					t.Add(r.ID, e.Label, string(e.Result), e.Detail, e.Resource)
				}
			}
		}
	}
	return document.ReportSection{Title: "Evidence", Table: t,
		Text: []string{"Each rule keeps a sample of its subjects, the worst first. The counts above cover all subjects."}}
}

func exceptionSection(rules []compliance.RuleResult, findings []compliance.RiskFinding) document.ReportSection {
	t := &document.ReportTable{Empty: "No finding has an exception.", Columns: []document.ReportColumn{
		column("rule", "Rule", document.Text), column("subject", "Subject", document.Text), column("reason", "Reason", document.Text),
		column("actor", "Accepted by", document.Text), column("until", "Until", document.Time)}}
	for _, f := range findings {
		if f.State == compliance.Accepted && slices.ContainsFunc(rules, func(r compliance.RuleResult) bool { return r.ID == f.Rule }) {
			t.Add(f.Rule, f.Label, f.Exception.Reason, f.Exception.Actor, f.Exception.ExpireTime.UTC())
		}
	}
	return document.ReportSection{Title: "Exceptions", Table: t}
}
