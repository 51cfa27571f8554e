package systemcli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func systemGrace(a *cli.App) *cobra.Command {
	var until string
	var end bool
	c := &cobra.Command{Use: "grace", Short: "Let agents renew identities that expired too long ago", Args: cobra.NoArgs,
		Long: "Agents that were off for more than 210 days are refused, because their identity expired too long ago. A\n" +
			"grace period lets them renew it until a time, at most 30 days ahead. Revoked and suspended agents stay\n" +
			"refused. The grace period ends by itself and is shown by `csm status` and in the audit log. Controllers\n" +
			"need none; an administrator gets a new certificate with `csm-controller admin add NAME` on a controller's\n" +
			"host.",
		Example: "  csm system grace --until 24h --reason 'the site was off for a year'\n" +
			"  csm system grace --until 2026-12-01T00:00:00Z --reason 'DC move'\n" +
			"  csm system grace --end --reason 'all agents are back'"}
	c.Flags().StringVar(&until, "until", "", "end: a time (RFC 3339), or a time span from now like 24h")
	c.Flags().BoolVar(&end, "end", false, "end the grace period now")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}
		why := api.Why{Reason: s.Reason}
		request, text := op.EndGrace(why), "no grace is in force any more\n"
		if !end {
			at, err := fleetcli.UntilTime(s, until)
			if err != nil {
				return err
			}
			if at.IsZero() {
				return fault.New(fault.Invalid, "bad-until", "a grace needs an end").Do("add --until 24h")
			}
			why.Until = at.UTC().Truncate(time.Second)
			request = op.GiveGrace(why)
			text = fmt.Sprintf("agents may renew expired identities until %s\n", s.At(at))
			if err := cli.ConfirmRequest(s, request); err != nil {
				return err
			}
		}
		_, raw, err := cli.Send(s, request)
		if err != nil {
			return err
		}
		if s.DryRun {
			text = ""
		}
		return s.Print(term.View{Object: raw, Prose: true, Text: text})
	})
}
