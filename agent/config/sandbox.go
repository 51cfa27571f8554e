package config

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/host/systemd"
)

// checkSandbox warns of folders that the package's unit keeps read-only.
func (c *Config) checkSandbox(warnings *config.Problems) {
	u := systemd.Show(context.Background(), "csm-agent.service")
	u.CheckWritable(warnings, "state_dir", c.StateDir)

	for i, in := range c.Cassandra {
		for _, root := range in.StoreRoots {
			u.CheckWritable(warnings, fmt.Sprintf("cassandra[%d].store_roots", i), root)
		}
	}
}
