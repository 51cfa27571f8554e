package backupcli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func settings(a *cli.App) *cobra.Command {
	var body api.BackupSettingsChange
	c := &cobra.Command{Use: "settings", Short: "Show or change the destination and schedule of backups", Args: cobra.NoArgs,
		Long: "Choose one of the destinations that the controllers offer in backup.destinations. At first, CSM makes a backup\n" +
			"every 6 hours and keeps 30. A controller whose controller.yaml sets backup.to ignores these settings.",
		Example: "  csm backup settings\n  csm backup settings --to /var/backups/csm\n  csm backup settings --every 1d --keep 14"}
	c.Flags().StringVar(&body.To, "to", "", "folder on the controllers, or s3://BUCKET/PREFIX")
	c.Flags().StringVar(&body.Every, "every", "", "interval between backups, or 0 for no schedule")
	keep := c.Flags().Int("keep", 0, "number of backups to keep, or 0 for all")
	return a.Run(c, func(s *cli.Session, _ []string) error {
		if c.Flags().Changed("keep") {
			body.Keep = keep
		}
		if body == (api.BackupSettingsChange{}) {
			return cli.PrintGet(s, op.GetBackupSettings(), settingsView)
		}
		return cli.PrintConfirmed(s, op.UpdateBackupSettings(body), settingsView)
	})
}

func settingsView(_ *cli.Session, v api.BackupSettings) term.View {
	var p term.Pairs
	p.Add("to", "%s", cli.Pick(v.To, "not set up"))
	switch {
	case !v.Enabled:
		p.Add("schedule", "none: this controller writes no backups")
	case v.Every == "0s":
		p.Add("schedule", "only on request")
	default:
		p.Add("schedule", "every %s", v.Every)
	}
	if v.Keep == 0 {
		p.Add("keep", "all")
	} else {
		p.Add("keep", "%d", v.Keep)
	}
	if v.Fixed {
		p.Add("set in", "controller.yaml")
	} else {
		p.Add("destinations", "%s", cli.Pick(strings.Join(v.Destinations, ", "), "none"))
	}
	return term.View{Pairs: p}
}
