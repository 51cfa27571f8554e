package fleetcli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// maxCauses keeps a cluster's summary on one screen.
const maxCauses = 4

// summaryTimeout limits the wait for a summary, whose checks may ask unreachable controllers.
const summaryTimeout = 12 * time.Second

// ReadSummaries returns the status of a cluster, or of all of its tenant if the ID is "-". They only add to a command's
// result, so a failure is a note. A narrow role gets none.
func ReadSummaries(ctx context.Context, s *cli.Session, cluster string) []api.ClusterSummary {
	ctx, cancel := context.WithTimeout(ctx, min(s.Timeout, summaryTimeout))
	defer cancel()

	query := op.GetDiagnosisQuery{Cluster: resource.Last(cluster), Brief: true, Summary: true}
	d, _, err := cli.Do(ctx, s, op.GetDiagnosis(resource.Parent(cluster), query))
	if err != nil && !slices.Contains([]fault.Code{fault.NotFound, fault.Refused}, fault.From(err).Code) {
		s.Say("note: the status of clusters is unknown: %s", fault.From(err).Message)
	}
	return d.Clusters
}

// SummaryTable has one line for each cluster, with its verdict.
func SummaryTable(s *cli.Session, all []api.ClusterSummary) *term.Table {
	styles := map[string]term.Style{}
	answer := term.Column{Name: "VERDICT", Style: func(title string) term.Style { return styles[title] }}

	t := &term.Table{Columns: []term.Column{{Name: "CLUSTER"}, answer, {Name: "RUNNING", Right: true}, {Name: "PROBLEMS", Right: true},
		{Name: "NEXT EXPIRY", Style: cli.Expiry}, {Name: "IN PROGRESS"}}}
	for _, c := range all {
		word := verdictOf(c).Title
		styles[word] = verdictStyle(c)
		t.Add(resource.Last(c.Cluster), word, fmt.Sprintf("%d/%d", c.Running, c.Nodes), strconv.Itoa(c.Problems), s.Ago(c.NextExpiry),
			describeWork(s, c.Work))
	}
	return t
}

func verdictOf(c api.ClusterSummary) api.ClusterVerdict {
	return *cmp.Or(c.Verdict, &api.ClusterVerdict{})
}

func verdictStyle(c api.ClusterSummary) term.Style {
	return map[string]term.Style{"ok": term.Good, "warn": term.Warn, "bad": term.Bad}[verdictOf(c).Tone]
}

// VerdictLines has one sentence for each cluster that needs attention, or that CSM is changing.
func VerdictLines(all []api.ClusterSummary) (text string) {
	for _, c := range all {
		needsAttention := verdictOf(c).Tone == "bad" || verdictOf(c).Tone == "warn"
		if needsAttention || verdictOf(c).State == "changing" {
			text += term.OneLine(verdictOf(c).Text) + "\n"
		}
		if hidesWeakness(c) {
			text += term.OneLine(c.Safety.Text) + "\n"
		}
	}

	if slices.ContainsFunc(all, func(c api.ClusterSummary) bool { return c.Problems > 0 }) {
		text += "`csm doctor` says what to do.\n"
	}
	return text
}

// sayWork gives a person the verdict on a cluster that CSM is changing, because a run can be why a node is down or held.
func sayWork(s *cli.Session, cluster string) {
	if s.Machine() {
		return
	}

	for _, c := range ReadSummaries(s.Cmd.Context(), s, cluster) {
		if len(c.Work) > 0 && c.Verdict != nil {
			s.Say("%s. %s", c.Verdict.Title, term.OneLine(c.Verdict.Text))
		}
	}
}

func describeSafety(v *api.SafetyVerdict) string {
	if len(v.Unknown) == 0 || len(v.Failed) > 0 {
		return v.Text
	}
	return v.Text + " Unknown: " + strings.Join(v.Unknown, ", ")
}

// hidesWeakness reports whether the verdict is about something more urgent than a known weakness.
func hidesWeakness(c api.ClusterSummary) bool {
	return c.Safety != nil && len(c.Safety.Failed) > 0 && c.Safety.Text != verdictOf(c).Text
}

// describeProved names the CAs that the nodes serve. The cluster's own is that of their next certificates.
func describeProved(sum api.ClusterSummary) string {
	text := fmt.Sprintf("proved on %d of %d nodes", sum.Verified, sum.Nodes)

	var ids []string
	for _, name := range sum.Authorities {
		ids = append(ids, resource.Last(name))
	}
	if len(ids) == 0 {
		return text
	}
	return text + " (CA " + strings.Join(ids, " and ") + ")"
}

