package config

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/medusa"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/config"
)

// Limits on the time of one restart.
const (
	defaultRestartTimeout = 10 * time.Minute
	maxRestartTimeout     = 2 * time.Hour
)

// Hooks are local programs that a migration calls by name ([migration.md](../guides/migration.md)).
type Hooks struct {
	// Name of the program that drains and restarts Cassandra. It is in the folder `hooks` beside agent.yaml, and only root may be able
	// to change it. Default: you restart each node when `csm migration status` says so.
	Restart string `yaml:"restart"`
	// Time from the start of a restart until the node must be back, at most 2h. Default: `10m`.
	Timeout time.Duration `yaml:"timeout"`
}

var hookName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$`)

func (in Instance) checkRestart(p *config.Problems, key string) {
	if h := in.Hooks.Restart; h != "" && !hookName.MatchString(h) {
		p.Add(key+".hooks.restart", fmt.Sprintf("%.80q is not the name of a hook", h),
			"put the program into /etc/csm/hooks, and write its file name without a path or arguments")
	}
	if t := in.Hooks.Timeout; t != 0 && (t < time.Second || t > maxRestartTimeout) {
		p.Add(key+".hooks.timeout", "the timeout must be between 1s and 2h", "write 10m")
	}
	if in.RepairYAML && !in.ManageYAML {
		p.Add(key+".repair_yaml", "the agent cannot repair a file that it may not edit", "write manage_yaml: true, or remove repair_yaml")
	}
	if in.LogFile != "" && !filepath.IsAbs(in.LogFile) {
		p.Add(key+".log_file", "the path of Cassandra's log is not absolute", "write /var/log/cassandra/system.log")
	}
	if in.MedusaConfig != "" && !filepath.IsAbs(in.MedusaConfig) {
		p.Add(key+".medusa_config", "the path of Medusa's file is not absolute", "write "+medusa.DefaultConfig)
	}
}

// RestartSite returns what a migration may do to the instance. path is that of agent.yaml.
func (in Instance) RestartSite(path string) restart.Site {
	s := restart.Site{Config: in.Config, Read: in.ReadOptions(), StoreFolder: cassandra.DefaultRoot, ManageYAML: in.ManageYAML,
		Timeout: cmp.Or(in.Hooks.Timeout, defaultRestartTimeout), Medusa: in.MedusaFile()}
	if len(in.StoreRoots) > 0 {
		s.StoreFolder = in.StoreRoots[0]
	}

	path, _ = filepath.Abs(cmp.Or(path, DefaultPath)) // after an error the hook is not found, and the plan says so
	s.Notes = strings.TrimSuffix(path, filepath.Ext(path)) + "." + in.StateName() + ".notes"
	if in.Hooks.Restart != "" {
		s.Hook = filepath.Join(filepath.Dir(path), "hooks", in.Hooks.Restart)
	}
	return s
}

// StoreFolders are the folders in which the agent may write stores. New stores go into the first.
func (in Instance) StoreFolders() []string {
	return append(slices.Clone(in.StoreRoots), cassandra.DefaultRoot)
}

// JMXLoginFile is the path of the password file that the stage jmx-login gives to JMX.
func (in Instance) JMXLoginFile() string {
	return filepath.Join(in.StoreFolders()[0], nodeconfig.JMXLoginFile)
}

// MedusaFile is the path of medusa.ini.
func (in Instance) MedusaFile() string { return cmp.Or(in.MedusaConfig, medusa.DefaultConfig) }
