package cli

import (
	"context"
	"io"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/restart"
)

// restartHost returns the way to the helper that edits cassandra.yaml and runs the restart hook.
func restartHost(conf config.Config, in config.Instance, self, path string) restart.Host {
	if conf.RestartSocket != "" {
		return restart.Dial(conf.RestartSocket, in.Config)
	}
	return restart.Spawn(in.Config, self, "helper", "restart", "--config", path)
}

// serveRestarts is `csm-agent helper restart`. It may run as root, so it obeys only an agent.yaml that the agent cannot write.
func serveRestarts(ctx context.Context, rw io.ReadWriter, conf config.Config, path string) error {
	var sites []restart.Site
	for _, in := range conf.Cassandra {
		sites = append(sites, in.RestartSite(path))
	}
	file, err := filepath.Abs(path)
	if err == nil {
		_, err = restart.Trusted(file)
	}
	if err != nil {
		return restart.Refuse(rw, err)
	}
	return restart.Serve(ctx, rw, sites, func() error { return stopped(conf) })
}
