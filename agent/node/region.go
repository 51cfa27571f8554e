package node

import (
	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/shared/region"
)

// datacenter returns the node's data centre, or "" while it is unknown.
func (n *Node) datacenter() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.ownCert == nil {
		return ""
	}
	return n.ownCert.Datacenter
}

// own returns the agent's region. It is empty until the agent has learnt the controllers' regions.
func (n *Node) own() connection.Own {
	if n.client == nil {
		return connection.Own{}
	}
	return n.client.Own()
}

// knownControllers returns the controllers learnt in this run or the previous one.
func (n *Node) knownControllers() connection.Known {
	if n.client == nil {
		return n.known
	}
	return n.client.Known()
}

// WhyController explains in one sentence why the agent uses its current controller. It is empty if there is none.
func (s Status) WhyController() string {
	return region.Why(s.Link.Controller, s.Link.Region, s.Region.Region, s.Region.Source)
}
