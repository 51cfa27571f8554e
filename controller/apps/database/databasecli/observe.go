package databasecli

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func observe(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "observe", Short: "Observe which tables each role uses, and propose a roles file", Args: cobra.NoArgs,
		Long: "With --for, the nodes log every query for that long. Without it, the command prints a roles file with the permissions " +
			"that were used so far. It changes no role.",
		Example: "  csm db observe -c prod-eu --for 7d\n  csm db observe -c prod-eu > roles.yaml"}
	period := c.Flags().String("for", "", "observe for this long from now, at most 35d; 0s ends the observation")
	return inCluster(a, c, func(s *cli.Session, cluster string, _ []string) error {
		if !c.Flags().Changed("for") {
			return cli.PrintSend(s, op.ProposeDatabaseRoles(cluster), func(s *cli.Session, p api.RolesProposal) term.View {
				s.Say("read the file's comments, then run `csm db plan -c %s -f FILE`", resource.Last(cluster))
				return term.View{Text: p.File}
			})
		}
		request := op.ObserveDatabaseUsage(cluster, api.UsagePeriod{Period: *period})
		return cli.PrintConfirmed(s, request, func(_ *cli.Session, u api.DatabaseUsage) term.View {
			var p term.Pairs
			p.Add("Period", "%s to %s", u.StartTime.Format(time.RFC3339), u.EndTime.Format(time.RFC3339))
			p.Add("Next", "`csm db observe -c %s` prints the roles file, and names each node that does not take part",
				resource.Last(cluster))
			return term.View{Pairs: p}
		})
	})
}
