package rotation

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
)

// keepsOurs returns the name of the exception that lets a member keep our leaf when a take-over is rolled back.
func keepsOurs(m Member) string { return "leaf-" + m.Name }

// markKeepOurs marks the stores that keep our leaf.
func markKeepOurs(stores []Store) []Store {
	out := slices.Clone(stores)
	for i := range out {
		out[i].Stays = true
	}
	return out
}

// returns records whether the leaf that a store had before the take-over can be restored.
func (s *viewLoader) returns(x *Store, st move.StoreStanding, p move.Proven) {
	x.Kept = st.Kept
	x.Stays = !st.Kept && !st.Theirs
	if st.Kept && p.Kept != nil {
		x.Gone = p.Kept.Gone(s.now)
	}
}

// untrusted names an anchor of the previous leaves that a store lacks. It is empty if the store has all of them.
func untrusted(p move.Proven, anchors [][]byte) string {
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
				Remedy: "let it keep the certificate of ours, which all trust: add --except " + keepsOurs(m) +
					" and --reason to `csm rotation rollback` or `resume`; or go on to the end"})
		}
	}
	return out
}

// trustedBefore checks that every member would accept the restored leaves. A member that joined after the take-over may
// never have trusted the old CA. The claiming node's own leaf is not checked, because it is about to be replaced.
func trustedBefore(v View, who string) []Reason {
	if v.Kind != Takeover {
		return nil
	}
	return members(func(_ View, m Member) *Reason {
		for _, s := range m.Stores {
			switch {
			case s.LacksBefore != "":
				return &Reason{Message: "store " + s.Name + ": " + s.LacksBefore,
					Remedy: "put that anchor into its truststore, or take the node out of the ring; else go on to the end"}
			case s.Leaf == phases.Unknown && !s.Moving && m.Up && m.Node != who: // the rollback may be the repair for a node that is cut off
				return &Reason{Message: "store " + s.Name +
					": no neighbour has proved what it serves, so it is not known which truststore it has loaded",
					Remedy: "see `csm why NODE`"}
			}
		}
		return nil
	})(v, who)
}

// rollbackReasons returns the reasons that would refuse a rollback now. Only a take-over that has issued leaves can have any,
// because in other rotations the old CA can sign.
func (g Gates) rollbackReasons(v View) []Reason {
	if v.Kind != Takeover || v.Phase.Undo() || !anyLeaf(v, phases.After) {
		return nil
	}
	return g.Ask(StepTurn, v, "")
}

// minRestoreLifetime is the least remaining lifetime with which agents restore a kept leaf.
const minRestoreLifetime = 7 * 24 * time.Hour

// returnNotes explains before a take-over what its rollback would need.
func returnNotes(nodes []move.Standing) []string {
	out := []string{fmt.Sprintf("the way back: each agent keeps certificate and key of before in its state folder until the retire, and puts them back by a rollback, up to %d days before the certificate's end",
		int(minRestoreLifetime.Hours()/24))}
	for _, n := range nodes {
		for _, s := range n.Stores {
			if s.Theirs && !s.NotAfter.IsZero() {
				out = append(out, fmt.Sprintf("%s: the certificate of store %s ends on %s", short(n.Node), s.Store,
					s.NotAfter.UTC().Format(time.DateOnly)))
			}
		}
	}
	return firstOf(out, 13)
}
