package fleetdb

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Caller is an authenticated agent, as this controller's state knows it.
type Caller struct {
	UID         string
	Incarnation uint64
	Node        string
	Cluster     string
	State       string
	Reason      string
	// Ended is the ID of the agent's last stream if the state records it as ended, and empty otherwise.
	Ended string
	// Open is the ID of that stream if the state records it as open, and empty otherwise.
	Open string
}

// Allowed returns an error if the agent is suspended, revoked or replaced.
func (c Caller) Allowed() error {
	switch c.State {
	case Active:
		return nil
	case Suspended:
		return fault.New(fault.Refused, "agent-suspended", "the agent of %s is suspended: %s", resource.Short(c.Node), c.Reason).
			Do("files stay as they are; look into it, then `csm node resume %s`; a host that was replaced joins anew: `csm cluster join-command %s --rejoin`",
				resource.Short(c.Node), resource.Short(c.Node))
	}
	return fault.New(fault.Refused, "agent-revoked", "the identity of the agent of %s is revoked: %s", resource.Short(c.Node), c.Reason).
		Do("let the host join again: `csm cluster join-command %s --rejoin`", resource.Short(c.Node))
}

// CallerOf returns the agent of one incarnation of a node.
func CallerOf(ctx context.Context, q state.Querier, uid string, incarnation uint64) (Caller, error) {
	c := Caller{UID: uid, Incarnation: incarnation}
	ok, err := state.Found(q.QueryRowContext(ctx,
		`SELECT node, state, reason, iif(connected, '', stream), iif(connected, stream, '') FROM agents WHERE uid = ? AND incarnation = ?`,
		uid, incarnation).
		Scan(&c.Node, &c.State, &c.Reason, &c.Ended, &c.Open))
	if err != nil {
		return c, err
	}
	if !ok {
		return c, fault.New(fault.Unauthenticated, "agent-unknown", "no agent %s/%d has joined here", uid, incarnation).
			Do("join again with a new token")
	}
	c.Cluster = resource.Parent(c.Node)
	return c, nil
}

// AgentActor returns the name under which an agent's commands are audited.
func AgentActor(uid string, incarnation uint64) string {
	return fmt.Sprintf("agent/%s/%d", uid, incarnation)
}

// States of an agent's identity.
const (
	Pending   = "pending"
	Active    = "active"
	Suspended = "suspended"
	Revoked   = "revoked"
)
