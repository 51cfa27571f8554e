package migration

import (
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodenames"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// AddedHostNames are host names of cassandra.yaml that a node needs before Cassandra verifies endpoints.
type AddedHostNames struct {
	Node string   `json:"node"`
	DNS  []string `json:"dns"`
}

func (n reportedNode) host() hostnames.Node {
	return hostnames.Node{Name: n.name, Names: n.names, Instance: n.InstanceFacts}
}

func findHostNames(nodes []reportedNode) []hostnames.Missing {
	hosts := make([]hostnames.Node, len(nodes))
	for i, n := range nodes {
		hosts[i] = n.host()
	}
	return hostnames.Find(hosts)
}

// whyNamesFail says why Cassandra could verify a host name that no certificate has, or returns "". The operator's --add
// stands in for what CSM does not know.
func (c doorChoice) whyNamesFail() string {
	isAdded := slices.Contains(c.plain.Spec.Add, StageEndpoints)

	for _, n := range c.nodes {
		switch reported, id := n.host().Reported(), resource.Last(n.name); {
		case isAdded:
		case reported == nil:
			return "the agent of " + id + " is too old to report the host names in cassandra.yaml; upgrade it"
		case reported.Truncated:
			return "cassandra.yaml of " + id + " has more host names than its agent reports; give --add endpoints to let the agents try them"
		}
	}

	for _, m := range c.hostNames {
		switch {
		case !m.Dialled:
		case m.Refusal != "":
			return m.Refusal + "; " + m.Remedy()
		case !m.Confirmed && !isAdded:
			return "the controller cannot confirm that " + m.Name + " is a name of " + resource.Last(m.Node.Name) +
				"; if it is, give --add endpoints"
		}
	}
	return ""
}

// addedHostNames returns the names that `csm cluster secure` adds after the operator has confirmed them.
func (c doorChoice) addedHostNames(s Spec) (out []AddedHostNames) {
	if !needsHostNames(s, c.nodes) {
		return nil
	}

	byNode := map[string][]string{}
	for _, m := range c.hostNames {
		if m.Refusal == "" && (m.Confirmed || slices.Contains(s.Add, StageEndpoints)) {
			byNode[m.Node.Name] = append(byNode[m.Node.Name], m.Name)
		}
	}

	for _, n := range c.nodes {
		if names := byNode[n.name]; len(names) > 0 {
			out = append(out, AddedHostNames{n.name, names})
		}
	}
	return out
}

// needsHostNames reports whether a run makes a node verify endpoints, or gives one that does so a new internode store.
func needsHostNames(s Spec, nodes []reportedNode) bool {
	if !s.VerifyEndpoints && !slices.Contains(s.Doors, StageEndpoints) {
		return false
	}

	return slices.ContainsFunc(nodes, func(n reportedNode) bool {
		file := n.Migration.GetFile()
		getsPeerCA := slices.Contains(s.Doors, tlschange.NodesOnly) && tlschange.PeerTrust(file.GetPeerTrust()) != tlschange.OnlyPeerCA
		return !file.GetVerifyEndpoints() || getsPeerCA
	})
}

// missingHostNames blocks each node whose certificate would lack a name that Cassandra verifies.
func missingHostNames(s Spec, nodes []reportedNode) (out []Reason) {
	if !needsHostNames(s, nodes) {
		return nil
	}

	byNode := map[string][]string{}
	for _, m := range findHostNames(nodes) {
		switch {
		case !m.Dialled:
		case m.Refusal != "":
			out = append(out, Reason{Code: "node-problem", Node: m.Node.Name, Remedy: m.Remedy(),
				Message: resource.Last(m.Node.Name) + ": Cassandra would verify a host name that CSM does not certify: " + m.Refusal})
		default:
			byNode[m.Node.Name] = append(byNode[m.Node.Name], m.Name)
		}
	}

	for _, n := range nodes {
		names := byNode[n.name]
		if len(names) == 0 {
			continue
		}

		command := "csm cluster keep-names " + resource.Last(s.Cluster)
		if n.GetInternode().GetEnabled() && !n.GetInternode().GetEndpointVerification() { // readiness does not list them then
			command = n.host().Command(nodenames.Names{DNS: names})
		}
		out = append(out, Reason{Code: "host-names-required", Node: n.name, Remedy: "run `" + command + "`",
			Message: resource.Last(n.name) + ": its certificate would lack host names that Cassandra verifies: " + strings.Join(names, ", ")})
	}
	return out
}

// endpointsWarning says why a run leaves the stage out, unless the operator has skipped it.
func (c doorChoice) endpointsWarning(s Spec) []string {
	obstacle, isConsidered := c.obstacles[StageEndpoints]
	if !isConsidered || slices.Contains(s.Doors, StageEndpoints) || slices.Contains(c.skip, StageEndpoints) {
		return nil
	}

	const leftOut = "the stage endpoints is left out: "
	switch isDefault := c.isDefault(StageEndpoints, s.Doors); {
	case isDefault && obstacle != "":
		return []string{leftOut + obstacle}
	case !isDefault && c.plain.usesTLSLinks():
		return []string{leftOut + "the nodes already use TLS, so it runs only with --add endpoints"}
	}
	return nil
}
