package fleetcli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Why is the command why.
func Why(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "why NODE|CLUSTER", Short: "Explain why a node changes, waits or does nothing", Args: cobra.ExactArgs(1),
		Long:              "For a cluster it shows the same as `csm cluster get`.",
		ValidArgsFunction: a.CompleteWith(a.NodeNames), Example: "  csm why prod-eu/n7\n  csm why prod-eu"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		err := explainNode(s, args[0])
		if fault.Is(err, fault.NotFound) || fault.Is(err, fault.Invalid) {
			if cluster, found := findCluster(s, args[0]); found {
				return showCluster(s, cluster)
			}
		}
		return err
	})
}

// findCluster returns the full name of the cluster that arg names, if it exists. With -c, arg can only be a node.
func findCluster(s *cli.Session, arg string) (string, bool) {
	if arg == "" || s.Cluster != "" {
		return "", false
	}

	name := s.NameIn("clusters", arg)
	_, _, err := cli.Get(s, op.GetCluster(name))
	return name, err == nil
}

func explainNode(s *cli.Session, arg string) error {
	name, err := s.NodeName(arg)
	if err != nil {
		return err
	}
	n, raw, err := cli.Get(s, op.GetNode(name))
	if err != nil {
		return err
	}

	text := plainWhy(n.Why) + "\n"
	for _, c := range problemsOf(n) {
		if c.Severity == health.Info || strings.Contains(n.Why, c.Message+"; "+c.Remedy) { // printed already
			continue
		}

		text += fmt.Sprintf("%s: %s\n", c.Severity, c.Message)
		if c.Remedy != "" {
			text += fmt.Sprintf("  do:  %s\n", c.Remedy)
		}
	}

	if n.Why != nodehealth.AllWell && !s.Machine() {
		text += describeClusterErrors(s, resource.Parent(name), n.Why)
	}
	return s.Print(term.View{Object: raw, Prose: true, Text: text})
}

// plainWhy gives people a plain word for nodehealth.AllWell, which is the text of the API.
func plainWhy(why string) string {
	if rest, isWell := strings.CutPrefix(why, nodehealth.AllWell); isWell {
		return "healthy" + rest
	}
	return why
}

// describeClusterErrors lists the errors of the cluster itself. Some make the controllers refuse a node's next certificate.
func describeClusterErrors(s *cli.Session, cluster, why string) (text string) {
	for _, sum := range ReadSummaries(s.Cmd.Context(), s, cluster) {
		for _, f := range sum.Findings {
			if f.Resource != cluster || f.Severity != "critical" {
				continue
			}

			text += fmt.Sprintf("error in its cluster: %s\n", f.Message)
			if !strings.Contains(why, f.Next) {
				text += fmt.Sprintf("  do:  %s\n", f.Next)
			}
		}
	}
	return text
}

// problemsOf returns a node's conditions, and then those findings of its agent that are not among them.
func problemsOf(n api.Node) []api.Condition {
	all := slices.Clone(n.Conditions)
	for i, c := range all {
		if c.CausedBy != "" {
			all[i].Message = "as a result, " + c.Message
		}
	}

	for _, f := range n.Instance.Findings {
		if !slices.ContainsFunc(n.Conditions, func(c api.Condition) bool { return c.Type == f.Code }) {
			all = append(all, api.Condition{Severity: f.Severity, Message: f.Message, Remedy: health.Qualify(n.Name, f.Remedy)})
		}
	}
	return all
}
