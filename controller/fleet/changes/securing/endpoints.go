package securing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// AddedHostNames are host names of cassandra.yaml that a node needs before Cassandra verifies endpoints.
type AddedHostNames struct {
	Node string   `json:"node"`
	DNS  []string `json:"dns"`
}

// whyNoEndpoints says why peers could see a node under an address or a name that its certificate lacks, or returns "".
func (d *draft) whyNoEndpoints() string {
	isAdded := slices.Contains(d.Spec.Add, StageEndpoints)
	if !isAdded && slices.ContainsFunc(d.members, func(m *member) bool { return d.isPod(m.node) }) {
		return "each new pod has another address, so it could start only while a controller answers; to accept that, give --add endpoints"
	}

	mayTry := isAdded && !d.usesTLSLinks() // the handshakes before pass 2 show whether translated addresses work
	return cmp.Or(hostnames.WhyOtherAddress(d.reported, mayTry), hostnames.WhyOtherName(d.reported, d.hostNames, isAdded))
}

func (d *draft) warnOfNewAddresses(a *advice) {
	if !d.Secure.Alone {
		a.warn("with the stage endpoints, a node that gets a new address cannot join its ring until you run `csm cluster keep-names %s`",
			resource.Last(d.Spec.Cluster))
	}
}

// addedHostNames returns the names that `csm cluster secure` adds after the operator has confirmed them.
func (d *draft) addedHostNames() (out []AddedHostNames) {
	isAdded := slices.Contains(d.Spec.Add, StageEndpoints)
	byNode := hostnames.ByNode(d.hostNames, func(m hostnames.Missing) bool { return m.Confirmed || isAdded })

	for _, n := range d.reported {
		if names := byNode[n.Name]; len(names) > 0 && d.needsHostNames() {
			out = append(out, AddedHostNames{n.Name, names})
		}
	}
	return out
}

// needsHostNames reports whether a run makes a node verify endpoints, or gives one that does so a new internode store.
func (d *draft) needsHostNames() bool {
	s := d.Spec
	if !s.VerifyEndpoints && !slices.Contains(s.OptionalStages, StageEndpoints) {
		return false
	}

	return slices.ContainsFunc(d.reported, func(n hostnames.Host) bool {
		file := n.Instance.Migration.GetFile()
		getsPeerCA := slices.Contains(s.OptionalStages, nodeconfig.NodesOnly) && nodeconfig.PeerTrust(file.GetPeerTrust()) != nodeconfig.OnlyPeerCA
		return !file.GetVerifyEndpoints() || getsPeerCA
	})
}

// missingHostNames blocks each node whose certificate would lack a name that Cassandra verifies.
func (d *draft) missingHostNames() (out []Reason) {
	if !d.needsHostNames() {
		return nil
	}

	missing := hostnames.Find(d.reported)
	for _, m := range missing {
		if m.Dialled && m.Refusal != "" {
			out = append(out, rollout.NodeReason("node-problem", m.Node.Name, cause.Cause{Code: cause.HostNameRefused, Detail: m.Refusal, Advice: m.Remedy()}))
		}
	}

	byNode := hostnames.ByNode(missing, func(m hostnames.Missing) bool { return m.Dialled })
	for _, n := range d.reported {
		names := byNode[n.Name]
		if len(names) == 0 {
			continue
		}

		command := "csm cluster keep-names " + resource.Last(d.Spec.Cluster)
		if n.Instance.GetInternode().GetEnabled() && !n.Instance.GetInternode().GetEndpointVerification() { // readiness does not list them then
			command = n.Command(nodenames.Names{DNS: names})
		}
		why := cause.Cause{Code: cause.LacksHostNames, Detail: strings.Join(names, ", "), Advice: command}
		out = append(out, rollout.NodeReason("host-names-required", n.Name, why))
	}
	return out
}

// endpointsAreFree reports whether the stage comes with the first certificates. It needs a handshake before any link depends on it.
func (d *draft) endpointsAreFree() bool {
	return !d.usesTLSLinks() && slices.Contains(d.chosen, nodeconfig.NodesOnly)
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
