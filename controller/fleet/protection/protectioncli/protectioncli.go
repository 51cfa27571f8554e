// Package protectioncli is `csm protection`.
package protectioncli

import (
	"cmp"
	"encoding/json"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	pollEvery = 250 * time.Millisecond
	// answerWithin is how long the agents may take, unless --timeout is given.
	answerWithin = 3 * time.Minute
)

// Command is the noun protection.
func Command(a *cli.App) *cobra.Command {
	c := cli.Group("protection", "Keep a secured cluster secured", listCommand(a), proveCommand(a), repairCommand(a), keepCommand(a),
		lowerCommand(a), acceptCommand(a), dismissCommand(a))
	c.Example = "  csm protection list prod-eu\n  csm protection repair prod-eu"
	return c
}

func listCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "Show which protections a cluster must have, and when each was last tried",
		Example: "  csm protection list prod-eu"}
	return a.OnCluster(c, func(s *cli.Session, cluster string) error { return cli.PrintGet(s, op.GetProtections(cluster), view) })
}

func keepCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "keep", Short: "Require the protections that a cluster already has, without a restart",
		Long: "Use it for a cluster that you secured yourself. From then on, CSM tries each protection and pages if one is lost.\n" +
			"The default is all that every node runs with, and no-default-password if they require logins.",
		Example: "  csm protection keep prod-eu\n  csm protection keep prod-eu --protection role-replicas"}
	names := c.Flags().StringSlice("protection", nil, "add only this protection, and the one that it needs")

	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		if _, _, err := cli.Send(s, op.KeepProtections(cluster, api.ProtectionsToKeep{Names: *names, Reason: s.Reason})); err != nil || s.DryRun {
			return err
		}
		return printProofs(s, cluster)
	})
}

func lowerCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "lower", Short: "Stop requiring a protection",
		Long:    "No node changes. CSM no longer tries, repairs or reports the protection, or those that need it.",
		Example: "  csm protection lower prod-eu --protection audit-log --reason 'change 4711'"}
	names := c.Flags().StringSlice("protection", nil, "a protection that csm protection list shows")

	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		if len(*names) == 0 {
			return fault.New(fault.Invalid, "usage", "name a protection with --protection").
				Do("see `csm protection list %s`", resource.Last(cluster))
		}
		if err := s.NeedReason(); err != nil {
			return err
		}
		return cli.PrintConfirmed(s, op.LowerProtections(cluster, api.ProtectionsToLower{Names: *names, Reason: s.Reason}), view)
	})
}

func acceptCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "accept", Short: "Accept a port that is open without a login, or that CSM cannot examine",
		Long: "No node changes. CSM still names the port, but raises no condition for it on any node of the cluster.\n" +
			"It does so again if another service takes the port, or an unexamined one turns out to give control.",
		Example: "  csm protection accept prod-eu --port 8778 --reason 'only the monitoring network reaches it'\n" +
			"  csm protection accept prod-eu --port 8778 --withdraw"}
	port := c.Flags().Uint16("port", 0, "a port that csm protection list shows")
	withdraw := c.Flags().Bool("withdraw", false, "withdraw an earlier acceptance")

	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		if *port == 0 {
			return fault.New(fault.Invalid, "usage", "name a port with --port").Do("see `csm protection list %s`", resource.Last(cluster))
		}
		if *withdraw {
			return cli.PrintSend(s, op.WithdrawPort(cluster, api.PortToWithdraw{Port: int(*port), Reason: s.Reason}), view)
		}

		if err := s.NeedReason(); err != nil {
			return err
		}
		return cli.PrintConfirmed(s, op.AcceptPort(cluster, api.PortToAccept{Port: int(*port), Reason: s.Reason}), view)
	})
}

func proveCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "prove", Short: "Try each required protection on every node now",
		Long:    "Exit codes: 0 all passed, 3 one is lost or could not be tried, or a file is weaker, 9 an agent did not answer in time.",
		Example: "  csm protection prove prod-eu"}
	return a.OnCluster(c, printProofs)
}

func printProofs(s *cli.Session, cluster string) error {
	p, raw, err := Prove(s, cluster)
	if err != nil || s.DryRun {
		return err
	}
	return cmp.Or(s.PrintRaw(raw, view(s, p)), Lost(p), untested(p), unknownFile(p))
}

