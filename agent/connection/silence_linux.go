package connection

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// sinceLastAck returns the time since the peer last sent data or an acknowledgement, which includes the answer to a
// keepalive.
func sinceLastAck(c *net.TCPConn) (quiet time.Duration, known bool) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, false
	}
	_ = raw.Control(func(fd uintptr) { // fails only if the connection is closed
		if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			quiet, known = time.Duration(min(info.Last_ack_recv, info.Last_data_recv))*time.Millisecond, true
		}
	})
	return quiet, known
}
