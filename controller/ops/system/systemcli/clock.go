package systemcli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func systemConfirmClock(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "confirm-clock", Short: "Confirm the controllers' time after a jump or a long stop", Args: cobra.NoArgs,
		Long: "After the time has jumped, or all controllers were off, pruning, archiving and disabling idle users wait until\n" +
			"the clocks have agreed for a day. This command ends the wait. Issuing and renewing never wait.",
		Example: "  csm system confirm-clock --reason 'the time server is repaired'"}

	return a.Run(c, func(s *cli.Session, _ []string) error {
		if err := s.NeedReason(); err != nil {
			return err
		}

		_, raw, err := cli.SendConfirmed(s, op.ConfirmClock(api.Why{Reason: s.Reason}))
		if err != nil {
			return err
		}

		text := "the time is confirmed; nothing waits for it\n"
		if s.DryRun {
			text = ""
		}
		return s.Print(term.View{Object: raw, Prose: true, Text: text})
	})
}
