package migration

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A plan rests on the keyspaces as the agents last read them. They read them again before each restart, so a run can hold
// before it causes an outage that its plan has not named.

// A promise has the losses of data that the plan has named, each as a keyspace and a level.
type promise struct {
	Named []string `json:",omitempty"`
}

// newPromise returns nil if the plan has called its outage unknown.
func (r *run) newPromise(f facts) *promise {
	if !f.asksRing {
		return nil
	}

	p := &promise{}
	for _, m := range r.members {
		losses, isKnown := f.lossesWithout(m)
		if !isKnown {
			return nil
		}
		p.Named = slices.Compact(slices.Sorted(slices.Values(append(p.Named, losses...))))
	}
	return p
}

// lossesWithout returns what the restart of one member costs, in the words of a promise.
func (f facts) lossesWithout(m *member) (losses []string, isKnown bool) {
	outage := f.picture.WithoutLogins().LostWithout(m.node)
	for _, l := range outage.Losses {
		for name := range strings.SplitSeq(l.Keyspace, ", ") {
			losses = append(losses, fmt.Sprintf("%s at %s", name, l.Level))
		}
	}
	return losses, len(outage.Unknown) == 0
}

// unnamedLoss returns a loss that the restart of a member would add to the plan's, or "". The plan has named every restart in a
// small data centre as an outage, and hasLostQuorum judges one that has shrunk.
func (r *run) unnamedLoss(f facts, m *member) string {
	if r.Promise == nil || r.Back {
		return ""
	}
	if f.isInSmallDatacenter(m.node) {
		return ""
	}

	losses, _ := f.lossesWithout(m)
	for _, loss := range slices.Backward(losses) { // the global levels come last, and say the most
		if !slices.Contains(r.Promise.Named, loss) {
			return loss
		}
	}
	return ""
}

// unnamedOutages holds a restart that a new or altered keyspace has turned into an outage.
func (s step) unnamedOutages() []Reason {
	for _, m := range s.subjects {
		if loss := s.unnamedLoss(s.facts, m); loss != "" {
			return []Reason{{Code: "outage-unplanned", NeedsPerson: true,
				Message: fmt.Sprintf("queries on %s can fail while %s restarts, and the plan has not named that", loss, resource.Last(m.node)),
				Remedy:  "give the keyspace three replicas and repair it, or run `csm migration resume --reason ...` to accept the outage"}}
		}
	}
	return nil
}

// giveUpPromise reports whether the run had to. It then holds for no further keyspace.
func (r *run) giveUpPromise(f facts) bool {
	isBroken := slices.ContainsFunc(r.members, func(m *member) bool { return r.unnamedLoss(f, m) != "" })
	if isBroken {
		r.Promise = nil
	}
	return isBroken
}
