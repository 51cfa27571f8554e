package consensus

import (
	"net"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Drill injects faults. Its only implementation is controller/ops/drill/simulate, whose faults start only from a drill
// run in the replicated state and end automatically. Clock faults are injected through Config.Clock.
type Drill interface {
	// Line wraps a connection. The caller passes the peer controller's name to known after the handshake.
	Line(c net.Conn) (line net.Conn, known func(controller string))
	// DiskFull reports whether the data folder should be treated as full.
	DiskFull() bool
}

type noDrill struct{}

func (noDrill) Line(c net.Conn) (net.Conn, func(string)) { return c, func(string) {} }
func (noDrill) DiskFull() bool                           { return false }

// Aside opens a connection to a member that drills do not affect. The caller must close it.
func (n *Node) Aside(name string) (*grpc.ClientConn, error) {
	m, ok := n.dir.find(func(m Member) bool { return m.Name == name && m.Trusted() })
	if !ok {
		return nil, fault.New(fault.NotFound, "no-such-controller", "there is no controller %q", name).
			Do("list them: `csm system controllers`")
	}
	return n.trans.ClientOf(transport.Aside, m.Address)
}
