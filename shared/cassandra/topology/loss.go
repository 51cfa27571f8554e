package topology

import "slices"

// Level is a consistency level. EACH_QUORUM fails with LOCAL_QUORUM in any data centre, and ALL with any replica.
type Level string

// The levels that Lost judges.
const (
	One         Level = "ONE"
	LocalOne    Level = "LOCAL_ONE"
	LocalQuorum Level = "LOCAL_QUORUM"
	Quorum      Level = "QUORUM"
)

// Loss says that some queries of a keyspace can fail at a level, although the whole ring answers them all.
type Loss struct {
	Keyspace string
	Level    Level
	// Datacenter is that of the coordinator. It is empty unless the level is a local one.
	Datacenter string
}

// IsOfLogins reports whether the queries are those that read roles and permissions.
func (l Loss) IsOfLogins() bool { return l.Keyspace == AuthKeyspace }

// Outage is what a ring loses while some members are down.
type Outage struct {
	// Losses follow the order of the keyspaces.
	Losses []Loss
	// Unknown says why more may be lost. A caller that must be safe treats it as a loss.
	Unknown []string
}

// Lost returns what the ring loses while the members with these host IDs are down.
func (r Ring) Lost(down ...string) Outage {
	gone, out := r.count(down)
	for _, k := range r.Keyspaces {
		out.Losses = append(out.Losses, r.lostOf(k, gone)...)
	}
	return out
}

// ReachesQuorum reports whether the whole ring has enough members for a QUORUM of a keyspace.
func (r Ring) ReachesQuorum(k Keyspace) bool {
	return slices.ContainsFunc(r.lostOf(k, r.owners), func(l Loss) bool { return l.Level == Quorum })
}

// count returns where the members that are down hold replicas, and all that is unknown about their loss.
func (r Ring) count(down []string) (gone census, out Outage) {
	gone, out.Unknown = census{}, slices.Clone(r.Unknown)
	isCounted := make(map[string]bool, len(down))
	for _, id := range down {
		switch m, isMember := r.members[id]; {
		case !isMember:
			out.addUnknown("a node is not matched with a member of the ring")
		case m.State == Joining:
			out.addUnknown(m.Broadcast.Addr().String() + " joins the ring, so writes may need it")
		case m.holdsReplicas() && m.IsKnown() && !isCounted[id]:
			gone.add(m.Place)
			isCounted[id] = true
		}
	}

	for _, k := range r.Keyspaces {
		if !slices.Contains([]string{NetworkTopology, Simple, Everywhere}, k.Strategy) {
			out.addUnknown("CSM does not know where " + k.Strategy + " puts the replicas of " + k.Name)
		}
	}
	return gone, out
}

func (r Ring) lostOf(k Keyspace, gone census) []Loss {
	switch k.Strategy {
	case NetworkTopology:
		return r.lostByRack(k, gone)
	case Simple:
		return r.lostInOrder(k, gone)
	case Everywhere:
		return r.lostByRack(r.onEachOwner(k), gone)
	}
	return nil
}

func (o *Outage) addUnknown(why string) {
	if !slices.Contains(o.Unknown, why) {
		o.Unknown = append(o.Unknown, why)
	}
}

// replicas describes the worst range of a keyspace, in one data centre or in all.
type replicas struct {
	// wanted is the factor, from which Cassandra computes a quorum. A small ring has fewer placed.
	wanted, placed int
	// up counts those that are left, and fullUp the full ones among them. A read needs a full one.
	up, fullUp int
}

func newReplicas(f Factor, placed, down int) replicas {
	full := min(placed, f.Replicas-f.Transient)
	return replicas{wanted: f.Replicas, placed: placed, up: max(placed-down, 0), fullUp: max(full-down, 0)}
}

// losses judges two levels: one needs a single replica, and quorum a majority.
func (x replicas) losses(keyspace, datacenter string, one, quorum Level) (out []Loss) {
	if x.placed > 0 && x.fullUp == 0 {
		out = append(out, Loss{keyspace, one, datacenter})
	}

	f := Factor{Replicas: x.wanted}
	if f.HasQuorum(x.placed) && (!f.HasQuorum(x.up) || x.fullUp == 0) {
		out = append(out, Loss{keyspace, quorum, datacenter})
	}
	return out
}

// lostByRack follows NetworkTopologyStrategy. It repeats a rack only as often as the factor exceeds the racks that own tokens.
func (r Ring) lostByRack(k Keyspace, gone census) (out []Loss) {
	var all replicas
	for _, f := range k.Factors {
		all.wanted += f.Replicas
	}

	for _, datacenter := range r.Datacenters() {
		f := k.Factors[datacenter]
		repeats := max(f.Replicas-len(r.owners[datacenter]), 0)
		down := min(gone.in(datacenter), len(gone[datacenter])+repeats)

		here := newReplicas(f, min(f.Replicas, r.Size(datacenter)), down)
		out = append(out, here.losses(k.Name, datacenter, LocalOne, LocalQuorum)...)
		all.placed, all.up, all.fullUp = all.placed+here.placed, all.up+here.up, all.fullUp+here.fullUp
	}
	return append(out, all.losses(k.Name, "", One, Quorum)...)
}

// lostInOrder follows SimpleStrategy, which ignores data centres. A local level counts only the replicas that happen to be local,
// so the worst range has no more of them than the level needs.
func (r Ring) lostInOrder(k Keyspace, gone census) (out []Loss) {
	f, owners := k.Factors[""], r.owners.total()
	placed := min(f.Replicas, owners)

	for _, datacenter := range r.Datacenters() {
		size, down := r.Size(datacenter), gone.in(datacenter)
		if down == 0 || placed == 0 {
			continue
		}

		remote := owners - size
		local, localFull := placed-remote, min(placed, f.Replicas-f.Transient)-remote
		lacksFull := max(localFull, 1) <= down
		if lacksFull {
			out = append(out, Loss{k.Name, LocalOne, datacenter})
		}

		majority := f.quorum()
		if min(size, placed) >= majority && (max(local, majority)-down < majority || lacksFull) {
			out = append(out, Loss{k.Name, LocalQuorum, datacenter})
		}
	}
	return append(out, newReplicas(f, placed, gone.total()).losses(k.Name, "", One, Quorum)...)
}

func (r Ring) onEachOwner(k Keyspace) Keyspace {
	k.Factors = map[string]Factor{}
	for datacenter := range r.owners {
		k.Factors[datacenter] = Factor{Replicas: r.Size(datacenter)}
	}
	return k
}
