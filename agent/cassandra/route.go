package cassandra

import (
	"cmp"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// A Peer is another member of the ring, as this node's Cassandra reaches it.
type Peer struct {
	// Member is the broadcast address and storage port. Endpoint verification expects this address, whichever is dialled.
	Member netip.AddrPort
	// Dial is where Cassandra connects: Member, or the peer's listen address with prefer_local.
	Dial netip.AddrPort
	// IsGuess is true if Cassandra may dial a listen address that the agent does not know.
	IsGuess bool
}

// prefersLocal reports whether Cassandra reconnects to the listen address of a peer in its own data centre
// (ReconnectableSnitchHelper).
func (r *reader) prefersLocal(top *snakeyaml.Mapping) bool {
	switch lastPart(top.Text("endpoint_snitch", "")) {
	case "Ec2MultiRegionSnitch":
		return true
	case "GossipingPropertyFileSnitch":
		data, err := readBounded(filepath.Join(r.dir, "cassandra-rackdc.properties"))
		return err == nil && strings.EqualFold(properties(data)["prefer_local"], "true") // snitch reports a missing file
	}

	on, _ := top.Boolean("prefer_local_connections", false) // 6.0
	return on
}

// Peers returns the other members of a view. They are sorted and begin after this node, so that the nodes do not all dial the same
// one first. local has the nodes of this data centre.
func (i *Instance) Peers(view *agentv1.RingView, local []*agentv1.LocalPeer) []Peer {
	listens := map[netip.AddrPort]netip.Addr{}
	for _, p := range local {
		broadcast, _ := netip.ParseAddr(p.BroadcastAddress) // an invalid one matches no member
		if listen, err := netip.ParseAddr(p.ListenAddress); err == nil {
			listens[netip.AddrPortFrom(broadcast, uint16(p.StoragePort))] = listen
		}
	}

	own, datacenter := netip.AddrPortFrom(cmp.Or(i.Broadcast, i.Listen), i.StoragePort), ""
	for _, m := range view.GetMembers() {
		if i.AddressOf(m) == own {
			datacenter = m.Datacenter
		}
	}

	var peers []Peer
	for _, m := range view.GetMembers() {
		member := i.AddressOf(m)
		if member == own || !member.IsValid() {
			continue
		}

		p := Peer{Member: member, Dial: member}
		if isElsewhere := datacenter != "" && m.Datacenter != datacenter; i.PrefersLocal && !isElsewhere {
			listen, isKnown := listens[member]
			p.Dial, p.IsGuess = netip.AddrPortFrom(cmp.Or(listen, member.Addr()), member.Port()), !isKnown
		}
		peers = append(peers, p)
	}

	slices.SortFunc(peers, func(a, b Peer) int { return a.Member.Compare(b.Member) })
	at, _ := slices.BinarySearchFunc(peers, own, func(p Peer, own netip.AddrPort) int { return p.Member.Compare(own) })
	return slices.Concat(peers[at:], peers[:at])
}

// AddressOf returns a member's broadcast address and storage port. If the listing has no ports, the port is this node's.
func (i *Instance) AddressOf(m *agentv1.RingMember) netip.AddrPort {
	address, _ := netip.AddrFromSlice(m.Address) // the result is then invalid
	return netip.AddrPortFrom(address.Unmap(), cmp.Or(uint16(m.Port), i.StoragePort))
}
