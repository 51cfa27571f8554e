package compliancecli

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	ui "github.com/cassandra-security-manager/csm/shared/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type remediation struct {
	Name, Rule, Action, Target, Actor, State, Detail string
	StartTime                                        time.Time
}

func remediate(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "remediate FINDING", Short: "Start the remedy that a finding proposes", Args: cobra.ExactArgs(1),
		Long:    "The remedy is a renewal, a rollout or a revocation. The next assessment resolves the finding if it helped.",
		Example: "  csm finding remediate 5f0c9a7e41d2b386 --yes --wait"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		answer, err := s.PostConfirmed(findingName(s, args[0])+":remediate", nil)
		if err != nil || s.DryRun {
			return err
		}
		var r remediation
		raw := answer.Body
		if err := cli.Decode(raw, &r); err != nil {
			return err
		}
		ctx := s.Cmd.Context()
		if s.Cmd.Flags().Changed("timeout") {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, s.Timeout)
			defer cancel()
		}
		for name := r.Name; s.Wait && r.State == "running"; {
			if cli.Pause(ctx, 500*time.Millisecond) != nil {
				return fault.New(fault.Running, "still-running", "remediation %s is still running", resource.Last(name)).
					Do("see `csm finding remediations`")
			}
			if r, raw, err = cli.Read[remediation](s, name, nil); err != nil {
				return err
			}
		}
		if err := s.Print(ui.View{Object: raw, Table: remediationTable(s, []remediation{r})}); err != nil || r.State != "failed" {
			return err
		}
		return fault.New(fault.Internal, "remediation-failed", "the remedy failed: %s", r.Detail)
	})
}

func listRemediations(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "remediations", Short: "List the running and the latest remediations", Args: cobra.NoArgs,
		Example: "  csm finding remediations"}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		all, items, raw, err := cli.List[remediation](s, s.TenantName()+"/remediations", nil, 0)
		if err != nil {
			return err
		}
		slices.SortStableFunc(all, func(a, b remediation) int { return b.StartTime.Compare(a.StartTime) })
		return s.Print(ui.View{Object: raw, Items: items, Name: nameOf, Table: remediationTable(s, all)})
	})
}

func remediationTable(s *cli.Session, all []remediation) *ui.Table {
	t := &ui.Table{Columns: []ui.Column{{Name: "REMEDIATION"}, {Name: "STATE"}, {Name: "RULE"}, {Name: "TARGET"}, {Name: "BY"},
		{Name: "STARTED"}, {Name: "DETAIL"}}}
	for _, r := range all {
		t.Add(resource.Last(r.Name), r.State, r.Rule, cli.Short(r.Target), cli.ActorName(r.Actor), s.Ago(r.StartTime), r.Detail)
	}
	return t
}
