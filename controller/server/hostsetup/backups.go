package hostsetup

import (
	"os"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/server/settings"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// MakeBackupFolder creates the usual folder for backups, as the package would. It leaves any other destination alone: that may be
// a mount which is missing.
func MakeBackupFolder(g *term.Global, path string, cfg settings.Config) {
	usual := settings.DefaultConfig().Backup.Destinations[0]
	if path != settings.DefaultPath || !slices.Contains(cfg.Backup.Destinations, usual) {
		return
	}

	if err := os.MkdirAll(strings.TrimPrefix(usual, "file://"), 0o700); err != nil {
		g.Say("warning: cannot create the folder for backups: %v", err)
	}
}
