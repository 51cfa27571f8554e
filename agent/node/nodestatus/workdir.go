package nodestatus

import (
	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/externalca"
	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/pki/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Reading returns the options for reading an instance's cassandra.yaml. Relative paths start at Cassandra's working
// directory or, while it is stopped, at the last known one.
func Reading(c config.Config, in config.Instance) cassandra.Options {
	o := in.ReadOptions()
	last, _, _ := ReadStatus(c.Folder(in)) // there is no status before the first run
	o.LastWorkDir, o.Identity, o.ExternalCA = last.WorkDir, last.NodeIdentity, externalca.In(c.Folder(in))
	return o
}

// ReadingFor returns a function that reads cassandra.yaml and remembers the last reading between calls.
func ReadingFor(c config.Config, in config.Instance, id func() *state.Identity,
	jvm func() *cassandra.JVM) func() (*cassandra.Instance, []cassandra.Finding, error) {
	o := Reading(c, in)
	return func() (*cassandra.Instance, []cassandra.Finding, error) {
		o.Identity, o.JVM = NodeIdentity(id()), jvm()
		i, findings, err := o.Read(in.Config)
		if err == nil {
			o.LastWorkDir, o.Last = i.WorkDir, i
		}
		return i, findings, err
	}
}

// NodeIdentity is the SPIFFE ID in the certificates that CSM gives the agent's Cassandra. It is empty before the agent has joined.
func NodeIdentity(id *state.Identity) string {
	if id == nil {
		return ""
	}
	tenant, cluster := resource.Segment(id.Node, "tenants"), resource.Segment(id.Node, "clusters")
	return identity.NodeID(id.TrustDomain, tenant, cluster, resource.Last(id.Node)).String()
}
