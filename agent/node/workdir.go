package node

import (
	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/state"
)

// Reading is how cassandra.yaml of an instance is read: relative paths begin where Cassandra runs, and while it is stopped, where the
// agent last saw it run.
func Reading(c config.Config, in config.Instance) cassandra.Options {
	o := in.ReadOptions()
	last, _, _ := ReadStatus(c.Folder(in)) // an agent that has never run has seen nothing
	o.LastWorkDir, o.Identity = last.WorkDir, last.NodeIdentity
	return o
}

// reader reads again and again, and remembers between two writings of the status.
func reader(c config.Config, in config.Instance, id func() *state.Identity) func() (*cassandra.Instance, []cassandra.Finding, error) {
	o := Reading(c, in)
	return func() (*cassandra.Instance, []cassandra.Finding, error) {
		o.Identity = nodeIdentity(id())
		i, findings, err := o.Read(in.Config)
		if err == nil {
			o.LastWorkDir = i.WorkDir
		}
		return i, findings, err
	}
}
