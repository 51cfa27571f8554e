package protectioncli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func dismissCommand(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "dismiss", Short: "Dismiss the notice that a cluster ran without required protections",
		Long:    "First do what the notice in `csm doctor` asks for. The audit log keeps the reopening, and records your reason.",
		Example: "  csm protection dismiss prod-eu --reason 'passwords changed, incident 4711'"}

	return a.OnCluster(c, func(s *cli.Session, cluster string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		return cli.PrintSend(s, op.DismissReopenings(cluster, api.Why{Reason: s.Reason}), dismissalView)
	})
}

func dismissalView(_ *cli.Session, d api.Dismissal) term.View {
	if d.Notice == "" {
		return term.View{Text: resource.Last(d.Cluster) + " has no notice of a reopening.\n"}
	}
	return term.View{Prose: true, Text: "Dismissed: " + term.OneLine(d.Notice) + "\n"}
}
