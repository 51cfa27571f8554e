package storeupdate

import (
	"bytes"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// resultOfTrustFirst computes the state of a store after a trust-first move. The store stays foreign, and its leaf must be
// unchanged. It is pure.
func resultOfTrustFirst(n fleetdb.Node, m fleetdb.Move, s fleetdb.Store, c *clusterv1.CompleteMove, t storeResult) (storeResult, error) {
	t.state = agentv1.InstallState_INSTALL_STATE_FOREIGN
	switch c.Outcome {
	case agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN:
		if !bytes.Equal(c.AfterSha256, s.Leaf) || len(c.AfterSha256) == 0 {
			return t, fault.New(fault.Refused, "leaf-changed", "trust was to be added to store %s, and its leaf is another now", m.Store).
				Do("see what writes the files of %s", resource.Short(n.Name))
		}
		t.installed = max(m.Generation, s.Installed)
		if t.unproved = c.Outcome == agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN && n.Running; !t.unproved &&
			c.Outcome == agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN {
			t.proven = c.AfterSha256
		}
	case agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK, agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED:
	case agentv1.MoveOutcome_MOVE_OUTCOME_FAILED:
		t.state, t.unproved = agentv1.InstallState_INSTALL_STATE_FAILED, true
	default:
		return t, fault.New(fault.Invalid, "no-outcome", "a report of a move needs an outcome")
	}
	return t, nil
}
