// Package systemcli is what csm does with the control plane: status, doctor, check, system.
package systemcli

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// Status returns the `csm status` command.
func Status(a *cli.App) *cobra.Command {
	var verify bool
	c := &cobra.Command{Use: "status", Short: "Show the state of the clusters and the controllers", Args: cobra.NoArgs,
		Long: "Shows the verdict on each cluster of the tenant, or on the one that you name. `csm doctor` lists what to do.\n" +
			"Then it shows quorum, leader, problems, what each region can do, and the lag, version, region and clock of each\n" +
			"controller. The controllers get one line while all of them work; -o wide shows the rest.\n" +
			"Exit code 0 when the system is healthy, 10 when there are problems. With --verify every\n" +
			"controller computes a checksum of its state, and csm compares them.",
		Example: "  csm status\n  csm status --verify\n  csm status -o json | jq .problems"}
	c.Flags().BoolVar(&verify, "verify", false, "compare the state of all controllers")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if verify {
			return verifyStates(s)
		}
		st, raw, err := cli.Get(s, op.GetSystem())
		if err != nil {
			return err
		}
		if err := printStatus(s, st, raw, addressWarnings(s, st)); err != nil {
			return err
		}
		if st.State != "healthy" && st.State != "frozen" {
			return fault.New(fault.Differs, "degraded", "")
		}
		return nil
	})
}

// addressWarnings returns the doctor's findings about issuers' addresses, for people who read the status. They are only
// hints, so it ignores errors, and does not wait for a diagnosis while a controller is unreachable.
func addressWarnings(s *cli.Session, st api.Status) []doctor.Finding {
	if s.Machine() || s.Format() == "name" || len(st.Controllers) < 2 || !allReachable(st) {
		return nil
	}
	d, _, _ := cli.Get(s, op.As[doctor.Diagnosis](op.GetDiagnosis(s.TenantName(), op.GetDiagnosisQuery{SkipNodes: true})))
	return slices.DeleteFunc(d.Findings, func(f doctor.Finding) bool { return f.Check != health.CheckAddresses })
}

func printStatus(s *cli.Session, st api.Status, raw json.RawMessage, warnings []doctor.Finding) error {
	if s.Machine() || s.Format() == "name" {
		return s.Print(term.View{Object: raw})
	}
	judged, err := printClusters(s, st)
	if err != nil {
		return err
	}

	state, isBrief := systemStateText(st), s.Format() == "table"
	if isBrief {
		st = withoutJudged(st, judged)
	}

	var p term.Pairs
	if isBrief && isControlPlaneSound(st) {
		p.Add("controllers", "%s", describeControllers(st))
		addProblems(s, &p, st, warnings)
		return s.Print(term.View{Pairs: p})
	}

	p.Add("system", "%s  %s", st.ClusterID, state)
	p.Add("leader", "%s", cli.Pick(st.Leader, "unknown"))
	p.Add("writes", "%s", st.Writes)
	addProblems(s, &p, st, warnings)

	p.Add("answered by", "%s", st.Controller)
	p.Add("applied", "%d in term %d", st.Applied, st.Term)
	if st.AgeMs >= 0 {
		p.Add("age of state", "%s", duration.Short(time.Duration(st.AgeMs*float64(time.Millisecond))))
	} else {
		p.Add("age of state", "unknown")
	}
	p.Add("system CA pin", "%s", st.CAPin)
	p.Add("FIPS 140-3", "%s", term.FIPSText(st.Fips140, st.Fips140Module))
	if err := s.Print(term.View{Pairs: p}); err != nil {
		return err
	}
	if len(st.Regions) > 0 { // none if the caller's role does not cover the system
		fmt.Fprintln(s.Out)
		if err := s.Print(term.View{Table: regionTable(s, st)}); err != nil {
			return err
		}
	}
	if len(st.Controllers) == 0 { // the caller's role does not cover the system
		return nil
	}
	fmt.Fprintln(s.Out)
	return s.Print(controllersView(st.Controllers))
}

