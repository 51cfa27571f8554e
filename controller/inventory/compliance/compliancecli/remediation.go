package compliancecli

import (
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func remediate(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "remediate FINDING", Short: "Start the remedy that a finding proposes", Args: cobra.ExactArgs(1),
		Long:    "The remedy is a renewal, a rollout or a revocation. It succeeds only if its target then meets the rule.",
		Example: "  csm compliance finding remediate 5f0c9a7e41d2b386 --yes --wait"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		r, raw, err := cli.SendConfirmed(s, op.RemediateFinding(findingName(s, args[0])))
		if err != nil || s.DryRun {
			return err
		}
		ctx, cancel := s.WaitContext()
		defer cancel()
		for name := r.Name; s.Wait && r.State == "running"; {
			if cli.Pause(ctx, 500*time.Millisecond) != nil {
				return fault.New(fault.Running, "still-running", "remediation %s is still running", resource.Last(name)).
					Do("see `csm compliance finding remediations`")
			}
			if r, raw, err = cli.Get(s, op.GetRemediation(name)); err != nil {
				return err
			}
		}
		if err := s.PrintRaw(raw, remediationsView(s, []api.Remediation{r})); err != nil || r.State != "failed" {
			return err
		}
		return fault.New(fault.Internal, "remediation-failed", "the remedy failed: %s", r.Detail)
	})
}

func listRemediations(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "remediations", Short: "List the running and the latest remediations", Args: cobra.NoArgs,
		Example: "  csm compliance finding remediations"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintItems(s, op.ListRemediations(s.TenantName()), 0, remediationsView)
	})
}

func remediationsView(s *cli.Session, all []api.Remediation) term.View {
	slices.SortStableFunc(all, func(a, b api.Remediation) int { return b.StartTime.Compare(a.StartTime) })
	t := &term.Table{Columns: []term.Column{{Name: "REMEDIATION"}, {Name: "STATE"}, {Name: "RULE"}, {Name: "TARGET"}, {Name: "BY"},
		{Name: "STARTED"}, {Name: "DETAIL"}}}
	for _, r := range all {
		t.Add(resource.Last(r.Name), r.State, r.Rule, cli.Short(r.Target), resource.ActorName(r.Actor), s.Ago(r.StartTime), r.Detail)
	}
	return term.View{Table: t}
}
