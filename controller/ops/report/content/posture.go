package content

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
	"github.com/cassandra-security-manager/csm/controller/ops/report/trend"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
)

// worstFindings is how many findings the posture report lists.
const worstFindings = 15

// Measure returns the current figures of tenants, by their IDs. It reads the inventory once. It ignores r.Tenant.
func (r Reader) Measure(ctx context.Context, tenants ...string) (map[string]*trend.DailyFigures, error) {
	return r.measure(ctx, tenants, func(Certificate) {})
}

func (r Reader) measure(ctx context.Context, tenants []string, visit func(Certificate)) (map[string]*trend.DailyFigures, error) {
	all := map[string]*trend.DailyFigures{}
	for _, r.Tenant = range tenants {
		f, err := r.measureCompliance(ctx)
		if err != nil {
			return nil, err
		}
		all[r.Tenant] = f
	}
	if len(tenants) > 1 {
		r.Tenant = ""
	}
	count := func(n *int, counts bool) {
		if counts {
			*n++
		}
	}
	return all, r.EachCertificate(ctx, "", func(c Certificate) error {
		if f := all[c.Tenant]; f != nil {
			visit(c)
			f.Certificates++
			count(&f.Unmanaged, c.Status == inventory.Unmanaged)
			count(&f.Expired, c.State == expired)
			count(&f.Expiring, c.State == expiring)
			count(&f.Classical, c.Quantum == classical)
		}
		return nil
	})
}

func (r Reader) measureCompliance(ctx context.Context) (*trend.DailyFigures, error) {
	f := &trend.DailyFigures{Day: r.Now.UTC().Format(time.DateOnly), Profiles: map[string]compliance.Tally{}}
	a, err := r.Assessment(ctx, "")
	if err != nil {
		return nil, err
	}
	for _, p := range a.Profiles {
		f.Profiles[p.ID] = p.Tally
	}
	findings, err := r.findings(ctx)
	for _, finding := range findings {
		if finding.State == compliance.Accepted {
			f.Accepted++
		}
	}
	f.Findings = compliance.CountOpenIn(a, findings)
	return f, err
}

func openFindings(f trend.DailyFigures) (n int) {
	for _, count := range f.Findings {
		n += count
	}
	return n
}

// History returns the figures of so many days. Today's are measured now, as they are for Posture.
func (r Reader) History(ctx context.Context, days int) ([]trend.DailyFigures, error) {
	measured, err := r.Measure(ctx, r.Tenant)
	if err != nil {
		return nil, err
	}
	return r.daysUntil(ctx, *measured[r.Tenant], days)
}

func (r Reader) daysUntil(ctx context.Context, today trend.DailyFigures, days int) ([]trend.DailyFigures, error) {
	history, err := trend.Read(ctx, r.Store, r.Tenant, r.Now.UTC().AddDate(0, 0, 1-days).Format(time.DateOnly))
	if err != nil {
		return nil, err
	}
	return append(slices.DeleteFunc(history, func(f trend.DailyFigures) bool { return f.Day >= today.Day }), today), nil
}

// Posture reports the current figures, their trend over so many days, and the worst findings.
func (r Reader) Posture(ctx context.Context, days int) (*document.Document, error) {
	covered := scope{}
	measured, err := r.measure(ctx, []string{r.Tenant}, func(c Certificate) { covered.addCertificate(c, r.Now) })
	if err != nil {
		return nil, err
	}
	if err := inventory.EachPort(ctx, r.Store, r.Tenant, func(p inventory.Port) error {
		covered.addPort(p)
		return nil
	}); err != nil {
		return nil, err
	}
	today := *measured[r.Tenant]
	history, err := r.daysUntil(ctx, today, days)
	if err != nil {
		return nil, err
	}
	a, err := r.Assessment(ctx, "")
	if err != nil {
		return nil, err
	}
	findings, err := r.findings(ctx)
	if err != nil {
		return nil, err
	}
	d := &document.Document{Title: "Security posture", Subtitle: fmt.Sprintf("Today and the trend of %d days", days)}
	known := fmt.Sprintf("CSM knows of %s: %d from other CAs, and %d expired and in use. ", count(today.Certificates, "certificate"),
		today.Unmanaged, today.Expired)
	summary := document.ReportSection{Text: []string{known + notAssessed}, Figures: []document.ReportFigure{
		figure("Certificates", today.Certificates, ""), figure("Unmanaged", today.Unmanaged, document.Warning),
		figure("Expired and in use", today.Expired, document.Bad)}}
	if a.Time.IsZero() {
		d.Sections = []document.ReportSection{summary, covered.section(), trendSection(history)}
		return d, nil
	}
	open := slices.DeleteFunc(findings, func(f compliance.RiskFinding) bool { return f.State != compliance.Open })
	problems := slices.DeleteFunc(problemsOf(a.Rules), func(r compliance.RuleResult) bool { // only enforced rules have findings
		return r.Unlisted == 0 && !slices.ContainsFunc(open, func(f compliance.RiskFinding) bool { return f.Rule == r.ID })
	})
	unknown := 0
	for _, rule := range a.Rules {
		if rule.Result == compliance.Unknown {
			unknown++
		}
	}
	summary.Text = []string{fmt.Sprintf("%sThe assessment of %s UTC has %s, and %s with an unknown result. %s", known,
		a.Time.UTC().Format(sections.MinuteLayout), count(openFindings(today), "open finding"), count(unknown, "rule"), worstProblem(problems))}
	summary.Figures = append(summary.Figures, figure("Open findings", openFindings(today), document.Warning),
		figure("Critical findings", today.Findings["critical"], document.Bad))
	d.Sections = []document.ReportSection{summary, covered.section(), fixSection(problems), trendSection(history),
		{Title: "Compliance", Chart: profileChart(a), Text: []string{compliance.Disclaimer}}, riskSection(open, openFindings(today))}
	return d, nil
}

// riskSection lists the first of the open findings. total also counts those that the state does not list.
func riskSection(open []compliance.RiskFinding, total int) document.ReportSection {
	s := document.ReportSection{Title: "Highest risks", Table: tableOf(findingFields, 0)}
	s.Table.Empty = "There are no open findings."
	for i, c := range s.Table.Columns {
		s.Table.Columns[i].DataOnly = !slices.Contains([]string{"level", "risk", "subject", "owner", "problem"}, c.Name)
	}
	for _, f := range open[:min(len(open), worstFindings)] {
		s.Table.Add(findingRow(f)...)
	}
	if shown := len(s.Table.Rows); total > shown {
		s.Text = []string{fmt.Sprintf("These are %d of %d open findings. The compliance report lists every subject.", shown, total)}
	}
	return s
}

func trendSection(history []trend.DailyFigures) document.ReportSection {
	s := document.ReportSection{Title: "Trend", Table: tableOf(dailyFields, 0)}
	s.Table.Main, s.Table.DataOnly = true, true
	chart := &document.ReportChart{Kind: document.Line, Series: []document.ReportSeries{{Name: "Open findings"},
		{Name: "Unmanaged certificates", Tone: document.Warning}, {Name: "Expired and in use", Tone: document.Bad}}}
	for _, f := range history {
		s.Table.Add(dailyRow(f)...)
		chart.Labels = append(chart.Labels, f.Day)
		for i, n := range []int{openFindings(f), f.Unmanaged, f.Expired} {
			chart.Series[i].Values = append(chart.Series[i].Values, float64(n))
		}
	}
	if len(history) > 1 {
		s.Chart = chart
	} else {
		s.Text = []string{"There are no figures of earlier days yet."}
	}
	return s
}
