package consensus

import (
	"net"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Drill is what may fail here on purpose. The one implementation is controller/ops/drill/simulate, whose faults begin only by a run of a drill
// that stands in the replicated state, and end by themselves. A wrong clock comes by Config.Clock.
type Drill interface {
	// Line stands between a connection and its reader; known is told which controller is at the other end.
	Line(c net.Conn) (line net.Conn, known func(controller string))
	// DiskFull says that the data folder is to be taken for full.
	DiskFull() bool
}

type noDrill struct{}

func (noDrill) Line(c net.Conn) (net.Conn, func(string)) { return c, func(string) {} }
func (noDrill) DiskFull() bool                           { return false }

// Aside is a connection to a member that no drill disturbs. The caller closes it.
func (n *Node) Aside(name string) (*grpc.ClientConn, error) {
	m, ok := n.dir.find(func(m Member) bool { return m.Name == name && m.Trusted() })
	if !ok {
		return nil, fault.New(fault.NotFound, "no-such-controller", "there is no controller %q", name).Do("list them: `csm system controllers`")
	}
	return n.trans.ClientOf(transport.Aside, m.Address)
}
