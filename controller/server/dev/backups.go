package dev

import (
	"net/url"
	"os"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func (f folder) backupsURL() string {
	return (&url.URL{Scheme: "file", Path: f.file("backups")}).String()
}

// offerBackups creates the folder, and makes it the default for the trials of earlier releases. The usual default may belong to a
// real controller on this host.
func (f folder) offerBackups(defaults *settings.Config) error {
	defaults.Backup.Destinations = []string{f.backupsURL()}
	return os.MkdirAll(f.file("backups"), 0o700)
}

// setUpBackups makes `csm backup create` work. It stores settings, because backup.to would lock the form of the web interface.
func setUpBackups(s *cli.Session) error {
	current, _, err := cli.Get(s, op.GetBackupSettings())
	if err == nil && !current.Enabled && len(current.Destinations) > 0 {
		_, _, err = cli.Send(s, op.UpdateBackupSettings(api.BackupSettingsChange{To: current.Destinations[0], Every: "0"}))
	}
	return err
}

// refuseIfRestorable keeps a new trial from replacing the only recovery share that opens the backups of a lost one.
func (f folder) refuseIfRestorable() error {
	backups, _ := os.ReadDir(f.file("backups")) // offerBackups has just created it
	if _, err := os.Stat(f.recoveryFile()); err != nil || len(backups) == 0 {
		return nil
	}

	restore := cli.ShellWords("csm-controller", "backup", "restore", f.file("backups/"+backups[len(backups)-1].Name()),
		"--recovery-share", f.recoveryFile(), "--config", f.configFile())
	return fault.New(fault.Conflict, "folder-in-use", "%s has backups, but the controller's data is gone", f).
		Do("restore it with `%s`; or, for a new trial, delete that folder or name another with --dir", restore)
}
