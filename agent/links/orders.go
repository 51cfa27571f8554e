package links

import (
	"fmt"
	"net/netip"
	"slices"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// The methods of a request. agentv1.LinkMethod describes them.
const (
	PeerByPeer = agentv1.LinkMethod_LINK_METHOD_UNSPECIFIED
	Redial     = agentv1.LinkMethod_LINK_METHOD_REDIAL
	Sweep      = agentv1.LinkMethod_LINK_METHOD_SWEEP
	Evict      = agentv1.LinkMethod_LINK_METHOD_EVICT
)

const (
	// quietFor is how long a peer may stay away before the agent makes Cassandra call it.
	quietFor = 2 * time.Second
	// callAgain is the pause between two calls for one peer.
	callAgain = 10 * time.Second
	// handshakeFor is longer than a failing attempt to connect lasts: internode_tcp_connect_timeout is 2 s by default.
	handshakeFor = 3 * time.Second
)

// Orders say which connections a request closes. The zero value closes all old ones, peer by peer.
type Orders struct {
	Method agentv1.LinkMethod
	// Groups are peers to redial, racks to sweep, or the addresses that an eviction spares. A peer's first address is the one that gossip knows.
	Groups [][]netip.Addr
	// Urgent requests do not wait for streams.
	Urgent bool
}

// OrdersFrom converts the orders of a target, which may be nil.
func OrdersFrom(o *agentv1.LinkOrders) Orders {
	out := Orders{Method: o.GetMethod(), Urgent: o.GetUrgent()}
	for _, g := range o.GetGroups() {
		var group []netip.Addr
		for _, raw := range g.Addresses {
			if address, isValid := netip.AddrFromSlice(raw); isValid {
				group = append(group, address.Unmap())
			}
		}

		if len(group) > 0 {
			out.Groups = append(out.Groups, group)
		}
	}
	return out
}

// RollCall is the result of making Cassandra send a message to every member, which opens the connections that are missing.
type RollCall struct {
	At time.Time
	// Failed is true if nodetool gave no result. Otherwise Silent are the members that did not answer.
	Failed bool
	Silent []netip.Addr
	// Open are the connections just before the call.
	Open []Link
}

// whyFinished returns "" while the request has work left.
func (v View) whyFinished() string {
	switch {
	case len(v.Memory.Old) == 0:
		return "no connection from before the last reload is left"
	case v.Orders.Method == Redial && v.Memory.redialsOf(v.Request) >= len(v.Orders.Groups):
		return "Cassandra has dialled a peer in each data centre with its new certificate"
	case v.Orders.Method == Sweep && len(v.nextSweep()) == 0:
		return "no old connection with these racks is left"
	case v.Orders.Method == Evict && len(v.nextSweep()) == 0:
		return "no old connection with a non-member is left"
	}
	return ""
}

// redial closes also the connections that are not old here, because the peer may have reloaded later.
func redial(v View) Action {
	addresses := v.Orders.Groups[v.Memory.redialsOf(v.Request)]
	a := Action{Step: CloseLinks, Peer: addresses[0], Addresses: addresses, Drain: !v.MustReset,
		Reason: Reason{"redial", fmt.Sprintf("Cassandra must dial %s again", addresses[0])}}
	for _, l := range v.Present {
		if l.Outbound && slices.Contains(addresses, l.Peer()) {
			a.Links = append(a.Links, l)
		}
	}

	if wait, isEarly := spacing(v); v.MustReset && isEarly {
		return wait
	}
	return a
}

// sweep waits one request timeout before each rack, so that no query loses replicas in two of them.
func sweep(v View) Action {
	if wait, isEarly := spacing(v); isEarly {
		return wait
	}

	all := v.nextSweep()
	return Action{Step: CloseLinks, Links: all, Drain: !v.MustReset,
		Reason: Reason{"sweep", fmt.Sprintf("the agent closes %d old connections at once", len(all))}}
}

// nextSweep returns the old connections of the first group that has any. An eviction takes those of no group.
func (v View) nextSweep() (all []Link) {
	if v.Orders.Method == Evict || len(v.Orders.Groups) == 0 {
		return v.oldExcept(slices.Concat(v.Orders.Groups...))
	}

	byPeer := map[netip.Addr][]Link{}
	for _, o := range v.Memory.Old {
		byPeer[o.Peer()] = append(byPeer[o.Peer()], o.Link)
	}

	for _, group := range v.Orders.Groups {
		for _, address := range group {
			all = append(all, byPeer[address]...)
		}
		if len(all) > 0 {
			break
		}
	}
	return all
}

func (v View) oldExcept(spared []netip.Addr) (all []Link) {
	isSpared := make(map[netip.Addr]bool, len(spared))
	for _, address := range spared {
		isSpared[address] = true
	}

	for _, o := range v.Memory.Old {
		if !isSpared[o.Peer()] {
			all = append(all, o.Link)
		}
	}
	return all
}

// missingRedial returns what the proof of a redial lacks, or "". A socket alone proves little: a refused handshake has one too. Without
// nodetool, the socket must therefore outlast a handshake.
func missingRedial(v View, c Cut) string {
	isNew := func(l Link) bool {
		return l.Outbound && slices.Contains(c.Addresses, l.Peer()) && !slices.ContainsFunc(c.Links, l.same)
	}
	hasAnswered := !v.Called.At.Before(c.At) && !slices.Contains(v.Called.Silent, c.Peer)

	switch {
	case v.CanCall && !hasAnswered:
		return "no answer from it"
	case !slices.ContainsFunc(v.Present, isNew):
		return "no connection to it"
	case v.Called.Failed && !slices.ContainsFunc(lasting(v), isNew):
		return "nodetool describecluster failed, and no connection to it has lasted"
	}
	return ""
}

// lasting returns the connections that have stayed open since the last call, if that was long enough ago.
func lasting(v View) []Link {
	if v.Now.Before(v.Called.At.Add(handshakeFor)) {
		return nil
	}
	return matching(v.Present, v.Called.Open)
}

// isStranger reports whether the ring is whole without the peer of a cut: Cassandra had not dialled that address, and all members
// have answered since. An intruder cannot return after the retire, and must not stop the closing.
func isStranger(v View, c Cut) bool {
	allAnswered := !v.Called.At.Before(c.At) && !v.Called.Failed && len(v.Called.Silent) == 0
	return allAnswered && !slices.ContainsFunc(c.Links, func(l Link) bool { return l.Outbound })
}

// isCallDue reports whether Cassandra must be made to send the message that brings a quiet peer back.
func isCallDue(v View, c Cut) bool {
	switch {
	case !v.CanCall:
		return false
	case !v.Called.At.Before(c.At):
		return !v.Now.Before(v.Called.At.Add(callAgain))
	}
	return c.Method == Redial || !v.Now.Before(c.At.Add(quietFor))
}