func addProblems(s *cli.Session, p *term.Pairs, st api.Status, warnings []doctor.Finding) {
	for _, f := range st.Freezes {
		p.Add("frozen", "%s", s.FreezeText(f))
	}
	if g := st.Grace; g != nil {
		p.Add("grace", "until %s by %s: %s", s.At(g.Until), resource.ActorName(g.Actor), g.Reason)
	}
	for _, pr := range st.Problems {
		p.Add("problem", "%s", pr)
	}
	for _, t := range st.Nodes {
		text := troubleText(t)
		if tenant := resource.Segment(t.Cluster, "tenants"); tenant != s.Target.Tenant {
			text = "tenant " + tenant + ", " + text
		}
		p.Add(t.Severity, "%s\n%s", text, cli.Pick(t.First.Remedy, "csm doctor -c "+resource.Last(t.Cluster)))
	}
	for _, c := range st.Conditions { // after the nodes, whose problems can cause these
		p.Add(c.Severity, "%s\n%s", c.Message, c.Remedy)
	}
	for _, w := range warnings {
		p.Add("warning", "%s; next: %s", findingText(w), w.Next)
	}
}

// systemStateText never says "healthy" above an error, or while no region can write. Advice, such as work that a restore
// holds or a stalled disk, leaves the API's state and the exit code unchanged.
func systemStateText(st api.Status) string {
	hasError := slices.ContainsFunc(st.Conditions, func(c api.Condition) bool { return c.Severity == health.Error }) ||
		slices.ContainsFunc(st.Nodes, func(t api.Trouble) bool { return t.Severity == health.Error })
	isReadOnly := len(st.Regions) > 0 && !slices.ContainsFunc(st.Regions, func(r api.Region) bool { return r.State != "read-only" })
	if st.State == "healthy" && (hasError || isReadOnly) {
		return "running, but needs attention"
	}
	if st.State == "no-quorum" {
		return "unknown: " + st.Controller + " reaches no quorum"
	}
	if clusters := degradingClusters(st); st.State == "degraded" && len(clusters) > 0 {
		return "degraded because of " + describeClusters(clusters) + ", not the controllers"
	}
	return st.State
}

// outageTimeout keeps the status quick while a controller is unreachable.
const outageTimeout = 2 * time.Second

// withoutJudged leaves to `csm doctor` the problems of the clusters whose verdict has just asked for attention.
func withoutJudged(st api.Status, judged []api.ClusterSummary) api.Status {
	isJudged := func(name string) bool {
		return slices.ContainsFunc(judged, func(c api.ClusterSummary) bool {
			return c.Verdict != nil && c.Problems > 0 && strings.HasPrefix(name+"/", c.Cluster+"/")
		})
	}

	st.Nodes = slices.DeleteFunc(slices.Clone(st.Nodes), func(t api.Trouble) bool { return isJudged(t.Cluster) })
	st.Conditions = slices.DeleteFunc(slices.Clone(st.Conditions), func(c api.Condition) bool { return isJudged(c.Resource) })
	return st
}

func printClusters(s *cli.Session, st api.Status) ([]api.ClusterSummary, error) {
	limit := s.Timeout
	if !allReachable(st) {
		limit = outageTimeout
	}
	ctx, cancel := context.WithTimeout(s.Cmd.Context(), limit)
	defer cancel()

	clusters := fleetcli.ReadSummaries(ctx, s, s.NameIn("clusters", cli.Pick(s.Cluster, "-")))
	if len(clusters) == 0 {
		return nil, nil
	}

	if err := s.Print(term.View{Table: fleetcli.SummaryTable(s, clusters)}); err != nil {
		return nil, err
	}

	err := s.Print(term.View{Prose: true, Text: fleetcli.VerdictLines(clusters)})
	fmt.Fprintln(s.Out)
	return clusters, err
}

