package rotation

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// keepLeafException returns the name of the exception that lets a member keep our leaf when a take-over is rolled back.
func keepLeafException(m Member) string { return "leaf-" + m.Name }

// markKeepOurs marks the stores that keep our leaf.
func markKeepOurs(stores []Store) []Store {
	out := slices.Clone(stores)
	for i := range out {
		out[i].Stays = true
	}
	return out
}

// setRestoreFields records whether the leaf that a store had before the take-over can be restored.
func (s *viewLoader) setRestoreFields(x *Store, st storeupdate.StoreStatus, p storeupdate.Proven, needsAnchor bool) {
	x.Kept = st.Kept
	x.Stays = !st.Kept && !st.Theirs
	if st.Kept && p.Kept != nil {
		x.Gone = p.Kept.Gone(s.now, needsAnchor)
	}
}

func withPreviousAnchor(anchors [][]byte, k *storeupdate.PreviousLeaf) [][]byte {
	if k == nil || len(k.Anchor) == 0 {
		return anchors
	}
	if containsSum(anchors, k.Anchor) {
		return anchors
	}
	return append(anchors, k.Anchor)
}

// lacksAnchor reports whether a store lacks one of the anchors.
func lacksAnchor(p storeupdate.Proven, anchors [][]byte) bool {
	for _, a := range anchors {
		if !p.Holds(a) {
			return true
		}
	}
	return false
}

// keptGate checks that every agent still has the leaf to restore, with enough lifetime left.
func keptGate(v View, who string) (out []Reason) {
	if v.Kind != Takeover {
		return nil
	}
	for _, m := range v.Members {
		for _, s := range m.Stores {
			if who != "" && m.Node != who || s.Gone == nil || s.Stays || s.Leaf == phases.Before {
				continue
			}
			r := m.reason(cause.Cause{Code: cause.CannotRestore, Store: s.Name, Detail: s.Gone.Message(), Except: keepLeafException(m)})
			r.Except = r.Cause.Except
			out = append(out, *r)
		}
	}
	return out
}

// trustedBeforeGate checks that every member would accept the restored leaves. A member that joined after the take-over may
// never have trusted the old CA. The gate skips the claiming node's own leaf, which is about to be replaced.
func trustedBeforeGate(v View, who string) []Reason {
	if v.Kind != Takeover {
		return nil
	}
	return eachMember(func(_ View, m Member) *Reason {
		for _, s := range m.Stores {
			switch {
			case s.LacksBefore:
				return m.reason(cause.Cause{Code: cause.LacksPreviousCA, Store: s.Name})
			case s.Leaf == phases.Unknown && !s.Moving && m.Up && m.Node != who: // the rollback may be the repair for a node that is cut off
				return m.reason(cause.Cause{Code: cause.LeafUnverified, Store: s.Name})
			}
		}
		return nil
	})(v, who)
}

// rollbackReasons returns the reasons to refuse a rollback now. Only a take-over that has issued leaves can have any:
// in other rotations the old CA can issue leaves again.
func (g Gates) rollbackReasons(v View) []Reason {
	if v.Kind != Takeover || v.Phase.Undo() || !anyLeaf(v, phases.After) {
		return nil
	}
	return g.Ask(StepTurn, v, "")
}

// minRestoreLifetime is the least remaining lifetime with which agents restore a kept leaf.
const minRestoreLifetime = 7 * 24 * time.Hour

// restoreNotes returns the plan's notes on what the rollback of a take-over needs.
func restoreNotes(nodes []storeupdate.NodeStatus) []string {
	out := []string{fmt.Sprintf("the way back: each agent saves the previous certificate and key until the retire. "+
		"A rollback restores them, up to %d days before the certificate expires",
		int(minRestoreLifetime.Hours()/24))}
	for _, n := range nodes {
		for _, s := range n.Stores {
			if s.Theirs && !s.NotAfter.IsZero() {
				out = append(out, fmt.Sprintf("%s: the certificate of store %s expires on %s", shortName(n.Node), s.Store,
					s.NotAfter.UTC().Format(time.DateOnly)))
			}
		}
	}
	return few.Items(out, 13)
}
