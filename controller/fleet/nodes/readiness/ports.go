package readiness

import (
	"context"
	"crypto/x509"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
)

// maxObservationAge is how long an observation counts. Agents renew it hourly by default.
const maxObservationAge = 24 * time.Hour

// Port is a node's port as its agent found it, in the form of a scanned port.
type Port struct {
	Node, Address string
	Observed      time.Time
	// Unknown says why Result may no longer hold, or is empty.
	Unknown string
	// Result has a chain only if the node's inventory holds each served certificate.
	Result probe.Result
	// Anchors are the certificates in the node's truststores.
	Anchors []*x509.Certificate
}

// Unobserved says why a node has no current observation, or "" if it has one. state and connected describe its agent.
func Unobserved(state string, connected bool, i *agentv1.InstanceFacts, now time.Time) string {
	switch {
	case state == "pending":
		return "no agent has joined for the node"
	case state != "active":
		return "the agent is " + state
	case !connected:
		return "the agent is not connected"
	case i.GetStoragePort() == 0:
		return "the agent cannot read cassandra.yaml"
	case !i.Running:
		return "Cassandra does not run"
	case i.Observation == nil:
		return "the agent has not examined the running Cassandra; wait a minute"
	case now.Sub(i.Observation.Time.AsTime()).Abs() > maxObservationAge:
		return "the agent's last observation is more than a day old"
	}
	return ""
}

// Ports returns the ports that the agents of a cluster have examined.
func (s Sources) Ports(ctx context.Context, cluster string, now time.Time) (out []Port, err error) {
	nodes, err := s.readNodes(ctx, cluster, "")
	for _, n := range nodes {
		if n.State != "revoked" {
			out = append(out, portsOf(n, now)...)
		}
	}
	return out, err
}

func portsOf(n readiness.Node, now time.Time) (out []Port) {
	found := map[string]*x509.Certificate{}
	for _, f := range n.Found {
		found[string(f.SHA256[:])] = f.X
	}
	var anchors []*x509.Certificate
	for _, s := range n.Stores {
		for _, sum := range s.Anchors {
			if c := found[string(sum)]; c != nil {
				anchors = append(anchors, c)
			}
		}
	}
	o := n.Instance.GetObservation()
	for _, p := range o.GetPorts() {
		r := probe.Unpack(p.Result)
		for _, sum := range p.ChainSha256 {
			if found[string(sum)] == nil {
				r.Chain = nil
				break
			}
			r.Chain = append(r.Chain, found[string(sum)].Raw)
		}
		out = append(out, Port{Node: n.Name, Address: p.Address, Observed: o.Time.AsTime(), Result: r, Anchors: anchors,
			Unknown: Unobserved(n.State, n.Connected, n.Instance, now)})
	}
	return out
}