func regionTable(s *cli.Session, st api.Status) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "REGION"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "SINCE"},
		{Name: "CONTROLLERS", Right: true}, {Name: "VOTERS", Right: true}, {Name: "AGENTS", Right: true},
		{Name: "TO LEADER", Right: true}}}
	for _, r := range st.Regions {
		rtt := "-"
		switch {
		case r.Leader != "":
			rtt = "leads"
		case r.LeaderRttMs >= 0:
			rtt = fmt.Sprintf("%.0fms", r.LeaderRttMs)
		}

		agents := fmt.Sprint(r.Agents)
		if !st.Quorum {
			agents = "unknown"
		}
		t.Add(resource.Last(r.Name), r.State, s.Ago(r.StateTime), fmt.Sprintf("%d/%d", r.Answering, r.Controllers),
			fmt.Sprint(r.Voters), agents, rtt)
	}
	return t
}

// troubleText describes a condition that one or more nodes have.
func troubleText(t api.Trouble) string {
	if t.Nodes == 1 {
		return cli.Short(t.First.Resource) + ": " + t.First.Message
	}
	return fmt.Sprintf("%d nodes of %s (%s), the first is %s: %s", t.Nodes, cli.Short(t.Cluster), t.Type,
		cli.Short(t.First.Resource), t.First.Message)
}

// offset formats a clock offset, in milliseconds if it is below ten seconds.
func offset(ms float64) string {
	if math.Abs(ms) < 10_000 {
		return fmt.Sprintf("%+.0fms", math.Round(ms)+0)
	}
	sign := "+"
	if ms < 0 {
		sign = "-"
	}
	return sign + time.Duration(math.Abs(ms)*float64(time.Millisecond)).Round(time.Second).String()
}

// controllersView says whose view it is, if that controller cannot speak for the others.
func controllersView(cs []api.Controller) term.View {
	view := term.View{Table: controllerTable(cs)}
	if !slices.ContainsFunc(cs, func(c api.Controller) bool { return c.Leader }) {
		view.Note = "The controller that answers knows no leader. Those that it cannot reach may still work, and may have one."
	}
	return view
}

func controllerTable(cs []api.Controller) *term.Table {
	t := &term.Table{Columns: []term.Column{{Name: "CONTROLLER"}, {Name: "STATE", Style: cli.StateStyle}, {Name: "REGION"},
		{Name: "ZONE", Wide: true}, {Name: "REACHABLE", Style: cli.StateStyle},
		{Name: "LAG", Right: true}, {Name: "CLOCK", Right: true}, {Name: "DISK FREE", Right: true}, {Name: "VERSION"},
		{Name: "ADDRESS"}, {Name: "KEY", Wide: true}}}
	knowsLeader := slices.ContainsFunc(cs, func(c api.Controller) bool { return c.Leader })
	for _, c := range cs {
		lag, clock, disk := "", "", ""
		if knowsLeader {
			lag = fmt.Sprint(c.Lag)
		}
		if c.Reachable {
			clock = offset(c.ClockOffsetMs)
			if c.DiskFree > 0 {
				disk = fmt.Sprintf("%.0f%%", c.DiskFree*100)
			}
		}
		t.Add(resource.Last(c.Name), c.State, c.Region, c.Zone, cli.YesNo(c.Reachable), lag, clock, disk,
			c.Version, c.Address, c.KeyFingerprint)
	}
	return t
}

func verifyStates(s *cli.Session) error {
	v, raw, err := cli.Send(s, op.VerifySystem())
	if err != nil {
		return err
	}
	t := &term.Table{Columns: []term.Column{{Name: "CONTROLLER"}, {Name: "INDEX", Right: true}, {Name: "ROWS", Right: true},
		{Name: "CHECKSUM OF THE STATE"}, {Name: "ERROR", Style: func(string) term.Style { return term.Bad }}}}
	for _, c := range v.Controllers {
		t.Add(resource.Last(c.Controller), fmt.Sprint(c.Index), fmt.Sprint(c.Rows), c.SHA256, c.Error)
	}
	note := "all controllers hold the same state"
	if !v.Consistent {
		note = "NOT all controllers answered with the same state"
	}
	if err := s.Print(term.View{Object: raw, Table: t, Note: note}); err != nil || v.Consistent {
		return err
	}
	return fault.New(fault.Differs, "inconsistent", "the states could not be shown to be equal").
		Do("a controller with an error is not reachable; one with another " +
			"checksum must be rebuilt: remove it and let it join again")
}