func showCluster(s *cli.Session, name string) error {
	c, raw, err := cli.Get(s, op.GetCluster(name))
	if err != nil {
		return err
	}

	row := clustersView(s, []api.Cluster{c})
	var summaries []api.ClusterSummary
	if !s.Machine() && s.Format() != "name" {
		summaries = ReadSummaries(s.Cmd.Context(), s, name)
	}
	if len(summaries) == 0 {
		row.Note = s.Notes(c.Frozen, c.Conditions)
		return s.PrintRaw(raw, row)
	}

	if s.Format() == "wide" {
		if err := s.Print(row); err != nil {
			return err
		}
		fmt.Fprintln(s.Out)
	}
	if err := s.Print(term.View{Pairs: summaryPairs(s, c, summaries[0])}); err != nil {
		return err
	}
	return s.Print(term.View{Prose: true, Text: describeProblems(s, summaries[0])})
}

func summaryPairs(s *cli.Session, c api.Cluster, sum api.ClusterSummary) (p term.Pairs) {
	p.Add("cluster", "%s", resource.Last(c.Name))
	if sum.Verdict != nil {
		p.Add("verdict", "%s\n%s", sum.Verdict.Title, term.OneLine(sum.Verdict.Text))
	}
	if hidesWeakness(sum) || sum.Safety != nil && s.Format() == "wide" {
		p.Add("safety", "%s", describeSafety(sum.Safety))
	}
	p.Add("status", "%s", sum.Status)
	if c.Frozen != nil {
		p.Add("frozen", "%s", s.FreezeText(*c.Frozen))
	}

	nodes := fmt.Sprintf("%d of %d running", sum.Running, sum.Nodes)
	for _, liveness := range slices.Sorted(maps.Keys(sum.NotRunning)) {
		nodes += fmt.Sprintf(", %d %s", sum.NotRunning[liveness], liveness)
	}
	p.Add("nodes", "%s", nodes)

	p.Add("certificates", "%s", describeProved(sum))
	if !sum.NextExpiry.IsZero() {
		p.Add("next expiry", "%s on %s", s.At(sum.NextExpiry), resource.Last(sum.NextExpiryNode))
	}
	for _, x := range sum.Protections {
		p.Add(x.Title, "%s", describeProtection(s, x, sum.Nodes))
	}

	if sum.Unpaged && sum.Nodes > 0 {
		p.Add("alerts", "not set up, or no channel works; see `csm notify create --help`")
	}
	p.Add("in progress", "%s", cmp.Or(describeWork(s, sum.Work), cli.NodesCell(c.Moving), "nothing"))
	p.Add("problems", "%d", sum.Problems)
	return p
}

func describeProtection(s *cli.Session, p api.Protection, nodes int) string {
	switch {
	case !p.TestTime.IsZero():
		return "on, tested " + s.Ago(p.TestTime)
	case p.State == "on":
		return "on, not tested"
	case p.Required && p.State != "unknown":
		return fmt.Sprintf("LOST: on for %d of %d nodes", p.Nodes, nodes)
	case p.State == "off":
		return "off"
	case p.State == "partly":
		return fmt.Sprintf("on for only %d of %d nodes", p.Nodes, nodes)
	case p.Nodes > 0:
		return fmt.Sprintf("on for %d of %d nodes, unknown for the others", p.Nodes, nodes)
	}
	return "unknown"
}

func describeWork(s *cli.Session, all []api.ClusterWork) string {
	var parts []string
	for _, w := range all {
		parts = append(parts, fmt.Sprintf("%s (%s, started %s)", w.Title, w.State, s.Ago(w.CreateTime)))
	}
	return strings.Join(parts, ", ")
}

func describeProblems(s *cli.Session, sum api.ClusterSummary) string {
	var findings, waits []api.DoctorFinding
	for _, f := range sum.Findings {
		if f.Runbook = ""; f.Severity != "info" {
			findings = append(findings, f)
		} else if f.WaitsFor != "" {
			waits = append(waits, f)
		}
	}

	causes := cli.CauseParagraphs(findings)
	if len(causes)+len(waits) == 0 && sum.NotRunning["unenrolled"] > 0 {
		return "\nto see which members have no agent: " + health.NewCommand(sum.Cluster, "csm cluster health").Line + "\n"
	}
	if len(causes)+len(waits) == 0 && sum.Running < sum.Nodes {
		return "\nto see why a node is not known to run: " + health.NewCommand(sum.Cluster, "csm node list").Line + "\n"
	}
	if len(causes)+len(waits) == 0 {
		return adviseOnUnknown(sum)
	}
	if more := len(causes) - maxCauses; more > 0 && s.Format() != "wide" {
		causes = append(causes[:maxCauses], fmt.Sprintf("%d more: %s\n", more, health.NewCommand(sum.Cluster, "csm doctor").Line))
	}
	return "\n" + strings.Join(append(causes, cli.CauseParagraphs(waits)...), "")
}

func adviseOnUnknown(sum api.ClusterSummary) string {
	for _, f := range sum.Findings {
		if f.Check == health.CheckSafety {
			return "\nfor a verdict: " + f.Next + "\n"
		}
	}
	return ""
}
