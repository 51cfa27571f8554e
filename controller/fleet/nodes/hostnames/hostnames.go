// Package hostnames finds the host names that peers and drivers verify and that the nodes' certificates lack, and judges whose they are.
//
// Nodes report these names, and a node can report any. So a name counts as a node's own only if the controller's resolver
// agrees, or if a person says so. A name that also leads to another host is refused. The package has no table.
package hostnames

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Host is a node with the names that it may have, and its agent's last report.
type Host struct {
	Name     string
	Names    nodenames.Names
	Instance *agentv1.InstanceFacts
}

// Reported returns nil if the agent has not read cassandra.yaml.
func (n Host) Reported() *agentv1.HostNameFacts {
	return n.Instance.GetMigration().GetDoors().GetHostNames()
}

// Missing is a host name that a node is known by, and that its certificates lack.
type Missing struct {
	Node Host
	Name string
	// Dialled is true if Cassandra verifies the name on internode links. Otherwise the ring works without it.
	Dialled bool
	// Refusal says why the node must not get the name, or why it would not help.
	Refusal string
	// Confirmed is true if the controller resolves the name to this node alone.
	Confirmed bool

	// clientAddress is set if clients verify the name. They may use another family of addresses than the ring.
	clientAddress string
	// isUseless is true if the operator cannot overrule the refusal by setting the name.
	isUseless bool
	// remedy is set for the name of a Service of seeds.
	remedy string
}

// IsForClients reports whether drivers verify the name.
func (m Missing) IsForClients() bool { return m.clientAddress != "" }

// A use holds the nodes that a name leads to, by their index.
type use struct {
	nodes         []int
	dialled       bool
	clientAddress string
	// isSeedService is true if each pod needs the name, because any can become a seed.
	isSeedService bool
}

// Find returns the missing names, sorted by name. It is pure.
func Find(nodes []Host) (out []Missing) {
	uses := findUses(nodes)
	holders := map[string]string{}
	for _, n := range nodes {
		for _, name := range n.Names.DNS {
			holders[name] = n.Name
		}
	}

	for _, name := range slices.Sorted(maps.Keys(uses)) {
		u := uses[name]
		if u.isSeedService {
			out = append(out, podsWithout(nodes, name)...)
		}

		for _, i := range u.nodes {
			if u.isSeedService && nodes[i].isPod() {
				continue
			}

			m := Missing{Node: nodes[i], Name: name, Dialled: u.dialled, Refusal: whyUnverifiable(name)}
			if m.Refusal == "" && slices.Contains(nodes[i].Names.DNS, name) {
				continue
			}
			if name != "localhost" && slices.Contains(nodes[i].clientAddresses(), u.clientAddress) && !nodes[i].isPod() {
				m.clientAddress = u.clientAddress
			}

			switch holder := holders[name]; {
			case m.Refusal != "":
				m.isUseless = true
			case len(u.nodes) > 1:
				m.Refusal = name + " leads to several nodes"
			case holder != "" && name != "localhost":
				m.Refusal = name + " is a name of " + resource.Last(holder)
			}
			out = append(out, m)
		}
	}
	return out
}

func (n Host) isPod() bool { return n.Instance.GetMigration().GetDoors().GetFollowsManifest() }

// podsWithout returns the pods that lack the name of a Service of seeds. Only their rule can give it to them, and to later pods.
func podsWithout(nodes []Host, service string) (out []Missing) {
	isUncertified := func(h *agentv1.HostName) bool { return h.Name == service && h.Uncertified }

	for _, n := range nodes {
		m, id := Missing{Node: n, Name: service, Dialled: true}, resource.Last(n.Name)
		switch {
		case !n.isPod():
			continue
		case !slices.Contains(n.Names.DNS, service):
			m.Refusal = "new pods dial the seeds as " + service + ", which is not a name of " + id
			m.remedy = "add it to the services of the pod rule, in csm.yaml or with --service"
		case slices.ContainsFunc(n.Reported().GetNames(), isUncertified):
			m.Refusal = "new pods dial the seeds as " + service + ", which the present certificate of " + id + " lacks"
			m.remedy = "run `csm node renew " + resource.Short(n.Name) + " --wait`"
		default:
			continue
		}
		out = append(out, m)
	}
	return out
}

// findUses ignores an address that no node has, such as that of a former seed.
func findUses(nodes []Host) map[string]use {
	byAddress := map[string]int{}
	for i, n := range nodes {
		byAddress[cmp.Or(n.Instance.GetBroadcastAddress(), n.Instance.GetListenAddress())] = i
	}

	uses := map[string]use{}
	for reporter, n := range nodes {
		for _, h := range n.Reported().GetNames() {
			for _, address := range h.Addresses {
				owner, isNode := byAddress[address]
				if slices.Contains(n.addresses(), address) {
					owner, isNode = reporter, true
				}

				u := uses[h.Name]
				u.dialled, u.isSeedService = u.dialled || h.Dialled, u.isSeedService || h.SeedService
				if isNode && !slices.Contains(u.nodes, owner) {
					u.nodes = append(u.nodes, owner)
				}
				if slices.Contains(n.clientAddresses(), address) {
					u.clientAddress = address
				}
				uses[h.Name] = u
			}
		}
	}
	return uses
}

// addresses returns those of the node's cassandra.yaml.
func (n Host) addresses() []string {
	i := n.Instance
	return []string{i.GetListenAddress(), i.GetBroadcastAddress(), i.GetRpcAddress(), i.GetBroadcastRpcAddress()}
}

// clientAddresses returns the one that drivers learn from the ring, and the one that they may have as a contact point.
func (n Host) clientAddresses() []string {
	return slices.Compact([]string{n.Instance.GetBroadcastRpcAddress(), n.Instance.GetRpcAddress()})
}

// whyUnverifiable also refuses an underscore, because Java's HostnameChecker does.
func whyUnverifiable(name string) string {
	if _, err := (nodenames.Names{DNS: []string{name}}).Normalise(); err != nil || strings.Contains(name, "_") {
		return "Java cannot verify the name " + name
	}
	return ""
}

// Remedy says what to do about a refused name.
func (m Missing) Remedy() string {
	if m.remedy != "" {
		return m.remedy
	}

	avoid := "write an address in its place into cassandra.yaml, and restart Cassandra"
	if m.IsForClients() && !m.Dialled {
		avoid = "give " + m.clientAddress + " another name in DNS, or none"
	}
	if m.isUseless {
		return avoid
	}
	return avoid + "; or, if " + resource.Last(m.Node.Name) + " is to have it, run `" + m.Node.Command(nodenames.Names{DNS: []string{m.Name}}) + "`"
}

// Command returns the command that adds names to those of the node.
func (n Host) Command(added nodenames.Names) string {
	command := "csm node set-names " + resource.Short(n.Name)
	if ips := slices.Concat(n.Names.IPs, added.IPs); len(ips) > 0 {
		command += " --ip " + strings.Join(ips, ",")
	}
	if dns := slices.Concat(n.Names.DNS, added.DNS); len(dns) > 0 {
		command += " --dns " + strings.Join(dns, ",")
	}
	return command
}
