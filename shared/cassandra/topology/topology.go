// Package topology knows a ring as Cassandra reports it, and says what is lost while some of its members are down.
//
// It is pure. It needs no tokens: it answers for the worst assignment of tokens that the racks allow. So it may name a loss
// that one ring escapes, but it misses none. test/model/replicas checks that against Cassandra's own classes.
package topology

import (
	"maps"
	"net/netip"
	"slices"
)

// Place is where the snitch puts a member.
type Place struct{ Datacenter, Rack string }

// IsKnown reports whether both names are set.
func (p Place) IsKnown() bool { return p.Datacenter != "" && p.Rack != "" }

func (p Place) String() string { return p.Datacenter + "/" + p.Rack }

// State is a member's part in the ring.
type State string

// The states of a member. A Joining one takes writes, but holds no replica yet.
const (
	Normal  State = "normal"
	Joining State = "joining"
	Leaving State = "leaving"
	Moving  State = "moving"
)

// Member is one Cassandra process.
type Member struct {
	HostID string
	Place
	State State
	// OwnsTokens is false for a member that only coordinates queries (join_ring: false).
	OwnsTokens bool
	Addresses
}

// Addresses are where a member is dialled. One that is unknown is invalid, and an unknown port is 0.
type Addresses struct {
	// Broadcast is what other members dial. With prefer_local, those of its data centre dial Listen.
	Broadcast, Listen netip.AddrPort
	// CQL is what the ring gives to drivers.
	CQL netip.AddrPort
}

func (m Member) holdsReplicas() bool { return m.OwnsTokens && m.State != Joining }

// The replication strategies whose placement this package knows. DataStax Enterprise has the last.
const (
	Simple          = "SimpleStrategy"
	NetworkTopology = "NetworkTopologyStrategy"
	Everywhere      = "EverywhereStrategy"
)

// AuthKeyspace holds the roles and permissions.
const AuthKeyspace = "system_auth"

// Keyspace is a keyspace, or several that are replicated alike.
type Keyspace struct {
	Name string
	// Parts are those of Name, if it lists several keyspaces.
	Parts    []string
	Strategy string
	// Factors are by data centre. Simple has one, under "".
	Factors map[string]Factor
}

// Ring is what is known of a ring. It is safe for concurrent use.
type Ring struct {
	Keyspaces []Keyspace
	// Unknown says which facts are missing, old, cut off or disputed.
	Unknown []string

	members map[string]Member
	// owners counts the members that hold replicas.
	owners census
	racks  [][]string
}

// census counts members by data centre and rack.
type census map[string]map[string]int

func (c census) add(p Place) {
	if c[p.Datacenter] == nil {
		c[p.Datacenter] = map[string]int{}
	}
	c[p.Datacenter][p.Rack]++
}

func (c census) in(datacenter string) (members int) {
	for _, n := range c[datacenter] {
		members += n
	}
	return members
}

func (c census) total() (members int) {
	for datacenter := range c {
		members += c.in(datacenter)
	}
	return members
}

// New returns a ring of these members, without keyspaces.
func New(members []Member) Ring {
	r := Ring{members: make(map[string]Member, len(members)), owners: census{}}
	byPlace := map[string][]string{}
	for _, m := range members {
		r.members[m.HostID] = m
		switch {
		case !m.holdsReplicas():
		case m.IsKnown():
			r.owners.add(m.Place)
			byPlace[m.String()] = append(byPlace[m.String()], m.HostID)
		case r.Unknown == nil:
			r.Unknown = []string{"the data centre and rack of " + m.Broadcast.Addr().String() + " are not known"}
		}
	}

	for _, place := range slices.Sorted(maps.Keys(byPlace)) {
		r.racks = append(r.racks, byPlace[place])
	}
	return r
}

// Member finds a member by its host ID.
func (r Ring) Member(hostID string) (m Member, ok bool) {
	m, ok = r.members[hostID]
	return m, ok
}

// PartsOf returns the single keyspaces of a loss.
func (r Ring) PartsOf(l Loss) []string {
	if i := slices.IndexFunc(r.Keyspaces, func(k Keyspace) bool { return k.Name == l.Keyspace && k.Parts != nil }); i >= 0 {
		return r.Keyspaces[i].Parts
	}
	return []string{l.Keyspace}
}

// Datacenters returns those that hold replicas, sorted.
func (r Ring) Datacenters() []string { return slices.Sorted(maps.Keys(r.owners)) }

// Size counts the members that hold the replicas of a data centre.
func (r Ring) Size(datacenter string) int { return r.owners.in(datacenter) }

// Racks returns the host IDs of the members that hold replicas, by rack. The caller must not modify them.
func (r Ring) Racks() [][]string { return r.racks }
