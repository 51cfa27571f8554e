//go:build !linux

package connection

import (
	"net"
	"time"
)

// sinceLastAck is unknown here, so only the keepalives detect silence.
func sinceLastAck(*net.TCPConn) (quiet time.Duration, known bool) { return 0, false }
