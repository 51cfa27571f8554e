package rotation

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

// membersOutsideGossip returns enrolled nodes that gossip does not list but that need the ring's trust. Their Cassandra has never
// started, or serves clients without owning a token.
func (s *viewLoader) membersOutsideGossip(members []Member, coordinators []ring.Member, asides []Aside, stores map[string][]Store,
	links map[string]ring.NodeLinks) (out []Member) {
	listed := make(map[string]bool, len(members))
	for _, m := range members {
		listed[m.Node] = true
	}
	for _, n := range s.statuses {
		if n.Incarnation == 0 || n.Agent == fleetdb.Revoked || listed[n.Node] {
			continue
		}
		x := Member{Name: shortName(n.Node), Node: n.Node, HostID: n.Node, Incarnation: n.Incarnation, Stores: stores[n.Node]}
		i := slices.IndexFunc(coordinators, func(m ring.Member) bool { return m.Node == n.Node })
		switch {
		case i >= 0:
			c := coordinators[i]
			x.Active, x.Version, x.Datacenter, x.Rack, x.Unprovable = c.Active, c.Version, c.Datacenter, c.Rack, whyUnprovable(n.Internode)
			x.Up, x.State = n.Running && n.Connected, "normal" // peers do not list a coordinator, so rely on its agent
			x.setOldLinks(links, s.now)
		case !n.Met && slices.ContainsFunc(n.Stores, func(x storeupdate.StoreStatus) bool { return x.Installed > 0 }):
			x.State, x.OldLinks, x.Waiting = "not-started", -1, true
		default:
			continue // it has left the ring
		}
		for _, a := range asides {
			if a.HostID == n.Node && a.Incarnation == n.Incarnation {
				x.Aside = a.Reason
			}
		}
		out = append(out, x)
	}
	return out
}