// Prove asks the agents for new attempts, and waits for their answers.
func Prove(s *cli.Session, cluster string) (api.ClusterProtections, json.RawMessage, error) {
	return ask(s, op.ProveProtections(cluster), func(p api.ClusterProtections) []string { return p.Proving })
}

// Lost returns an error if a node runs without a required protection, or would after a restart.
func Lost(p api.ClusterProtections) error {
	for _, c := range p.Conditions {
		if c.Severity == "error" && !c.Advice {
			return fault.New(fault.Refused, "protection-lost", "%s is not secured: %s", resource.Last(p.Cluster), c.Message).Do("%s", c.Remedy)
		}
	}
	return nil
}

func untested(p api.ClusterProtections) error {
	for _, x := range p.Protections {
		if x.Untested != "" {
			return fault.New(fault.Refused, "protection-untested", "%s is required, but was not tried on %s", x.Name, x.Untested).
				Do("correct that, and run `csm protection prove %s`", resource.Last(p.Cluster))
		}
	}
	return nil
}

func unknownFile(p api.ClusterProtections) error {
	for _, c := range p.Conditions {
		if c.Type == "settings-unknown" {
			return fault.New(fault.Refused, "protection-untested", "cassandra.yaml of %s was not checked", resource.Last(c.Resource)).
				Do("%s", c.Remedy)
		}
	}
	return nil
}

func repairCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "repair", Short: "Write the required protections into each cassandra.yaml that lacks them",
		Long: "The agents keep all unrelated edits, and restart nothing. For a node that already runs without a protection,\n" +
			"use `csm cluster secure`.\n\nExit codes: 0 no file is weaker, 3 one could not be repaired, 9 an agent did not answer in time.",
		Example: "  csm protection repair prod-eu"}
	return a.OnCluster(c, repair)
}

func repair(s *cli.Session, cluster string) error {
	before, _, err := cli.Get(s, op.GetProtections(cluster))
	if err != nil {
		return err
	}
	for _, f := range before.WeakerFiles {
		s.Say("%s: %s", resource.Last(f.Node), describeChanges(f.Changes))
	}

	p, raw, err := ask(s, op.RepairProtections(cluster), func(p api.ClusterProtections) []string { return p.Repairing })
	if err != nil || s.DryRun {
		return err
	}
	if err := s.PrintRaw(raw, repairView(s, len(before.WeakerFiles), p)); err != nil || len(p.WeakerFiles) == 0 {
		return cmp.Or(err, unknownFile(p))
	}

	f := p.WeakerFiles[0]
	return fault.New(fault.Refused, "not-repaired", "cassandra.yaml of %s is not repaired: %s", resource.Last(f.Node),
		cmp.Or(f.Problem, "another program has changed it again")).
		Do("correct that, or write the settings from `csm protection export %s --out-dir vars`", resource.Last(cluster))
}

// ask sends a request to the agents, and waits until pending lists no node.
func ask(s *cli.Session, request op.Request[api.ClusterProtections],
	pending func(api.ClusterProtections) []string) (api.ClusterProtections, json.RawMessage, error) {
	p, raw, err := cli.Send(s, request)
	if err != nil || s.DryRun {
		return p, raw, err
	}

	ctx, cancel := s.WaitContext()
	defer cancel()
	_, hasTimeout := ctx.Deadline()
	line := s.Progress()
	defer line.Done()

	for waited := time.Duration(0); len(pending(p)) > 0; waited += pollEvery {
		nodes := cli.NodesCell(pending(p))
		if waited >= 5*time.Second {
			line.Show("waiting for the agents of %s", nodes)
		}
		if cli.Pause(ctx, pollEvery) != nil || !hasTimeout && waited > answerWithin {
			return p, raw, fault.New(fault.Running, "still-running", "the agents of %s have not answered", nodes).
				Do("see `csm protection list %s`", resource.Last(p.Cluster))
		}

		if err := cli.Refresh(s.Cmd.Context(), s, op.GetProtections(p.Cluster), &p, &raw); err != nil {
			return p, raw, err
		}
	}
	return p, raw, nil
}

func describeChanges(changes []api.KeyChange) string {
	var parts []string
	for _, c := range changes {
		parts = append(parts, nodeconfig.KeyChange{Section: c.Section, Key: c.Key, To: c.To}.String())
	}
	return strings.Join(parts, ", ")
}
