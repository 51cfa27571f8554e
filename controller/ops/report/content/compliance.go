package content

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
)

const notAssessed = "The tenant has not been assessed yet, so every result is unknown. To assess it now, run: csm compliance assess"

// Compliance reports the controls of one profile, or of all if profile is empty, with evidence and audit proofs.
func (r Reader) Compliance(ctx context.Context, profile string) (*document.Document, error) {
	s, err := r.survey(ctx, profile)
	if err != nil {
		return nil, err
	}
	d := &document.Document{Title: "Compliance report",
		Sections: []document.ReportSection{{Text: []string{notAssessed}, Table: sections.ControlData(s.Assessment)}}}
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
	keys, err := r.keySections(ctx)
	if err != nil {
		return nil, err
	}
	proofs, err := r.auditSections(ctx)
	d.Sections = slices.Concat(d.Sections, keys, proofs)
	return d, err
}

func (s survey) sections(findings []compliance.RiskFinding, history []trend.DailyFigures) []document.ReportSection {
	rules := sections.RulesOf(s.Assessment, s.Profiles...)
	problems := problemsOf(rules)
	scope, ports := s.scope.section(), sections.Ports(s.ports)
	if s.sampled != "" {
		scope, ports = document.ReportSection{Title: "Scope", Text: []string{s.sampled}}, nil
	}
	opening := []document.ReportSection{s.summary(problems), scope, fixSection(problems)}
	for _, p := range s.Profiles {
		opening = append(opening, sections.Profile(s.Assessment, p))
	}
	return slices.Concat(opening, historySections(s.Assessment, history), []document.ReportSection{exceptionSection(rules, findings)},
		ports, sections.Evidence(s.Assessment, s.evidence, s.sampled))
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
		subjects, count(t.Total(), "control"), t.Met, t.NotMet, t.Unknown, worstProblem(problems))
	section := document.ReportSection{Text: []string{text, compliance.Disclaimer}, Table: sections.ControlData(s.Assessment),
		Figures: []document.ReportFigure{figure("Controls", t.Total(), ""), figure("Met", t.Met, document.Good),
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
