package adoptcli

import (
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetcli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
)

// nameFindings end when the missing names are added.
var nameFindings = []string{"names-lost", "names-required", "link-address-lost", "link-address-missing"}

// keptNames returns what `csm cluster keep-names` would do for each node, in the order of r.Nodes.
func keptNames(r ring) (out []fleetcli.KeptNames) {
	reported := map[string]api.HostNames{}
	for _, n := range r.Report.Nodes {
		if n.MissingNames != nil {
			reported[n.Node] = *n.MissingNames
		}
	}
	for _, n := range r.Nodes {
		out = append(out, fleetcli.KeepNames(n.Name, n.Names, reported[n.Name]))
	}
	return out
}
