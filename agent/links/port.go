package links

import (
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Listener is a listening socket. The kernel shows it even if its process is in another container of the pod.
type Listener struct {
	// Cookie is unique until the host reboots.
	Cookie uint64
	UID    uint32
}

// PortOf is the internode port of an instance.
func PortOf(i *cassandra.Instance) Port {
	return Port{Address: i.Listen, Broadcast: i.Broadcast, Number: i.StoragePort, PID: i.Process.PID}
}

// ClientPortsOf returns the CQL ports of an instance.
func ClientPortsOf(i *cassandra.Instance) []Port {
	ports := []Port{{Address: i.RPC, Number: i.NativePort, PID: i.Process.PID}}
	if second := i.OtherPorts.SecondCQL; second != 0 {
		ports = append(ports, Port{Address: i.RPC, Number: second, PID: i.Process.PID})
	}
	return ports
}

// InRing returns the port with the other storage ports that a listing of the ring has.
func (p Port) InRing(view *agentv1.RingView) Port {
	for _, m := range view.GetMembers() {
		if number := uint16(m.Port); number != 0 && number != p.Number {
			p.OtherPorts = union(p.OtherPorts, number)
		}
	}
	return p
}

func union(ports []uint16, more ...uint16) []uint16 {
	all := slices.Concat(ports, more)
	slices.Sort(all)
	return slices.Compact(all)
}
