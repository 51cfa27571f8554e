package ring

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// This file says which nodes may restart or reload together. A reload that goes wrong takes a replica away, as a restart does.

// Placement is an enrolled node, with the place by which its caller forms waves.
type Placement struct {
	Name string
	topology.Place
}

// RackWidth is how many nodes of a rack change at once, if the ring can lose a rack. MaxWidth bounds that in a large ring.
const (
	RackWidth = 16
	MaxWidth  = 64
)

// NodesPerMove sets the width in a large ring: one node in 32 moves at once, as in a ring of 512 nodes. Tests lower it.
var NodesPerMove = 32

// WidthOf returns how many nodes of a rack move at once in a ring of this size, if it can lose a rack.
func WidthOf(size int) int { return max(min(size/NodesPerMove, MaxWidth), RackWidth) }

// WithoutLogins returns the topology without system_auth, for a caller that judges logins apart.
func (p Topology) WithoutLogins() Topology {
	p.Ring = p.Only(func(k topology.Keyspace) bool { return !k.IsAuth() })
	if p.summary != nil {
		p.summary = p.summary.withoutAuth()
	}
	return p
}

// LacksKeyspaces reports whether no agent has read the keyspaces, not even for a summary.
func (p Topology) LacksKeyspaces() bool {
	return len(p.Keyspaces) == 0 && (p.summary == nil || p.summary.replicas == 0)
}

// WithoutKeyspaces returns the topology with only the members, for a caller that judges the keyspaces later.
func (p Topology) WithoutKeyspaces() Topology {
	p.Ring = p.roster.ring
	return p
}

// WhyOneByOne says why several nodes of a rack must not change at once, or returns "".
func (p Topology) WhyOneByOne(nodes []Placement) string {
	if p.summary != nil {
		return p.summary.whyOneByOne(p.owners(nodes))
	}
	if why := p.WhyNotByRack(); why != "" {
		return why
	}
	return p.whyMisplaced(nodes)
}

// HasThreeRacks reports whether a keyspace with three replicas in each data centre could lose any rack. It needs no list of keyspaces.
func (p Topology) HasThreeRacks(nodes []Placement) bool {
	if p.summary != nil {
		fewest, _, _ := countRacks(p.owners(nodes))
		return fewest >= fewestRacks
	}
	return p.roster.ring.WhyNotByRack() == "" && p.whyMisplaced(nodes) == ""
}

// whyMisplaced names a node that its wave would put into another rack than the ring does.
func (p Topology) whyMisplaced(nodes []Placement) string {
	for _, n := range nodes {
		if at, _ := p.PlaceOf(n.Name); at != n.Place && !p.IsCoordinator(n.Name) {
			return fmt.Sprintf("the agent of %s and the ring do not name the same rack", resource.Last(n.Name))
		}
	}
	return ""
}

// RackHoldsLogins reports whether some rack of several nodes holds so much of system_auth that logins fail without it.
func (p Topology) RackHoldsLogins() bool {
	if p.summary != nil {
		return p.summary.hasWeakAuth()
	}

	auth := p.Only(topology.Keyspace.IsAuth)
	return slices.ContainsFunc(p.Racks(), func(rack []string) bool { return len(rack) > 1 && len(auth.Lost(rack...).Losses) > 0 })
}

// Restart describes nodes of one rack that are about to stop.
type Restart struct {
	// Nodes has one, or all of its rack if others may join it.
	Nodes []Placement
	// UsesLogins is true if a node may read roles meanwhile, and AreRacksSafe if the ring can lose any rack then.
	UsesLogins, AreRacksSafe bool
}

// Blockers returns the names of the missing nodes for which a restart must wait, because together they would cost more than it
// does alone.
func (p Topology) Blockers(r Restart, missing []Placement) map[string]bool {
	if p.summary != nil {
		return p.summary.blockers(r, missing)
	}

	stopping, blockers := p.hostIDsOf(namesOf(r.Nodes)...), map[string]bool{}
	spares := func(down ...Placement) bool { return p.spares(stopping, p.hostIDsOf(namesOf(down)...), r.UsesLogins) }
	if spares(missing...) {
		return blockers
	}

	var rest []Placement
	for _, n := range missing {
		if spares(n) {
			rest = append(rest, n)
		} else {
			blockers[n.Name] = true
		}
	}

	if !spares(rest...) { // none of them is to blame alone
		for _, n := range rest {
			blockers[n.Name] = true
		}
	}
	return blockers
}

func (p Topology) spares(stopping, down []string, usesLogins bool) bool {
	if !p.Usual().Added(stopping, down).IsNone() {
		return false
	}
	if !usesLogins {
		return p.WithoutLogins().Added(stopping, down).IsNone()
	}
	if !p.Added(stopping, down).IsNone() {
		return false
	}

	// Even if one node costs some logins, a second one of its data centre locks out further roles.
	first, _ := p.Member(stopping[0])
	isNeighbour := func(id string) bool {
		m, _ := p.Member(id)
		return id != first.HostID && m.Datacenter == first.Datacenter // a coordinator has none
	}
	isHere := func(l topology.Loss) bool { return l.Datacenter == first.Datacenter }
	return !slices.ContainsFunc(down, isNeighbour) || !slices.ContainsFunc(p.Only(topology.Keyspace.IsAuth).Lost(first.HostID).Losses, isHere)
}

func namesOf(nodes []Placement) []string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = n.Name
	}
	return names
}
