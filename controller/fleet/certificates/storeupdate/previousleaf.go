package storeupdate

import (
	"bytes"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// PreviousLeaf describes another CA's certificate that a take-over replaced, and the copy that the node's agent keeps.
type PreviousLeaf struct {
	// Leaf is the SHA-256 that was recorded when the take-over was claimed.
	Leaf []byte
	// Held is the SHA-256 of the agent's copy. It is empty if the agent has no intact copy.
	Held []byte
	// Until is the latest time at which the agent will restore the copy. It is some days before the leaf expires.
	Until time.Time
	// Anchor is the SHA-256 of the anchor that the leaf chains to.
	Anchor []byte
}

func previousLeafOf(leaf []byte, f *agentv1.StoreFacts) *PreviousLeaf {
	k := &PreviousLeaf{Leaf: leaf, Held: f.KeptSha256, Anchor: f.KeptAnchorSha256}
	if f.KeptUntil != nil {
		k.Until = f.KeptUntil.AsTime()
	}
	return k
}

// Gone returns why the leaf cannot be restored at the given time, or nil if it can. needsAnchor is false if no node has to trust
// the leaf. It is pure.
func (k *PreviousLeaf) Gone(now time.Time, needsAnchor bool) *cause.Cause {
	why := &cause.Cause{Name: fmt.Sprintf("%.12s", fleetdb.HexText(k.Leaf))}
	switch {
	case len(k.Held) == 0:
		why.Code = cause.CopyMissing
	case !bytes.Equal(k.Held, k.Leaf):
		why.Code = cause.CopyDiffers
	case needsAnchor && len(k.Anchor) == 0:
		why.Code = cause.CopyUntrusted
	case !now.Before(k.Until):
		why.Code, why.Time = cause.CopyExpires, k.Until
	default:
		return nil
	}
	return why
}

// Holds reports whether the store's reported truststore contains an anchor.
func (p Proven) Holds(anchor []byte) bool { return fleetdb.Contains(p.anchors, anchor) }

// rememberLeaf records the current certificate before a take-over replaces it.
func rememberLeaf(a *state.Apply, s fleetdb.Store) error {
	_, err := a.Exec(`UPDATE stores SET kept_sha256 = ?, kept_done = 0 WHERE name = ?`, fleetdb.Nullable(s.Leaf), s.Name)
	return err
}

// forgetPreviousLeaf deletes the record of an earlier take-over, so that no target names it when the next one begins.
func forgetPreviousLeaf(a *state.Apply, store string) error {
	_, err := a.Exec(`UPDATE stores SET kept_sha256 = NULL, kept_done = 0 WHERE name = ?`, store)
	return err
}

// ForgetPreviousLeaves lets a cluster's agents delete their saved certificates from another CA.
func ForgetPreviousLeaves(a *state.Apply, cluster string) error {
	if _, err := a.Exec(`UPDATE stores SET kept_done = 1 WHERE kept_sha256 IS NOT NULL AND node IN (SELECT name FROM nodes WHERE cluster = ?)`,
		cluster); err != nil {
		return err
	}
	return trust.SignalCluster(a, cluster)
}

// resultOfGiveBack computes the state of a store after a give-back move. On success the store is foreign again and holds its
// previous leaf. It is pure.
func resultOfGiveBack(n fleetdb.Node, m fleetdb.Move, s fleetdb.Store, c *clusterv1.CompleteMove, t storeResult) (storeResult, error) {
	switch c.Outcome {
	case agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN, agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN:
		if len(s.Kept) == 0 || !bytes.Equal(c.AfterSha256, s.Kept) {
			return t, fault.New(fault.Refused, "leaf-not-kept",
				"the leaf in place is not the one that store %s had before it was taken over", m.Store).
				Do("see what writes the files of %s", resource.Short(n.Name))
		}
		t.state, t.installed, t.keptDone = agentv1.InstallState_INSTALL_STATE_FOREIGN, max(m.Generation, s.Installed), true
		t.wanted, t.renewAt, t.newRenew = nil, 0, true
		if t.unproved = c.Outcome == agentv1.MoveOutcome_MOVE_OUTCOME_UNPROVEN &&
			n.Running; c.Outcome == agentv1.MoveOutcome_MOVE_OUTCOME_PROVEN {
			t.proven = c.AfterSha256
		}
	case agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK:
		t.state = agentv1.InstallState_INSTALL_STATE_ROLLED_BACK
	case agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED:
	case agentv1.MoveOutcome_MOVE_OUTCOME_FAILED:
		t.state, t.unproved = agentv1.InstallState_INSTALL_STATE_FAILED, true
	default:
		return t, fault.New(fault.Invalid, "no-outcome", "a report of a move needs an outcome")
	}
	return t, nil
}
