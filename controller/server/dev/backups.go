package dev

import (
	"net/url"
	"os"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
)

func (f folder) backupsURL() string {
	return (&url.URL{Scheme: "file", Path: f.file("backups")}).String()
}

// offerBackups creates the folder, and makes it the default for a trial that has stored none. The usual default may belong to a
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
