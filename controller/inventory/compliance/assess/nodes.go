package assess

import (
	"time"

	ringreadiness "github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/catalog"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/facts"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/readiness"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// memberSubjects returns the subjects of all members of a ring, with or without an agent.
func memberSubjects(cluster string, nodes []registry.Reported, report readiness.Report, m ring.Membership, now time.Time) (out []Subject) {
	reports, listed, enrolled := map[string]*readiness.NodeReport{}, map[string]bool{}, map[string]bool{}
	for i, r := range report.Nodes {
		reports[r.Node] = &report.Nodes[i]
	}
	for _, member := range m.Members {
		listed[member.HostID], listed[member.Address] = true, true
	}
	source := "member list of " + resource.Last(cluster)
	for _, n := range nodes {
		i := n.Instance
		enrolled[i.GetHostId()] = true
		s := Subject{Resource: n.Name, Label: resource.Short(n.Name), Source: "agent of " + resource.Short(n.Name),
			Unknown: ringreadiness.Unobserved(n.State, n.Connected, i, now), Facts: nodeFacts(n, reports[n.Name], now)}
		if o := i.GetObservation(); o != nil {
			s.Observed, s.Missing = o.Time.AsTime(), whyNodeFactIsMissing
		}
		if n.State == "revoked" && len(m.Witnesses) > 0 && !listed[i.GetHostId()] && !listed[i.GetBroadcastAddress()] {
			s = Subject{Resource: s.Resource, Label: s.Label, Source: source, Observed: now, Gone: true}
		}
		out = append(out, withPorts(s, i.GetObservation())...)
	}
	unseen := func(id, label, why string) {
		out = append(out, withPorts(Subject{Resource: cluster + "/members/" + id, Label: label + " of " + resource.Last(cluster),
			Source: source, Unknown: why, Gap: id == "others", Facts: catalog.Facts{"cluster": resource.Last(cluster)}}, nil)...)
	}
	agentless := false
	for _, member := range m.Members {
		if member.Node == "" && !enrolled[member.HostID] {
			unseen(member.HostID, "member "+member.Address, "the member has no agent")
			agentless = true
		}
	}
	if agentless {
		for _, kind := range []string{catalog.Certificate, catalog.Chain} {
			out = append(out, Subject{Kind: kind, Resource: cluster + "/members/others", Source: source, Gap: true,
				Label: "further certificates of " + resource.Last(cluster), Unknown: "a member has no agent",
				Facts: catalog.Facts{"cluster": resource.Last(cluster)}})
		}
	}
	if len(m.Witnesses) == 0 {
		unseen("others", "further members", "no agent lists the ring's members")
	}
	return out
}

// withPorts returns a node's subject and those of its two ports.
func withPorts(node Subject, o *agentv1.Observation) []Subject {
	node.Kind, node.Exposure = catalog.Node, holdsData
	out := []Subject{node}
	for _, service := range []probe.Service{probe.Internode, probe.CQL} {
		s := node
		s.Kind, s.Resource, s.Label = catalog.Endpoint, node.Resource+"/ports/"+string(service), string(service)+" port of "+node.Label
		s.Facts, s.Missing = catalog.Facts{"service": string(service)}, nil
		if address, r := safety.ObservedPort(o, service); address != "" {
			s.Facts = facts.OfEndpoint(address, r)
		} else if s.Unknown == "" && !s.Gone {
			s.Unknown = "the agent cannot connect to the port"
		}
		out = append(out, s)
	}
	return out
}
