package adoptcli

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/readiness"
)

// hostNames are subject alternative names, as the REST API has them.
type hostNames struct {
	DNS []string `json:"dns,omitempty"`
	IPs []string `json:"ips,omitempty"`
}

func (n hostNames) list() []string { return slices.Concat(n.DNS, n.IPs) }

// nodeReport is the part of a node's readiness report that adopt uses.
type nodeReport struct {
	Node         string
	Findings     []readiness.Concern
	Unseen       []readiness.Unseen
	MissingNames *hostNames
}

// nameFindings end when the missing names are added.
var nameFindings = []string{"names-lost", "names-required", "link-address-lost", "link-address-missing"}

// wantedNames returns the names of each node with those added that it serves or needs today.
func wantedNames(r ring) map[string]hostNames {
	missing := map[string]hostNames{}
	for _, n := range r.Report.Nodes {
		if n.MissingNames != nil {
			missing[n.Node] = *n.MissingNames
		}
	}
	union := func(lists ...[]string) []string {
		return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
	}
	out := map[string]hostNames{}
	for _, n := range r.Nodes {
		// Controllers of earlier releases report no missing names, but they do report the node's addresses.
		var addresses []string
		for _, text := range []string{n.Instance.ListenAddress, n.Instance.BroadcastAddress, n.Instance.RPCAddress} {
			if a, err := netip.ParseAddr(text); err == nil && !a.IsUnspecified() && lacksProof(n) {
				addresses = append(addresses, a.String())
			}
		}
		m := missing[n.Name]
		out[n.Name] = hostNames{union(n.Names.DNS, m.DNS), union(n.Names.IPs, m.IPs, addresses)}
	}
	return out
}

// addedNames are those of wanted that the node does not have yet.
func addedNames(n node, wanted hostNames) []string {
	return slices.DeleteFunc(wanted.list(), func(name string) bool { return slices.Contains(n.Names.list(), name) })
}

// nameChanges has one line for each node that gets more names.
func nameChanges(r ring) (out []string) {
	wanted := wantedNames(r)
	for _, n := range r.Nodes {
		if added := addedNames(n, wanted[n.Name]); len(added) > 0 {
			out = append(out, fmt.Sprintf("%s: its next certificate also carries %s", cli.Short(n.Name), strings.Join(added, ", ")))
		}
	}
	return out
}
