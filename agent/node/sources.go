package node

import (
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/links"
)

// maxSources is the bound of InstanceFacts.link_sources.
const maxSources = 16

// linkSources returns the local addresses of the links that Cassandra has opened. While it has none, the last result holds.
func (n *Node) linkSources(inst *cassandra.Instance) []netip.Addr {
	if !inst.Internode.Active() {
		return nil
	}
	all, _ := n.links.table.Links(links.PortOf(inst)) // LinkFacts.unseen reports a table that cannot be read
	var sources []netip.Addr
	for _, l := range all {
		if l.Outbound {
			sources = append(sources, l.Local.Addr().Unmap().WithZone(""))
		}
	}
	slices.SortFunc(sources, netip.Addr.Compare)
	if sources = slices.Compact(sources); len(sources) > 0 {
		n.links.sources = sources[:min(len(sources), maxSources)]
	}
	return n.links.sources
}
