package fleetcli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

var gravities = []string{string(readiness.Blocker), string(readiness.Error), string(readiness.Warning), string(readiness.Info)}

func clusterReadiness(a *cli.App) *cobra.Command {
	var least, node string
	c := &cobra.Command{Use: "readiness [CLUSTER]",
		Short: "Report what prevents CSM from managing each node, and existing problems", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long: "The report uses what the agents found; agents in mode observe are enough. A blocker is something that CSM cannot manage, or that breaks at the next\n" +
			"restart, reload or reconnect. Checks that no agent could make are listed as unseen. Exit code 10 when there are blockers.\n" +
			"-o wide also shows the evidence of each finding; -o json contains everything for each node, with the expiry of every certificate in use.",
		Example: "  csm cluster readiness prod-eu\n  csm cluster readiness prod-eu --node n7 --severity info -o wide\n" +
			"  csm cluster readiness prod-eu -o json | jq '.nodes[] | select(.ready | not) | .node'"}
	c.Flags().StringVar(&least, "severity", string(readiness.Warning), "show these and graver ones: "+strings.Join(gravities, ", "))
	c.Flags().StringVar(&node, "node", "", "show one node only")
	_ = c.RegisterFlagCompletionFunc("severity", cobra.FixedCompletions(gravities, cobra.ShellCompDirectiveNoFileComp))
	return a.OnCluster(c, func(s *cli.Session, name string) error {
		shown := gravities[:slices.Index(gravities, least)+1]
		if len(shown) == 0 {
			return fault.New(fault.Invalid, "bad-severity", "%.40q is no severity", least).Do("one of %s", strings.Join(gravities, ", "))
		}
		r, raw, err := cli.Get(s, op.CheckClusterReadiness(name))
		if err != nil {
			return err
		}
		if node != "" {
			if r.Nodes = only(r.Nodes, node); len(r.Nodes) == 0 {
				return fault.New(fault.NotFound, "no-node", "there is no node %.80q in %s", node, cli.Short(name)).
					Do("`csm node list -c %s` shows them", cli.Short(name))
			}
		}
		if err := printReadiness(s, name, r, raw, shown); err != nil {
			return err
		}
		if r.Blockers > 0 {
			return fault.New(fault.Differs, "blockers", "%d of %d nodes are not ready", r.Total-r.Ready, r.Total).
				Do("each finding has a remedy; `--severity blocker` shows only blockers")
		}
		return nil
	})
}

func only(nodes []api.NodeReport, name string) []api.NodeReport {
	for _, n := range nodes {
		if n.Node == name || cli.Short(n.Node) == name || resource.Last(n.Node) == name {
			return []api.NodeReport{n}
		}
	}
	return nil
}

// printReadiness shows equal findings of several nodes as one line: a ring tends to have the same fault everywhere.
func printReadiness(s *cli.Session, cluster string, r api.Readiness, raw any, shown []string) error {
	if s.Machine() || s.Format() == "name" {
		return s.Print(term.View{Object: raw})
	}
	var p term.Pairs
	p.Add("cluster", "%s", cli.Short(cluster))
	p.Add("ready", "%d of %d nodes", r.Ready, r.Total)
	p.Add("findings", "blockers %d, errors %d, warnings %d", r.Blockers, r.Errors, r.Warnings)
	p.Add("first expiry", "%s", s.At(r.FirstExpiry))
	for _, u := range gatherUnseen(r.Nodes) {
		p.Add("unseen", "%s", u)
	}
	if err := s.Print(term.View{Pairs: p}); err != nil {
		return err
	}
	t := &term.Table{Columns: []term.Column{{Name: "SEVERITY", Style: gravityStyle}, {Name: "NODES"}, {Name: "FINDING"},
		{Name: "WHAT"}, {Name: "SHOWN BY", Wide: true}, {Name: "DO"}}}
	for _, g := range gatherFindings(r.Nodes, shown) {
		code := g.Code
		if g.Store != "" {
			code += " (" + g.Store + ")"
		}
		t.Add(g.Severity, cli.NodesCell(g.nodes), code, g.Message, g.Evidence, g.Remedy)
	}
	if len(t.Rows) > 0 {
		fmt.Fprintln(s.Out)
		if err := s.Print(term.View{Table: t}); err != nil {
			return err
		}
	}
	return printExpiries(s, r.Nodes)
}

