// Package links finds and closes internode connections that still use old certificates. It reads the kernel's
// connection table and records which connections were open at the last reload. README.md explains the design.
//
// A reload does not affect open connections: they keep the certificates of their handshake, and no nodetool or JMX
// operation reconnects them. Listing connections needs no privilege. Draining or resetting one does, so a helper does
// it. The helper refuses connections that Cassandra has neither accepted on its internode port nor opened.
package links

import (
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Port is the internode port of one Cassandra.
type Port struct {
	// Address is the listen address, which identifies inbound connections. Unspecified or invalid means any address.
	Address netip.Addr
	// Broadcast is the address under which the node dials itself, if it is known.
	Broadcast netip.Addr
	// Number is the storage port of this node. OtherPorts are those of the peers that have another.
	Number     uint16
	OtherPorts []uint16
	// PID is Cassandra's process ID, or 0 if unknown. It separates its outbound connections from those of another
	// Cassandra that the same user runs on this host.
	PID int
	// IsShared is true if another member has the same address. Inbound connections from that address then count.
	IsShared bool

	// needsProcess forbids taking the connections of Cassandra's user for those of its process.
	needsProcess bool
}

// Link is one established TCP connection.
type Link struct {
	Local  netip.AddrPort `json:"local"`
	Remote netip.AddrPort `json:"remote"`
	// Cookie is the kernel's ID for the socket. It is unique until the host reboots (sock_diag(7)).
	Cookie uint64 `json:"cookie"`
	// Device is the index of the device that the socket is bound to, mostly 0.
	Device uint32 `json:"device,omitempty"`
	// Outbound is true if this node opened the connection.
	Outbound bool `json:"outbound,omitempty"`

	// isClient marks a CQL connection, which carries messages in both directions.
	isClient bool
}

// Peer is the address at the other end.
func (l Link) Peer() netip.Addr { return l.Remote.Addr() }

func (l Link) same(o Link) bool {
	return l.Cookie == o.Cookie && l.Local == o.Local && l.Remote == o.Remote
}

// matching returns those of all that are among wanted.
func matching(all, wanted []Link) (out []Link) {
	byCookie := make(map[uint64]Link, len(wanted))
	for _, l := range wanted {
		byCookie[l.Cookie] = l
	}

	for _, l := range all {
		if l.same(byCookie[l.Cookie]) {
			out = append(out, l)
		}
	}
	return out
}

func (l Link) String() string { return l.Local.String() + " - " + l.Remote.String() }

// Table is the kernel's table of TCP connections.
type Table interface {
	// Links returns the port's inbound and outbound connections, sorted.
	Links(Port) ([]Link, error)
	// Cuttable returns nil if this kernel can close another process's connection (CONFIG_INET_DIAG_DESTROY). It needs
	// no privilege and closes nothing.
	Cuttable() error
	// Cut resets one connection, which loses the messages in flight. A connection that is already closed is not an error.
	Cut(Link) error
}

// socket is one entry of the kernel's table.
type socket struct {
	Link
	uid, inode uint32
	listening  bool
	halfClosed bool
}

// pick selects the port's connections. owned holds the socket inodes of the Cassandra process. If it is nil, an
// outbound connection counts if it belongs to the user that listens on the port.
func pick(all []socket, p Port, owned map[uint32]int) ([]Link, error) {
	if p.needsProcess && owned == nil {
		return nil, fault.New(fault.Refused, "helper-refused",
			"the helper cannot see Cassandra's process, so it cannot close connections to a peer with another storage port").
			Do("restart Cassandra on one node at a time")
	}

	user, listens := uint32(0), false
	for _, s := range all {
		if s.listening && s.Local.Port() == p.Number && (s.Local.Addr().IsUnspecified() || p.is(s.Local.Addr())) {
			user, listens = s.uid, true
		}
	}

	// With listen_on_broadcast_address, Cassandra has a second listener. Otherwise that address may belong to a proxy.
	listensOnBroadcast := slices.ContainsFunc(all, func(s socket) bool {
		_, isCassandras := owned[s.inode]
		if owned == nil {
			isCassandras = listens && s.uid == user
		}
		return s.listening && isCassandras && s.Local == netip.AddrPortFrom(p.Broadcast, p.Number)
	})

	listeners := slices.DeleteFunc(slices.Clone(all), func(s socket) bool { return !s.listening })

	var out []Link
	for _, s := range all {
		l := s.Link
		isToBroadcast := listensOnBroadcast && l.Local.Addr() == p.Broadcast
		inbound := l.Local.Port() == p.Number && (p.is(l.Local.Addr()) || isToBroadcast)
		isToOtherPort := slices.Contains(p.OtherPorts, l.Remote.Port()) && !isAccepted(listeners, l)
		l.Outbound = (l.Remote.Port() == p.Number || isToOtherPort) && !inbound
		_, held := owned[s.inode]
		switch {
		case s.listening, !inbound && !l.Outbound:
		case p.own(l.Remote.Addr()) && inbound && !p.IsShared:
		case p.own(l.Remote.Addr()) && l.Remote.Port() == p.Number:
		case l.Outbound && owned != nil && !held:
		case l.Outbound && owned == nil && (!listens || s.uid != user):
		default:
			out = append(out, l)
		}
	}
	slices.SortFunc(out, func(a, b Link) int {
		if c := a.Remote.Compare(b.Remote); c != 0 {
			return c
		}
		return a.Local.Compare(b.Local)
	})
	return slices.Compact(out), nil
}

// isAccepted reports whether a connection came in through a listener, as that of a client does.
func isAccepted(listeners []socket, l Link) bool {
	return slices.ContainsFunc(listeners, func(s socket) bool {
		isWildcard := s.Local.Addr().IsUnspecified() && s.Local.Port() == l.Local.Port()
		return s.Local == l.Local || isWildcard
	})
}

// is reports whether a is an address that the port listens on.
func (p Port) is(a netip.Addr) bool {
	return !p.Address.IsValid() || p.Address.IsUnspecified() || p.Address.Unmap() == a
}

// own reports whether a is certainly this node's address, as with the agent's own probes.
func (p Port) own(a netip.Addr) bool {
	return a == p.Broadcast || p.Address.IsValid() && !p.Address.IsUnspecified() && p.Address.Unmap() == a
}

func (p Port) String() string {
	return netip.AddrPortFrom(p.Address, p.Number).String()
}

func unread(err error) error {
	return fault.Wrap(err, fault.Unavailable, "links-unread", "the kernel's table of connections cannot be read").
		Do("let the agent open netlink sockets: RestrictAddressFamilies of its unit must name AF_NETLINK")
}

// ErrUncuttable returns the error for a kernel that cannot close another process's connection.
func ErrUncuttable(why string) error {
	return fault.New(fault.Refused, "kernel-cannot-cut", "this kernel cannot end a connection of another process: %s", why).
		Do("restart Cassandra on one node at a time; only a kernel with CONFIG_INET_DIAG_DESTROY avoids that")
}
