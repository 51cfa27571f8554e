package backupcli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// restore returns the command that prints restore instructions. It does not restore: that needs stopped controllers,
// the recovery share and an operator on each host, so csm-controller does it.
func restore(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "restore BACKUP", Short: "Print the commands that restore a backup", Args: cobra.ExactArgs(1),
		ValidArgsFunction: cli.Complete(a, cli.InSystem(op.ListBackups)),
		Long: "A restore starts on one machine with an empty data folder and the recovery share. The other controllers join afterwards.\n" +
			"This command changes nothing, because a restore replaces the controllers that it would ask.",
		Example: "  csm backup restore 20261122t043000z-1842"}
	return a.Run(c, func(s *cli.Session, args []string) error {
		b, raw, err := cli.Get(s, op.GetBackup(resource.Backup(resource.Last(args[0]))))
		if err != nil {
			return err
		}
		switch id := resource.Last(b.Name); b.State {
		case "running":
			return fault.New(fault.Running, "still-running", "backup %s is not finished", id).
				Do("wait until `csm backup list` shows it as ready")
		case "failed":
			return fault.New(fault.Refused, "backup-failed", "backup %s cannot be restored: %s", id, b.Problem).
				Do("choose a ready one from `csm backup list`; for a copy of its file, see `csm-controller backup restore --help`")
		}
		text := fmt.Sprintf(`# What was written after entry %d (%s) will be lost, but revocations and ended access stay in force.
# If you restore with 1.2.0 or earlier, they do not: list them now with csm audit search, and repeat them afterwards.
# 1. stop every controller:                  systemctl stop csm-controller
# 2. on %s, set the old folder aside and restore with the recovery share:
csm-controller reset-identity --dry-run
csm-controller reset-identity --yes
csm-controller backup restore %s --recovery-share csm-recovery.key
systemctl enable --now csm-controller
# 3. on each other controller: reset-identity as above, then let it join with a new token:
csm system join-command
csm-controller join --pin … --token-file …
# 4. see what differs from the backup, then let the unfinished work continue:
csm backup review
csm backup resume --dry-run
csm backup resume --plan HASH
`, b.Index, b.CreateTime.Format("2006-01-02 15:04:05 MST"), b.Controller, b.Location)
		return s.Print(term.View{Object: raw, Text: text})
	})
}
