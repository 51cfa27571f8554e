package settings

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/host/systemd"
)

// The package's unit, and the file that it reads.
const (
	UnitName    = "csm-controller.service"
	DefaultPath = "/etc/csm/controller.yaml"
)

// CheckSandbox warns of folders that the controller must write, and that its unit keeps read-only.
func (c *Config) CheckSandbox(ctx context.Context, warnings *config.Problems) {
	u := systemd.Show(ctx, UnitName)
	u.CheckWritable(warnings, "data_dir", c.DataDir)
	u.CheckWritable(warnings, "audit_log.to", filepath.Dir(c.AuditLog.To))
	u.CheckWritable(warnings, "backup.to", strings.TrimPrefix(c.Backup.To, "file://"))
	for i, to := range c.Backup.Destinations {
		u.CheckWritable(warnings, fmt.Sprintf("backup.destinations[%d]", i), strings.TrimPrefix(to, "file://"))
	}

	for _, s := range c.Seal.All() {
		if _, err := os.Stat(s.Path); s.Type == "file" && !c.isHostKey(s) && err != nil { // the controller creates a missing key file
			u.CheckWritable(warnings, "seal", filepath.Dir(s.Path))
		}
	}
}
