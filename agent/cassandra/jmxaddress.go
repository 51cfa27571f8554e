package cassandra

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/procfs"
)

// RunningJMX returns where the Cassandra with this cassandra.yaml takes JMX connections from its own host. port is that of
// agent.yaml, or 0 for that of the command line. It believes only the processes of uid, because another user could fake one to
// receive the agent's JMX login.
func RunningJMX(table procfs.Table, config string, uid int, port uint16) netip.AddrPort {
	own := slices.DeleteFunc(table.Processes(), func(p procfs.Process) bool { return !p.IsCassandra() || !p.Status().BelongsTo(uid) })
	p, found := findProcess(own, config)
	if found && port == 0 {
		port = readJMX(optionsOf(p)).Port
	}

	port = cmp.Or(port, DefaultJMXPort)
	return netip.AddrPortFrom(localAddressOf(table, p.PID, port), port)
}

// LocalJMX returns the address at which the instance takes JMX connections from its own host.
func (i *Instance) LocalJMX() netip.Addr { return localAddressOf(i.Table, i.Process.PID, i.JMX.Port) }

// localAddressOf asks the sockets, because a JVM that prefers IPv6 binds a local port to ::1. pid is 0 if the process is not
// visible. The result is a loopback address, unless the process itself listens elsewhere.
func localAddressOf(table procfs.Table, pid int, port uint16) netip.Addr {
	listeners, _ := table.Listening() // without them, the usual address stays
	listeners = slices.DeleteFunc(listeners, func(s procfs.Socket) bool { return s.Address.Port() != port })
	isUsual := func(s procfs.Socket) bool { return s.Accepts(netip.AddrPortFrom(loopbackIPv4, port)) }
	if !slices.ContainsFunc(listeners, func(s procfs.Socket) bool { return !isUsual(s) }) {
		return loopbackIPv4 // and the process's descriptors, which may be many, stay unread
	}

	var descriptors map[uint32]int
	if pid != 0 {
		descriptors = table.Process(pid).Sockets()
	}
	listeners = slices.DeleteFunc(listeners, func(s procfs.Socket) bool {
		if descriptors == nil {
			return !isUsual(s) && s.Address.Addr() != netip.IPv6Loopback()
		}
		_, isOwn := descriptors[s.Inode]
		return !isOwn
	})

	if len(listeners) == 0 || slices.ContainsFunc(listeners, isUsual) {
		return loopbackIPv4
	}
	return listeners[0].Address.Addr()
}
