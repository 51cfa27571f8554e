package bootstrap

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/server/settings"
)

// makeBackupFolder creates the chart's default folder for backups, which lies beside the data folder. Any other may be a missing mount.
func makeBackupFolder(cfg settings.Config) error {
	folder, isFolder := strings.CutPrefix(cfg.Backup.To, "file://")
	if !isFolder || folder != filepath.Join(filepath.Dir(cfg.DataDir), "backups") {
		return nil
	}

	if err := os.MkdirAll(folder, 0o700); err != nil {
		return fmt.Errorf("create the folder for backups: %w", err)
	}
	return nil
}
