package topology

import (
	"fmt"
	"slices"
)

// This file asks Lost whether members may be down together. A rolling restart takes each member down anyway, and its plan names
// what that costs. So only a loss beyond that of one member counts here.

// usualName stands for the keyspaces of Usual in messages.
const usualName = "any keyspace with three replicas"

// Usual returns the ring with only a keyspace of three replicas in each data centre, in place of those that it has.
// An operator may create such a keyspace at any time, and agents read the keyspaces only now and then.
func (r Ring) Usual() Ring {
	r.Keyspaces = nil
	for _, datacenter := range r.Datacenters() {
		factors := map[string]Factor{datacenter: {Replicas: UsualReplicas}}
		r.Keyspaces = append(r.Keyspaces, Keyspace{Name: usualName, Strategy: NetworkTopology, Factors: factors})
	}
	return r
}

// Only returns the ring with the keyspaces that match.
func (r Ring) Only(matches func(Keyspace) bool) Ring {
	r.Keyspaces = slices.DeleteFunc(slices.Clone(r.Keyspaces), func(k Keyspace) bool { return !matches(k) })
	return r
}

// IsAuth reports whether the keyspace holds the roles.
func (k Keyspace) IsAuth() bool { return k.Name == AuthKeyspace }

// WithReplicatedAuth returns the ring as it will be once system_auth has up to three replicas in each data centre.
func (r Ring) WithReplicatedAuth() Ring {
	auth := Keyspace{Name: AuthKeyspace, Strategy: NetworkTopology, Factors: map[string]Factor{}}
	for datacenter := range r.owners {
		auth.Factors[datacenter] = UsualFactor(r.Size(datacenter))
	}

	r = r.Only(func(k Keyspace) bool { return !k.IsAuth() })
	r.Keyspaces = append(r.Keyspaces, auth)
	return r
}

// Added returns what the ring loses if members of one rack stop while others are down, beyond what the first of them costs alone.
// It leaves out what the others have cost elsewhere already.
func (r Ring) Added(stopping, down []string) Outage {
	together, out := r.count(slices.Concat(stopping, down))
	at := slices.IndexFunc(stopping, func(id string) bool { return r.members[id].holdsReplicas() })
	if at < 0 {
		return out
	}

	here := r.members[stopping[at]].Datacenter
	alone, _ := r.count(stopping[at : at+1])
	for _, k := range r.Keyspaces {
		if k.Strategy == NetworkTopology && k.Factors[here].Replicas == 0 {
			continue
		}

		anyway := r.lostOf(k, alone)
		for _, l := range r.lostOf(k, together) {
			isHere := l.Datacenter == "" || l.Datacenter == here
			if isHere && !slices.Contains(anyway, l) {
				out.Losses = append(out.Losses, l)
			}
		}
	}
	return out
}

// IsNone reports whether nothing is lost, and nothing unknown.
func (o Outage) IsNone() bool { return len(o.Losses) == 0 && len(o.Unknown) == 0 }

// WhyNotByRack says why some rack must not be down as a whole, or returns "".
func (r Ring) WhyNotByRack() string {
	if len(r.Unknown) > 0 {
		return r.Unknown[0]
	}

	usual := r.Usual()
	for _, rack := range r.Racks() {
		at := r.members[rack[0]].Place
		if !usual.Lost(rack...).IsNone() {
			return fmt.Sprintf("%s has %s with data, and three are needed so that each holds one replica",
				at.Datacenter, countRacks(len(r.owners[at.Datacenter])))
		}

		switch added := r.Added(rack, nil); {
		case len(added.Unknown) > 0:
			return added.Unknown[0]
		case len(added.Losses) > 0:
			l := added.Losses[len(added.Losses)-1]
			return fmt.Sprintf("the rack %s can hold several replicas of %s, so %s fails without it", at, l.Keyspace, l.Level)
		}
	}
	return ""
}

func countRacks(n int) string {
	if n == 1 {
		return "1 rack"
	}
	return fmt.Sprint(n, " racks")
}
