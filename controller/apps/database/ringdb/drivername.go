package ringdb

import (
	"encoding/binary"
	"net"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

// namedConn gives a session CSM's own driver name, for which the driver has no setting. On a node without logins, only that name
// tells a controller from an application.
type namedConn struct {
	net.Conn
	named bool
}

// Write replaces the options of STARTUP (native_protocol_v4.spec, 4.1.1). Without coalescing, each call has one whole frame.
func (c *namedConn) Write(frame []byte) (int, error) {
	const opcodeAt, opStartup = 4, 0x01
	if c.named || len(frame) <= opcodeAt || frame[opcodeAt] != opStartup {
		return c.Conn.Write(frame)
	}
	c.named = true
	options := []string{"CQL_VERSION", "3.0.0", "DRIVER_NAME", ring.ControllerDriver}
	body := binary.BigEndian.AppendUint16(nil, uint16(len(options)/2))
	for _, text := range options {
		body = append(binary.BigEndian.AppendUint16(body, uint16(len(text))), text...)
	}
	header := binary.BigEndian.AppendUint32(slices.Clone(frame[:opcodeAt+1]), uint32(len(body)))
	if _, err := c.Conn.Write(append(header, body...)); err != nil {
		return 0, err
	}
	return len(frame), nil
}
