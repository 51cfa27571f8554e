package links

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// DrainFor is the least time that drained connections have to close before the agent resets them.
const DrainFor = 30 * time.Second

// linksPerNode is how many connections one Cassandra opens to another: for urgent, small and large messages.
const linksPerNode = 3

// spacedReset turns the closing of a peer's connections into a reset that costs a request at most one replica.
func spacedReset(v View, a Action) Action {
	if wait, isEarly := spacing(v); isEarly {
		return wait
	}

	if mayBeSeveralNodes(a, v.Present) {
		a.Links = a.Links[:1]
	}
	return a
}

// spacing waits until one request timeout has passed since the previous cut.
func spacing(v View) (wait Action, isEarly bool) {
	due := v.Settled.Add(v.Spacing)
	why := Reason{"spacing", fmt.Sprintf("the agent waits one request timeout (%s) before it closes further connections", v.Spacing)}
	return Action{Step: Wait, Reason: why, Again: due}, v.Now.Before(due)
}

// mayBeSeveralNodes reports whether the peer's address may be shared, as behind NAT, a proxy or on loopback.
func mayBeSeveralNodes(a Action, present []Link) bool {
	inbound, dialled := 0, false
	for _, l := range present {
		switch {
		case l.Peer() != a.Peer:
		case l.Outbound:
			dialled = true
		default:
			inbound++
		}
	}
	return !dialled || inbound > linksPerNode || len(dialledPorts(present, a.Peer)) > 1
}

// dialledPorts returns the storage ports at an address to which links lead. Each is another node.
func dialledPorts(all []Link, peer netip.Addr) (ports []uint16) {
	for _, l := range all {
		if l.Outbound && l.Peer() == peer {
			ports = union(ports, l.Remote.Port())
		}
	}
	return ports
}

// ignoredDrain reports whether drained connections are overdue. A peer could otherwise send on them for ever.
func ignoredDrain(v View, c Cut) bool {
	return c.Drained && !v.Now.Before(c.At.Add(max(DrainFor, v.Spacing))) && len(c.stillOpen(v.Present)) > 0
}

// spared reports whether a cut left old connections of its peer open in one direction. Traffic may keep to those, so a
// new connection is due only after the last of them.
func spared(v View, c Cut, outbound bool) bool {
	return slices.ContainsFunc(v.Memory.Old, func(o Old) bool {
		return o.Peer() == c.Peer && o.Outbound == outbound && !slices.ContainsFunc(c.Links, o.same)
	})
}
