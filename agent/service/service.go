// Package service registers csm-agent with the service manager of a host that has none of our packages: systemd, OpenRC,
// SysV and others through kardianos/service, and the service control manager of Windows.
//
// It refuses to register beside a package, whose unit is stricter, and to start an agent that has not joined. What it
// registers is `csm-agent service run` with the configuration file of its installation.
package service

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Name under which the service is registered.
const (
	Name        = "csm-agent"
	display     = "CSM agent"
	description = "CSM agent: certificates of the Cassandra on this host"
)

// State of the service.
type State string

// States.
const (
	Running   State = "running"
	Stopped   State = "stopped"
	Stopping  State = "stopping"
	NotThere  State = "not-installed"
	Undefined State = "unknown"
)

// Options say what is registered.
type Options struct {
	// Program and ConfigPath are absolute paths.
	Program, ConfigPath string
	// User runs it; empty is root, or the local system account of Windows.
	User   string
	Config config.Config
}

// Manager speaks to the service manager of this host. Errors are faults.
type Manager interface {
	// Install registers the service to start with the host; it does not start it now.
	Install() error
	Uninstall() error
	Start() error
	Stop() error
	State() (State, error)
}

// New is the manager of this host.
func New(o Options) (Manager, error) { return newManager(o) }

// arguments returns the arguments that the service manager passes to the program.
func (o Options) arguments() []string { return []string{"service", "run", "--config", o.ConfigPath} }

// Joined fails with reason "not-joined" unless some instance has an identity or has requested one. An agent that waits
// for approval continues by itself.
func Joined(c config.Config) error {
	for _, in := range c.Cassandra {
		for _, name := range []string{"identity.json", "next.key"} {
			if _, err := os.Stat(filepath.Join(c.Folder(in), name)); err == nil {
				return nil
			}
		}
	}
	return fault.New(fault.Refused, "not-joined", "the agent has not joined: there is no identity in %s", c.StateDir).
		Do("csm-agent join, as the user that the service runs as")
}

// writable are the folders that the agent writes into.
func writable(c config.Config) []string {
	out := []string{c.StateDir}
	for _, in := range c.Cassandra {
		for _, r := range in.ReadOptions().Roots {
			if !slices.Contains(out, r) {
				out = append(out, r)
			}
		}
	}
	return out
}

func failed(err error, what string) error {
	f := fault.Wrap(err, fault.Internal, "service-manager", "the service could not be %s", what)
	if os.Geteuid() == 0 {
		return f.Do("see the log of the service manager: `journalctl -u %s`, or /var/log/%[1]s.err", Name)
	}
	return f.Do("run this as an administrator of the host")
}

// ErrNotInstalled returns the error for a service that is not installed.
func ErrNotInstalled() error {
	return fault.New(fault.NotFound, "not-installed", "the service is not installed").Do("csm-agent service install")
}
