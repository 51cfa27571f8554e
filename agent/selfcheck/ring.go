package selfcheck

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
)

// Ring is what Cassandra learnt by asking each member, itself included, for its schema version. Those requests use the internode
// port, like a repair or a TRUNCATE, whereas gossip and queries never leave the process to reach the node itself.
type Ring struct {
	// Versions is empty for a member that did not answer. An entry with port 0 stands for all members on its address.
	Versions map[netip.AddrPort]string
	// Own is the node's broadcast address and storage port.
	Own netip.AddrPort
	// Datacenters has the peers that own tokens. Versions has more: gossip lists a replaced or removed node as unreachable for days.
	// If it is nil, all count as one data centre.
	Datacenters map[netip.AddrPort]string
}

// Results returns the checks of the node's own port, of each data centre that has a peer, and of the schema.
func (r Ring) Results() []Result {
	r.Versions = r.versionsWithPorts()
	version, isMember := r.Versions[r.Own]
	if !isMember {
		return r.datacenters()
	}

	if version == "" {
		failure := "Cassandra cannot reach its own internode port at " + r.Own.String() + ", so repairs and TRUNCATE fail"
		return append([]Result{{Name: OwnPort, Failure: failure}}, r.datacenters()...)
	}
	return append([]Result{{Name: OwnPort}, r.schema(version)}, r.datacenters()...)
}

func (r Ring) versionsWithPorts() map[netip.AddrPort]string {
	versions := maps.Clone(r.Versions)
	for _, member := range append(slices.Collect(maps.Keys(r.Datacenters)), r.Own) {
		portless := netip.AddrPortFrom(member.Addr(), 0)
		if version, isListed := r.Versions[portless]; isListed {
			delete(versions, portless)
			versions[member] = version
		}
	}
	return versions
}

func (r Ring) datacenters() (out []Result) {
	reached := map[string]bool{}
	for member, version := range r.Versions {
		datacenter, isPeer := r.Datacenters[member]
		if member != r.Own && (isPeer || r.Datacenters == nil) {
			reached[datacenter] = reached[datacenter] || version != ""
		}
	}

	for _, datacenter := range slices.Sorted(maps.Keys(reached)) {
		result := Result{Name: datacenterPrefix + datacenter}
		if !reached[datacenter] {
			result.Failure = "Cassandra reaches no other node of " + cmp.Or(datacenter, "its ring")
		}
		out = append(out, result)
	}
	return out
}

// schema asks only for a majority, so that one stray member does not blame all others.
func (r Ring) schema(own string) Result {
	answered, agreeing := 0, 0
	for _, version := range r.Versions {
		if version != "" {
			answered++
		}
		if version == own {
			agreeing++
		}
	}

	if 2*agreeing > answered {
		return Result{Name: Schema}
	}
	return Result{Name: Schema, Failure: fmt.Sprintf("Cassandra has another schema than %d of %d members", answered-agreeing, answered)}
}

// UntriedRing returns the results for a Cassandra that could not be asked.
func UntriedRing(cause error) []Result {
	failure := "the agent cannot ask Cassandra which members it reaches: " + cause.Error()
	return []Result{{Name: OwnPort, Failure: failure, Untried: true}, {Name: Schema, Failure: failure, Untried: true}}
}