// printExpiries shows the certificates in use that end first.
func printExpiries(s *cli.Session, nodes []api.NodeReport) error {
	type end struct {
		api.Expiry
		nodes []string
	}
	var ends []*end
	at := map[string]*end{}
	for _, n := range nodes {
		for _, e := range n.Expires {
			key := e.SHA256 + e.Kind
			if at[key] == nil {
				at[key] = &end{Expiry: e}
				ends = append(ends, at[key])
			}
			if x := at[key]; len(x.nodes) == 0 || x.nodes[len(x.nodes)-1] != n.Node {
				x.nodes = append(x.nodes, n.Node)
			}
		}
	}
	if len(ends) == 0 {
		return nil
	}
	slices.SortStableFunc(ends, func(a, b *end) int { return a.NotAfter.Compare(b.NotAfter) })
	t := &term.Table{Columns: []term.Column{{Name: "EXPIRES", Style: cli.Expiry}, {Name: "ON"}, {Name: "KIND"},
		{Name: "SUBJECT"}, {Name: "NODES"}, {Name: "FILE", Wide: true}, {Name: "SHA256", Wide: true}}}
	for i, e := range ends {
		if i == 20 && s.Format() != "wide" {
			fmt.Fprintf(s.Err, "%d more certificates end later: -o wide shows them\n", len(ends)-i)
			break
		}
		t.Add(s.Ago(e.NotAfter), e.NotAfter.UTC().Format(time.DateOnly), e.Kind, e.Subject, cli.NodesCell(e.nodes), e.Path,
			cli.Finger(e.SHA256))
	}
	fmt.Fprintln(s.Out)
	return s.Print(term.View{Table: t})
}

type gathered struct {
	api.Concern
	nodes []string
}

func gatherFindings(nodes []api.NodeReport, shown []string) []*gathered {
	var out []*gathered
	at := map[[5]string]*gathered{}
	for _, n := range nodes {
		for _, f := range n.Findings {
			if !slices.Contains(shown, f.Severity) {
				continue
			}
			key := [5]string{f.Severity, f.Code, f.Store, f.Message, f.Remedy}
			if at[key] == nil {
				at[key] = &gathered{Concern: f}
				out = append(out, at[key])
			}
			if x := at[key]; len(x.nodes) == 0 || x.nodes[len(x.nodes)-1] != n.Node { // one node may say the same of many certificates
				x.nodes = append(x.nodes, n.Node)
			}
		}
	}
	slices.SortStableFunc(out, func(a, b *gathered) int { return slices.Index(shown, a.Severity) - slices.Index(shown, b.Severity) })
	return out
}

func gatherUnseen(nodes []api.NodeReport) []string {
	var order []string
	count := map[string]int{}
	for _, n := range nodes {
		for _, u := range n.Unseen {
			line := u.What + ": " + u.Why
			if u.Remedy != "" {
				line += "\n" + u.Remedy
			}
			if count[line]++; count[line] == 1 {
				order = append(order, line)
			}
		}
	}
	for i, l := range order {
		what, rest, _ := strings.Cut(l, ": ")
		order[i] = fmt.Sprintf("%s on %d nodes: %s", what, count[l], rest)
	}
	return order
}

func gravityStyle(cell string) term.Style {
	switch readiness.Severity(cell) {
	case readiness.Blocker, readiness.Error:
		return term.Bad
	case readiness.Warning:
		return term.Warn
	}
	return term.Plain
}
