package links

import "github.com/cassandra-security-manager/csm/agent/cassandra"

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
