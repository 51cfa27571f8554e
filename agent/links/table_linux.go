package links

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"os"
	"time"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/cassandra-security-manager/csm/agent/procfs"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Constants from linux/sock_diag.h and linux/inet_diag.h.
const (
	sockDiagByFamily = 20
	sockDestroy      = 21
	requestSize      = 56
	messageSize      = 72
	bytecode         = 1 // INET_DIAG_REQ_BYTECODE
	noCookie         = 1<<64 - 1

	established = 1
	synSent     = 2
	synReceived = 3
	finWait1    = 4
	finWait2    = 5
	listening   = 10
)

// answerFor is the timeout of one kernel query.
const answerFor = 5 * time.Second

// Kernel is the table of the network namespace that this process is in.
func Kernel() Table { return kernel{} }

// KernelOf is the table of another network namespace, by an open file of it (/run/netns/NAME).
func KernelOf(namespace *os.File) Table { return kernel{int(namespace.Fd())} }

type kernel struct{ namespace int }

func (k kernel) dial() (*netlink.Conn, error) {
	c, err := netlink.Dial(unix.NETLINK_SOCK_DIAG, &netlink.Config{NetNS: k.namespace})
	if err != nil {
		return nil, err
	}
	if err := c.SetDeadline(time.Now().Add(answerFor)); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Links implements Table.
func (k kernel) Links(p Port) ([]Link, error) {
	all, err := k.sockets(p)
	if err != nil {
		return nil, err
	}
	return pick(all, p, p.descriptors())
}

// sockets returns the sockets with a storage port at either end, and with OtherPorts all listeners. It may return a socket twice.
func (k kernel) sockets(p Port) (all []socket, err error) {
	const states = 1<<established | 1<<synSent | 1<<synReceived | 1<<finWait1 | 1<<finWait2 | 1<<listening

	if len(p.OtherPorts) > 0 {
		if all, err = k.dump(1<<listening, nil); err != nil {
			return nil, err
		}
	}

	for _, number := range append([]uint16{p.Number}, p.OtherPorts...) {
		some, err := k.dump(states, onPort(number))
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

// dump returns the sockets that pass a filter, which may be nil. A half-closed one counts while a process can read from it.
func (k kernel) dump(states uint32, filter []byte) ([]socket, error) {
	c, err := k.dial()
	if err != nil {
		return nil, unread(err)
	}
	defer c.Close()
	var all []socket
	for _, family := range []byte{unix.AF_INET, unix.AF_INET6} {
		data := question{family: family, states: states}.encode()
		if filter != nil {
			data = binary.NativeEndian.AppendUint16(data, uint16(4+len(filter)))
			data = append(binary.NativeEndian.AppendUint16(data, bytecode), filter...)
		}
		answers, err := c.Execute(netlink.Message{Header: netlink.Header{Type: sockDiagByFamily, Flags: netlink.Request | netlink.Dump},
			Data: data})
		if errors.Is(err, unix.ENOENT) && family == unix.AF_INET6 {
			continue // a kernel without IPv6
		}
		if err != nil {
			return nil, unread(err)
		}
		for _, m := range answers {
			if s, ok := parse(m.Data); ok && (!s.halfClosed || s.inode != 0) {
				all = append(all, s)
			}
		}
	}
	return all, nil
}

// Listens reports whether a socket accepts connections to a local address. The kernel looks it up as for an incoming
// connection, so wildcard and dual-stack sockets count.
//
// Reading the whole table is unreliable. The kernel returns it in pieces, and may skip a listener while other listeners
// open and close. /proc/net/tcp does so more often than a netlink dump.
func Listens(address netip.Addr, port uint16) (bool, error) {
	l, err := FindListener(address, port)
	return l != nil, err
}

// FindListener returns the socket that Listens looks for, or nil.
func FindListener(address netip.Addr, port uint16) (*Listener, error) {
	c, err := kernel{}.dial()
	if err != nil {
		return nil, unread(err)
	}
	defer c.Close()
	address = address.Unmap()
	q := question{family: unix.AF_INET, states: 1 << listening, link: Link{Local: netip.AddrPortFrom(address, port), Cookie: noCookie}}
	if address.Is6() {
		q.family = unix.AF_INET6
	}
	answers, err := c.Execute(netlink.Message{Header: netlink.Header{Type: sockDiagByFamily, Flags: netlink.Request}, Data: q.encode()})
	if errors.Is(err, unix.ENOENT) {
		return nil, nil
	}
	if err != nil || len(answers) != 1 {
		return nil, unread(err)
	}
	m := answers[0].Data // struct inet_diag_msg
	if s, ok := parse(m); !ok || !s.listening {
		return nil, nil
	}
	return &Listener{Cookie: binary.NativeEndian.Uint64(m[44:]), UID: binary.NativeEndian.Uint32(m[64:])}, nil
}

// Cuttable asks the kernel to close a connection that cannot exist. A capable kernel answers "not found", and any other
// answers "not supported".
func (k kernel) Cuttable() error {
	nowhere := netip.AddrPortFrom(netip.AddrFrom4([4]byte{}), 0)
	err := k.destroy(Link{Local: nowhere, Remote: nowhere, Cookie: ^uint64(0) - 1})
	switch {
	case err == nil, errors.Is(err, unix.ENOENT):
		return nil
	case errors.Is(err, unix.EOPNOTSUPP), errors.Is(err, unix.EINVAL):
		return ErrUncuttable("CONFIG_INET_DIAG_DESTROY is not set")
	}
	return fault.Wrap(err, fault.Unavailable, "links-unread", "cannot determine whether the kernel can close connections").
		Do("look into the agent's unit: it needs AF_NETLINK")
}

// Cut implements Table.
func (k kernel) Cut(l Link) error {
	err := k.destroy(l)
	switch {
	case err == nil, errors.Is(err, unix.ENOENT), errors.Is(err, unix.ESTALE):
		return nil // already closed, or a new socket has the same addresses
	case errors.Is(err, unix.EOPNOTSUPP):
		return ErrUncuttable("CONFIG_INET_DIAG_DESTROY is not set")
	case errors.Is(err, unix.EPERM):
		return fault.Wrap(err, fault.Refused, "no-net-admin", "connections may only be ended with CAP_NET_ADMIN").
			Do("on a host, run `systemctl enable --now csm-agent-links.socket`; in Kubernetes, restart the pod")
	}
	return fault.Wrap(err, fault.Unavailable, "link-not-cut", "%s was not ended", l)
}

func (k kernel) destroy(l Link) error {
	c, err := k.dial()
	if err != nil {
		return err
	}
	defer c.Close()
	family := byte(unix.AF_INET)
	if l.Local.Addr().Is6() {
		family = unix.AF_INET6
	}
	data := question{family: family, states: 1<<established | 1<<synSent | 1<<synReceived, link: l}.encode()
	_, err = c.Execute(netlink.Message{Header: netlink.Header{Type: sockDestroy, Flags: netlink.Request | netlink.Acknowledge}, Data: data})
	return err
}

// question is struct inet_diag_req_v2.
type question struct {
	family byte
	states uint32
	link   Link
}

func (r question) encode() []byte {
	b := make([]byte, 0, requestSize)
	b = append(b, r.family, unix.IPPROTO_TCP, 0, 0)
	b = binary.NativeEndian.AppendUint32(b, r.states)
	b = binary.BigEndian.AppendUint16(b, r.link.Local.Port())
	b = binary.BigEndian.AppendUint16(b, r.link.Remote.Port())
	for _, a := range []netip.Addr{r.link.Local.Addr(), r.link.Remote.Addr()} {
		var field [16]byte
		copy(field[:], a.AsSlice())
		b = append(b, field[:]...)
	}
	b = binary.NativeEndian.AppendUint32(b, r.link.Device)
	b = binary.NativeEndian.AppendUint32(b, uint32(r.link.Cookie))
	return binary.NativeEndian.AppendUint32(b, uint32(r.link.Cookie>>32))
}

// parse reads struct inet_diag_msg.
func parse(b []byte) (s socket, ok bool) {
	if len(b) < messageSize {
		return s, false
	}
	address := func(at int) netip.Addr {
		if b[0] == unix.AF_INET {
			return netip.AddrFrom4([4]byte(b[at : at+4]))
		}
		return netip.AddrFrom16([16]byte(b[at : at+16])).Unmap()
	}
	s.listening = b[1] == listening
	s.halfClosed = b[1] == finWait1 || b[1] == finWait2
	s.Local = netip.AddrPortFrom(address(8), binary.BigEndian.Uint16(b[4:]))
	s.Remote = netip.AddrPortFrom(address(24), binary.BigEndian.Uint16(b[6:]))
	s.Device = binary.NativeEndian.Uint32(b[40:])
	s.Cookie = uint64(binary.NativeEndian.Uint32(b[44:])) | uint64(binary.NativeEndian.Uint32(b[48:]))<<32
	s.uid, s.inode = binary.NativeEndian.Uint32(b[64:]), binary.NativeEndian.Uint32(b[68:])
	return s, true
}

// onPort returns a kernel filter (struct inet_diag_bc_op) that matches local or remote port n. With it, a hundred
// thousand client connections add no cost.
func onPort(n uint16) (b []byte) {
	const (
		jump = 1 + iota
		localAtLeast
		localAtMost
		remoteAtLeast
		remoteAtMost
	)
	const size, refuse = 36, 4 // a jump to 4 past the end rejects; a jump to the end accepts
	op := func(code, yes byte, no int) {
		b = append(b, code, yes)
		b = binary.NativeEndian.AppendUint16(b, uint16(no))
	}
	compare := func(code byte, otherwise int) {
		op(code, 8, otherwise-len(b))
		op(0, 0, int(n))
	}
	compare(localAtLeast, 20)
	compare(localAtMost, 20)
	op(jump, 4, size-len(b))
	compare(remoteAtLeast, size+refuse)
	compare(remoteAtMost, size+refuse)
	return b
}

// descriptors returns the socket descriptors of Cassandra's process by inode, or nil if this user cannot inspect it.
func (p Port) descriptors() map[uint32]int { return procfs.Host.Process(p.PID).Sockets() }
