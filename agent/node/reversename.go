package node

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/selfcheck"
)

// reverseValidFor spares the resolver only during a restart, when self-checks follow each other closely.
const reverseValidFor = selfcheck.LostAfter

// reverseName is the name that the broadcast address resolves back to.
//
// A query of system_views.gossip_info makes Java look that name up and remember it. From then on Cassandra verifies it when it
// dials itself, although cassandra.yaml has only a number.
type reverseName struct {
	name     string
	address  netip.Addr
	resolved time.Time
	// isSuspect is true while Cassandra cannot reach its own port, and this name may be the cause.
	isSuspect bool
	// forClients are the reverse names of the addresses for clients. The Java driver verifies such a name in place of the address.
	forClients []cassandra.HostName
	clients    []netip.Addr
}

func clientAddresses(inst *cassandra.Instance) []netip.Addr {
	if !inst.NativeTransport {
		return nil
	}
	return slices.DeleteFunc(slices.Compact([]netip.Addr{inst.BroadcastRPC, inst.RPC}), netip.Addr.IsUnspecified)
}

func resolveReverseNames(ctx context.Context, inst *cassandra.Instance) reverseName {
	r := reverseName{name: confirmedNameOf(ctx, inst.Broadcast), address: inst.Broadcast, clients: clientAddresses(inst)}

	for _, address := range r.clients {
		name := r.name
		if address != r.address {
			name = confirmedNameOf(ctx, address)
		}
		if name != "" {
			r.forClients = append(r.forClients, cassandra.HostName{Name: name, Addresses: []netip.Addr{address}})
		}
	}
	return r
}

// clientNames leaves out those of addresses that the node no longer has.
func (r reverseName) clientNames(inst *cassandra.Instance) []cassandra.HostName {
	if !slices.Equal(r.clients, clientAddresses(inst)) {
		return nil
	}
	return r.forClients
}

// lookUpReverseName runs on the health goroutine, because many networks never answer such a lookup.
func (hc *healthChecker) lookUpReverseName(ctx context.Context, inst *cassandra.Instance, ring selfcheck.Report) {
	r := hc.checked.reverse
	hasMoved := r.address != inst.Broadcast || !slices.Equal(r.clients, clientAddresses(inst))
	if hasMoved || hc.o.Clock.Since(r.resolved) > reverseValidFor {
		r = resolveReverseNames(ctx, inst)
		r.resolved = hc.o.Clock.Now()
	}

	ownPort := ring.Result(selfcheck.OwnPort)
	couldWork := inst.Broadcast == inst.Listen || slices.Contains(hc.checks.history.Worked, selfcheck.OwnPort)
	r.isSuspect = ownPort.Failure != "" && !ownPort.Untried && couldWork

	hc.mu.Lock()
	hc.checked.reverse = r
	hc.mu.Unlock()
}

// confirmedNameOf returns "" unless the name resolves to the address again, as java.net.InetAddress demands.
func confirmedNameOf(ctx context.Context, address netip.Addr) string {
	if !address.IsValid() {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, lookupFor)
	defer cancel()

	names, _ := net.DefaultResolver.LookupAddr(ctx, address.String()) // an address needs no name
	if len(names) == 0 {
		return ""
	}
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", names[0])
	if !slices.ContainsFunc(found, func(a netip.Addr) bool { return a.Unmap() == address }) {
		return ""
	}
	return strings.ToLower(strings.TrimSuffix(names[0], "."))
}

// addTo returns the host names of cassandra.yaml with the reverse names.
func (r reverseName) addTo(inst *cassandra.Instance) []cassandra.HostName {
	names := slices.Clone(r.withBroadcastName(inst))

	for _, client := range r.clientNames(inst) {
		at := slices.IndexFunc(names, func(h cassandra.HostName) bool { return h.Name == client.Name })
		if at < 0 {
			names = append(names, client)
		} else if !names[at].Dialled && !slices.Contains(names[at].Addresses, client.Addresses[0]) {
			names[at].Addresses = slices.Concat(names[at].Addresses, client.Addresses)
		}
	}
	return names
}

// withBroadcastName counts that name as dialled only once it is suspect.
func (r reverseName) withBroadcastName(inst *cassandra.Instance) []cassandra.HostName {
	hasOwnName := slices.ContainsFunc(inst.HostNames, func(h cassandra.HostName) bool { return h.Dialled && !h.IsSeed })
	if r.name == "" || r.address != inst.Broadcast || hasOwnName {
		return inst.HostNames
	}

	names := slices.Clone(inst.HostNames)
	if at := slices.IndexFunc(names, func(h cassandra.HostName) bool { return h.Name == r.name }); at >= 0 {
		names[at].Dialled = names[at].Dialled || r.isSuspect
		return names
	}
	return append(names, cassandra.HostName{Name: r.name, Addresses: []netip.Addr{r.address}, Dialled: r.isSuspect})
}
