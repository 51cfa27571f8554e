package logfile

import (
	"fmt"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/shared/config"
)

const stdout = "stdout"

// Config is the section audit_log of controller.yaml.
type Config struct {
	// `stdout`, or the absolute path of a file outside `data_dir`. The controller appends each audit event as a line of JSON.
	To string `yaml:"to"`
}

// Check reports a problem in the section.
func (c Config) Check(p *config.Problems, dataDir string) {
	const remedy = "write stdout, or a path like /var/log/csm/audit.jsonl"
	switch within, _ := filepath.Rel(dataDir, c.To); {
	case c.To == "" || c.To == stdout:
	case !filepath.IsAbs(c.To) || filepath.Dir(c.To) == "/dev":
		p.Add("audit_log.to", fmt.Sprintf("%.80q is not the absolute path of a file", c.To), remedy)
	case filepath.IsLocal(within):
		p.Add("audit_log.to", "is inside data_dir, whose files belong to the controller", remedy)
	}
}
