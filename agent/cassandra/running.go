package cassandra

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/procfs"
)

// portProperties applies the JVM's properties that override the ports of cassandra.yaml (DatabaseDescriptor.getStoragePort).
func (r *reader) portProperties() {
	for name, port := range map[string]*uint16{"storage_port": &r.inst.StoragePort, "native_transport_port": &r.inst.NativePort} {
		if n := parsePort(lastValue(r.args, "-Dcassandra."+name)); n != 0 {
			*port = n
		}
	}
}

// runningAddresses replaces the addresses of cassandra.yaml by those of the running process, and reports a difference.
func (r *reader) runningAddresses() {
	i, last := r.inst, r.o.Last
	if i.Process.ID == "" {
		return
	}
	file := *i

	isKnown := last != nil && last.Process.ID == i.Process.ID
	if isKnown && r.changedSinceStart(i.ConfigPath) {
		i.Listen, i.Broadcast, i.RPC, i.BroadcastRPC = last.Listen, last.Broadcast, last.RPC, last.BroadcastRPC
		i.StoragePort, i.NativePort = last.StoragePort, last.NativePort
	}
	r.followSockets()

	changes := i.addressChanges(&file)
	if len(changes) == 0 {
		return
	}

	i.HostNames = nil // those of the file stand for other addresses
	if isKnown {
		i.HostNames = slices.Clone(last.HostNames)
	}
	r.add(Finding{Code: "address-changes", Severity: Warning,
		Message: "Cassandra would move at its next start: " + strings.Join(changes, ", "),
		Remedy: "put the present values back into cassandra.yaml; if you mean the change, " +
			"add the new addresses with `csm node set-names` and restart Cassandra"})
}

// followSockets moves an address to where the process has that port open.
func (r *reader) followSockets() {
	i := r.inst
	sockets, _ := r.inst.Table.Listening() // without them, the addresses stay

	if actual, moved := r.movedTo(sockets, i.InternodePort()); moved {
		if i.Broadcast == i.Listen {
			i.Broadcast = actual
		}
		i.Listen = actual
	}

	if actual, moved := r.movedTo(sockets, i.CQLPort()); moved {
		if i.BroadcastRPC == i.RPC {
			i.BroadcastRPC = actual
		}
		i.RPC = actual
	}
}

// movedTo returns the other address on which the process has a port open. It reads the process's descriptors only if
// nothing listens at the expected one.
func (r *reader) movedTo(sockets []procfs.Socket, p Port) (_ netip.Addr, moved bool) {
	expected := netip.AddrPortFrom(p.Address, p.Port)
	candidates := slices.DeleteFunc(slices.Clone(sockets), func(s procfs.Socket) bool { return s.Address.Port() != p.Port })
	if len(candidates) == 0 || slices.ContainsFunc(candidates, func(s procfs.Socket) bool { return s.Accepts(expected) }) {
		return netip.Addr{}, false
	}

	own := r.inst.Table.Process(r.inst.Process.PID).Sockets()
	for _, s := range candidates {
		if _, isOwn := own[s.Inode]; isOwn {
			return s.Address.Addr(), true
		}
	}
	return netip.Addr{}, false
}

// addressChanges names the options whose values differ in next. It leaves out an address that only follows another one.
func (i *Instance) addressChanges(next *Instance) (changes []string) {
	compare := func(option string, now, then any) {
		if now != then {
			changes = append(changes, fmt.Sprintf("%s from %v to %v", option, now, then))
		}
	}

	compare("listen_address", i.Listen, next.Listen)
	if i.Broadcast != i.Listen || next.Broadcast != next.Listen {
		compare("broadcast_address", i.Broadcast, next.Broadcast)
	}
	compare("rpc_address", i.RPC, next.RPC)
	if i.BroadcastRPC != i.RPC || next.BroadcastRPC != next.RPC {
		compare("broadcast_rpc_address", i.BroadcastRPC, next.BroadcastRPC)
	}
	compare("storage_port", i.StoragePort, next.StoragePort)
	compare("native_transport_port", i.NativePort, next.NativePort)
	return changes
}

// HasStarted reports whether the process table has a Cassandra with this configuration now. It parses no file.
func (i *Instance) HasStarted() bool {
	_, found := findProcess(i.Table.Processes(), i.ConfigPath)
	return found
}
