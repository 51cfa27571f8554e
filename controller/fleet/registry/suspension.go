package registry

import (
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/restriction"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// setSuspensionLevel records the level of a suspension, or checks it when the node is resumed or removed. A join with a token
// also ends a suspension, so the node's open tokens are revoked, and a new one needs the suspension's level.
func setSuspensionLevel(a *state.Apply, c *clusterv1.SetAgentState) error {
	if c.State != fleetdb.Suspended {
		return restriction.Suspension.Lift(a, c.Node)
	}
	tokens, err := state.Collect(a.Context(), a.Querier(), state.Text,
		`SELECT name FROM node_tokens WHERE node = ? AND rejoin = 1 AND revoked = 0 AND used < uses ORDER BY name`, c.Node)
	if err != nil {
		return err
	}
	if len(tokens) > 0 {
		a.Touch(state.Updated, c.Node) // first, so that the audit event names the node
	}
	for _, name := range tokens {
		if _, err := a.Exec(`UPDATE node_tokens SET revoked = 1, revision = ? WHERE name = ?`, a.Index, name); err != nil {
			return err
		}
		a.Touch(state.Updated, name)
	}
	return restriction.Suspension.Place(a, c.Node, 0)
}
