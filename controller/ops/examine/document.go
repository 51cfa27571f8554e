package examine

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/verdict"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
)

// RolloutWarning belongs beside the fixes.
const RolloutWarning = "By hand, turn on TLS and logins in stages, or nodes and clients lose their connections."

// Document returns the compliance report for the CIS benchmark, opened by the verdict and the problems.
func (r *Report) Document() *document.Document {
	a := verdict.Assessment{Time: r.Time, Profiles: []verdict.ProfileResult{r.CIS}, Rules: r.Rules}
	evidence := map[string][]verdict.RuleEvidence{}
	for _, rule := range r.Rules {
		evidence[rule.ID] = rule.Evidence
	}

	var ports []sections.Port
	for _, n := range r.Cluster.Nodes {
		for _, p := range n.Ports {
			ports = append(ports, sections.DescribePort(p.target.String(), source, r.Time, p.Result))
		}
	}

	t := r.CIS.Tally
	summary := document.ReportSection{Text: []string{r.Verdict, r.Scope(), verdict.Disclaimer}, Table: r.data(a),
		Figures: []document.ReportFigure{sections.Figure("Problems", len(r.Problems), document.Bad),
			sections.Figure("CIS controls met", t.Met, document.Good), sections.Figure("Not met", t.NotMet, document.Bad),
			sections.Figure("Unknown", t.Unknown, document.Idle)}}
	opening := []document.ReportSection{summary, r.problemSection(), r.unknownSection(), sections.Profile(a, r.CIS)}

	return &document.Document{Title: "Examination of " + cmp.Or(r.Cluster.Name, r.Cluster.reached()[0].Name), Subtitle: r.CIS.Title,
		Actor: source, Time: r.Time, Sections: slices.Concat(opening, sections.Ports(ports), sections.Evidence(a, evidence, ""))}
}

// data returns the table of the CSV file: the CIS controls, and then the problems as the profile "problems".
func (r *Report) data(a verdict.Assessment) *document.ReportTable {
	t := sections.ControlData(a)
	for _, p := range r.Problems {
		basis := fmt.Sprintf("severity: %s; seen: %s; fix: %s", p.Severity, strings.Join(p.Evidence, "; "), p.Fix)
		if len(p.Nodes) > 0 {
			basis += "; nodes: " + strings.Join(p.Nodes, ", ")
		}
		t.Add("problems", p.ID, p.Title, string(verdict.NotMet), basis)
	}
	return t
}

func (r *Report) problemSection() document.ReportSection {
	t := &document.ReportTable{Empty: "Nothing, apart from what is unknown.", Columns: []document.ReportColumn{
		sections.Column("severity", "Severity", document.Status), sections.Column("problem", "Problem and evidence", document.Text),
		sections.Column("advice", "What to do", document.Text)}}

	for _, p := range r.Problems {
		title, fix := p.Title, p.Fix
		if nodes := r.Affected(p, 10); nodes != "" {
			title += " (" + nodes + ")"
		}
		if p.Command != "" {
			fix += "\nWith CSM: " + p.Command
		}
		t.Add(p.Severity, title+"\nSeen: "+sections.FirstLines(p.Evidence, 10), fix)
	}
	return document.ReportSection{Title: "What to fix first", Text: []string{RolloutWarning}, Table: t}
}

func (r *Report) unknownSection() document.ReportSection {
	t := &document.ReportTable{Columns: []document.ReportColumn{sections.Column("topics", "What", document.Text),
		sections.Column("reason", "Why", document.Text)}}
	for _, u := range r.Unknown {
		t.Add(strings.Join(u.Topics, ", "), u.Reason)
	}
	return document.ReportSection{Title: "What is unknown", Text: r.Obstacles, Table: t}
}
