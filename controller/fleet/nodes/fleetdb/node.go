package fleetdb

import (
	"database/sql"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// NoNode returns the fault for an unknown node.
func NoNode(name string) error {
	return fault.New(fault.NotFound, "no-node", "there is no node %.300q", name).Do("see `csm node list`")
}

// Node is a node and the agent of its current incarnation, as Apply reads them.
type Node struct {
	Name, Cluster, UID string
	Incarnation        uint64
	Running            bool
	Agent              Agent
	RingMoved          bool // the current report changed the node's view of the ring
	HasStopped         bool // the current report is the first that says that Cassandra has stopped
	HasReturned        bool // the current report is the first of a running Cassandra since it or the stream began
}

// Agent is the row of a node's current agent.
type Agent struct {
	State, Reason, Hold string
	Mode                agentv1.Mode
	Machine             []byte
	Counter             uint64
}

// ReadNode returns a node with its agent, or NoNode.
func ReadNode(a *state.Apply, name string) (Node, error) {
	n, ok, err := ScanNode(a.QueryRow(NodeColumns+` WHERE n.name = ?`, name))
	if err == nil && !ok {
		err = NoNode(name)
	}
	return n, err
}

// Incarnation returns a node's current incarnation, which is 0 before the first join. It returns an error if the node
// does not exist.
func Incarnation(a *state.Apply, node string) (uint64, error) {
	n, err := ReadNode(a, node)
	return n.Incarnation, err
}

// NodeColumns is the query that ScanNode reads. Callers append the WHERE clause.
const NodeColumns = `SELECT n.name, n.cluster, n.uid, n.incarnation, n.running, coalesce(g.state, ''), coalesce(g.reason, ''), coalesce(g.hold, ''), coalesce(g.mode, 0), g.machine, coalesce(g.counter, 0)
	FROM nodes n LEFT JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation`

// ScanNode reads one row of NodeColumns. It returns false if there is none.
func ScanNode(r *sql.Row) (n Node, ok bool, err error) {
	ok, err = state.Found(r.Scan(&n.Name, &n.Cluster, &n.UID, &n.Incarnation, &n.Running, &n.Agent.State, &n.Agent.Reason,
		&n.Agent.Hold, &n.Agent.Mode, &n.Agent.Machine, &n.Agent.Counter))
	return n, ok, err
}

// NodeOfAgent finds the node of an identity and refuses one that is revoked or of an older incarnation.
func NodeOfAgent(a *state.Apply, uid string, incarnation uint64) (Node, error) {
	c, err := CallerOf(a.Context(), a.Querier(), uid, incarnation)
	if err != nil {
		return Node{}, err
	}
	if c.State == Revoked {
		return Node{}, c.Allowed()
	}
	n, err := ReadNode(a, c.Node)
	if err != nil {
		return n, err
	}
	if n.Incarnation != incarnation {
		return n, OldIncarnation(n, incarnation)
	}
	return n, nil
}

// ActiveAgent is like NodeOfAgent, but also refuses a suspended agent.
func ActiveAgent(a *state.Apply, uid string, incarnation uint64) (Node, error) {
	n, err := NodeOfAgent(a, uid, incarnation)
	if err != nil {
		return n, err
	}
	return n, Caller{Node: n.Name, State: n.Agent.State, Reason: n.Agent.Reason}.Allowed()
}

// OldIncarnation returns the fault for an agent whose node has joined again since.
func OldIncarnation(n Node, incarnation uint64) error {
	return fault.New(fault.Refused, "old-incarnation", "incarnation %d of %s was replaced by %d", incarnation,
		resource.Short(n.Name), n.Incarnation).
		Do("this host is no longer that node; if it should be, let it join anew: `csm cluster join-command %s --rejoin`",
			resource.Short(n.Name))
}

// RingReporter identifies the node to package ring.
func (n Node) RingReporter() ring.Reporter {
	return ring.Reporter{Node: n.Name, Cluster: n.Cluster, Incarnation: n.Incarnation}
}
