package firstrun

import (
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// turnOnBackups chooses the first destination of controller.yaml, unless one is chosen. The schedule makes the first backup.
func (g *Guide) turnOnBackups() error {
	current, _, err := cli.Get(g.Session, op.GetBackupSettings())
	if err != nil {
		return err
	}

	if current.To == "" {
		if len(current.Destinations) == 0 {
			return fault.New(fault.Refused, "no-backup-folder", "controller.yaml offers no destination").
				Do("add a folder or bucket to backup.destinations in each controller.yaml")
		}
		current, _, err = cli.Send(g.Session, op.UpdateBackupSettings(api.BackupSettingsChange{To: current.Destinations[0]}))
		if err != nil {
			return err
		}
	}
	g.sayRow("backups", "to %s", current.To)
	return nil
}
