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

// whyNoEndpoints says why peers could see a node under an address or a name that its certificate lacks, or returns "".
func (d *draft) whyNoEndpoints() string {
	isAdded := slices.Contains(d.Spec.Add, StageEndpoints)
	if !isAdded && slices.ContainsFunc(d.members, func(m *member) bool { return d.isPod(m.node) }) {
		return "each new pod has another address, so it could start only while a controller answers; to accept that, give --add endpoints"
	}

	mayTry := isAdded && !d.usesTLSLinks() // the handshakes before pass 2 show whether translated addresses work
	for _, n := range d.reported {
		id := resource.Last(n.name)
		switch {
		case n.BroadcastAddress != n.ListenAddress && !mayTry:
			return id + " broadcasts another address than its listen_address, as behind address translation; to try it, give --add endpoints"
		case len(n.LinkSources) == 0 && len(d.reported) > 1:
			return "the agent of " + id + " has seen no link yet; repeat the command in a minute"
		}

		for _, source := range n.LinkSources {
			if !slices.Contains(n.names.IPs, source) {
				return id + " dials from " + source + ", which is not among its names; see `csm node set-names --help`"
			}
		}
	}
	return d.whyNamesFail(isAdded)
}

// whyNamesFail says why Cassandra could verify a host name that no certificate has, or returns "". The operator's --add
// stands in for what CSM does not know.
func (d *draft) whyNamesFail(isAdded bool) string {
	for _, n := range d.reported {
		switch reported, id := n.host().Reported(), resource.Last(n.name); {
		case isAdded:
		case reported == nil:
			return "the agent of " + id + " is too old to report the host names in cassandra.yaml; upgrade it"
		case reported.Truncated:
			return "cassandra.yaml of " + id + " has more host names than its agent reports; give --add endpoints to let the agents try them"
		}
	}

	for _, m := range d.hostNames {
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
func (d *draft) addedHostNames() (out []AddedHostNames) {
	if d.isLive() || !d.needsHostNames() {
		return nil
	}

	byNode := map[string][]string{}
	for _, m := range d.hostNames {
		if m.Refusal == "" && (m.Confirmed || slices.Contains(d.Spec.Add, StageEndpoints)) {
			byNode[m.Node.Name] = append(byNode[m.Node.Name], m.Name)
		}
	}

	for _, n := range d.reported {
		if names := byNode[n.name]; len(names) > 0 {
			out = append(out, AddedHostNames{n.name, names})
		}
	}
	return out
}

// needsHostNames reports whether a run makes a node verify endpoints, or gives one that does so a new internode store.
func (d *draft) needsHostNames() bool {
	s := d.Spec
	if !s.VerifyEndpoints && !slices.Contains(s.Doors, StageEndpoints) {
		return false
	}

	return slices.ContainsFunc(d.reported, func(n reportedNode) bool {
		file := n.Migration.GetFile()
		getsPeerCA := slices.Contains(s.Doors, tlschange.NodesOnly) && tlschange.PeerTrust(file.GetPeerTrust()) != tlschange.OnlyPeerCA
		return !file.GetVerifyEndpoints() || getsPeerCA
	})
}

// missingHostNames blocks each node whose certificate would lack a name that Cassandra verifies.
func (d *draft) missingHostNames() (out []Reason) {
	if !d.needsHostNames() {
		return nil
	}

	byNode := map[string][]string{}
	for _, m := range findHostNames(d.reported) {
		switch {
		case !m.Dialled:
		case m.Refusal != "":
			out = append(out, nodeBlocker(m.Node.Name, "node-problem", "Cassandra would verify a host name that CSM does not certify: "+m.Refusal, m.Remedy()))
		default:
			byNode[m.Node.Name] = append(byNode[m.Node.Name], m.Name)
		}
	}

	for _, n := range d.reported {
		names := byNode[n.name]
		if len(names) == 0 {
			continue
		}

		command := "csm cluster keep-names " + resource.Last(d.Spec.Cluster)
		if n.GetInternode().GetEnabled() && !n.GetInternode().GetEndpointVerification() { // readiness does not list them then
			command = n.host().Command(nodenames.Names{DNS: names})
		}
		message := "its certificate would lack host names that Cassandra verifies: " + strings.Join(names, ", ")
		out = append(out, nodeBlocker(n.name, "host-names-required", message, "run `"+command+"`"))
	}
	return out
}

// endpointsAreFree reports whether the stage comes with the first certificates. It needs a handshake before any link depends on it.
func (d *draft) endpointsAreFree() bool {
	return !d.usesTLSLinks() && slices.Contains(d.chosen, tlschange.NodesOnly)
}

// whyEndpointsLeftOut returns "" if the run has the stage, or if the operator has skipped it.
func (d *draft) whyEndpointsLeftOut() string {
	switch {
	case !d.hasChosen || slices.Contains(d.chosen, StageEndpoints) || slices.Contains(d.skip, StageEndpoints):
	case d.endpointsAreFree():
		return d.whyNoEndpoints()
	case d.usesTLSLinks():
		return "the nodes already use TLS, so it runs only with --add endpoints"
	}
	return ""
}
