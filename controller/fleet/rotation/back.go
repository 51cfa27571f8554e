package rotation

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/wording"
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
func (s *viewLoader) setRestoreFields(x *Store, st move.StoreStanding, p move.Proven, needsAnchor bool) {
	x.Kept = st.Kept
	x.Stays = !st.Kept && !st.Theirs
	if st.Kept && p.Kept != nil {
		stored, shown := p.Kept.Gone(s.now, needsAnchor)
		x.Gone, x.shownGone = stored, shown.Or(stored)
	}
}

func withPreviousAnchor(anchors [][]byte, k *move.PreviousLeaf) [][]byte {
	if k == nil || len(k.Anchor) == 0 {
		return anchors
	}
	if containsSum(anchors, k.Anchor) {
		return anchors
	}
	return append(anchors, k.Anchor)
}

// missingPreviousAnchor returns a message about the first of the previous leaves' anchors that a store lacks, or "" if it has them all.
func missingPreviousAnchor(p move.Proven, anchors [][]byte) string {
	for _, a := range anchors {
		if !p.Holds(a) {
			return fmt.Sprintf("its truststore lacks the anchor %.12x, which certificates of before lead to", a)
		}
	}
	return ""
}

// keptGate checks that every agent still has the leaf to restore, with enough lifetime left.
func keptGate(v View, who string) (out []Reason) {
	if v.Kind != Takeover {
		return nil
	}
	for _, m := range v.Members {
		for _, s := range m.Stores {
			if who != "" && m.Node != who || s.Gone == "" || s.Stays || s.Leaf == phases.Before {
				continue
			}
			out = append(out, Reason{Node: m.Name, Message: "store " + s.Name + ": " + s.Gone,
				Shown: wording.Message{Code: wording.CannotRestore, Store: s.Name, Detail: s.shownGone},
				Remedy: "let it keep the certificate of ours, which all trust: add --except " + keepLeafException(m) +
					" and --reason to `csm rotation rollback` or `resume`; or go on to the end"})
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
			case s.LacksBefore != "":
				return &Reason{Message: "store " + s.Name + ": " + s.LacksBefore,
					Shown:  wording.Message{Code: wording.LacksPreviousCA, Store: s.Name},
					Remedy: "put that anchor into its truststore, or take the node out of the ring; else go on to the end"}
			case s.Leaf == phases.Unknown && !s.Moving && m.Up && m.Node != who: // the rollback may be the repair for a node that is cut off
				return &Reason{Message: "store " + s.Name +
					": no neighbour has proved what it serves, so it is not known which truststore it has loaded",
					Shown:  wording.Message{Code: wording.LeafUnverified, Store: s.Name},
					Remedy: "see `csm why NODE`"}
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
func restoreNotes(nodes []move.Standing) []string {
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
	return firstOf(out, 13)
}
