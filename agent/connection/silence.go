package connection

import (
	"net"
	"time"
)

// An idle connection gets a TCP keepalive after probeAfter, and then one each probeAgain until the peer answers. The
// kernels exchange them, so they cost neither program anything, and gRPC's limit on pings does not apply. The client
// gives up after silentFor without any acknowledgement. With hurriedFor for a second controller of that region, an agent
// leaves a silent region in under 10 s.
const (
	probeAfter, probeAgain = 3 * time.Second, time.Second
	silentFor              = 6 * time.Second
)

// closeWhenSilent calls silent and closes the connection once the peer's host has stopped answering.
func closeWhenSilent(c *net.TCPConn, silent func()) {
	// An error only delays the detection until gRPC's own ping fails.
	if c.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: probeAfter, Interval: probeAgain,
		Count: int((silentFor - probeAfter) / probeAgain)}) != nil {
		return
	}
	// Keepalives alone are not enough: they stop while data is unacknowledged, and that data has a timeout of its own.
	var check func()
	check = func() {
		switch quiet, known := sinceLastAck(c); {
		case !known: // closed
		case quiet < silentFor:
			time.AfterFunc(silentFor-quiet, check)
		default:
			silent()
			c.Close()
		}
	}
	time.AfterFunc(silentFor, check)
}
