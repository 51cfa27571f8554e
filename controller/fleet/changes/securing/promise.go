package securing

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
)

// A plan rests on the keyspaces as the agents last read them. They read them again before each restart, so a run can hold
// before it causes an outage that its plan has not named.

// A promise has the losses of data that the plan has named, each as a keyspace and a level.
type promise struct {
	Named []string `json:",omitempty"`
	// NeedsKeyspaces is true if the plan knew none, and has said that the run checks them before it restarts a node.
	NeedsKeyspaces bool `json:",omitempty"`
}

// newPromise returns nil if the plan has called its outage unknown.
func (r *run) newPromise(f facts) *promise {
	if r.awaitsKeyspaces(f) {
		return &promise{NeedsKeyspaces: true}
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

// namedOutage is what the operator accepts with a plan, without its words. The plan's hash covers it. Otherwise a loss that
// CSM learns between plan and start would count as named, and the run would not hold before it.
type namedOutage struct {
	IsUnknown bool
	Losses    []string
	Logins    bool
	// Small are the members of small data centres.
	Small []string
}

func (r *run) namedOutage(f facts, passes []PlannedPass) namedOutage {
	named := namedOutage{IsUnknown: true, Logins: r.namesLoginOutage(f, passes)}
	if p := r.newPromise(f); p != nil {
		named.IsUnknown, named.Losses = false, p.Named
	}

	for _, m := range r.members {
		if f.isInSmallDatacenter(m.node) {
			named.Small = append(named.Small, m.node)
		}
	}
	return named
}

// promiseQuorum marks the members whose data centre the plan has not called small. Like the plan, it counts the nodes that are down.
func (r *run) promiseQuorum(f facts) {
	for _, m := range r.members {
		m.KeepsQuorum = !f.isInSmallDatacenter(m.node)
	}
}

// lossesWithout returns what the restart of one member costs, in the words of a promise.
func (f facts) lossesWithout(m *member) (losses []string, isKnown bool) {
	outage := f.topology.WithoutLogins().LostWithout(m.node)
	for _, l := range outage.Losses {
		for _, name := range f.topology.PartsOf(l) {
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
			return []Reason{{Code: "outage-unplanned", NeedsPerson: true, Cause: cause.Cause{Code: cause.QueriesFail, Node: m.node, Name: loss}}}
		}
	}
	return nil
}

// whyUnchecked says why the run cannot check the restart of a member as its plan has said, or returns "".
func (r *run) whyUnchecked(f facts, m *member) string {
	if r.Promise == nil || !r.Promise.NeedsKeyspaces {
		return ""
	}
	if !r.judgesOutageOf(f, m) {
		return ""
	}
	if unknown := f.topology.LostWithout(m.node).Unknown; len(unknown) > 0 {
		return unknown[0]
	}
	return ""
}

// judgesOutageOf reports whether the restart of a member is checked against the outage that the plan has named.
//
// It is false while the run has yet to write the roles of a ring with logins. That step adds the replicas of system_auth, and gives
// the agents the login with which they read the keyspaces. An earlier check would report an outage that the run prevents before its
// first restart.
func (r *run) judgesOutageOf(f facts, m *member) bool {
	if r.Back {
		return false
	}
	if f.isInSmallDatacenter(m.node) { // the plan has named that outage
		return false
	}
	return !r.beginsWithRoles(f)
}

// unreadKeyspaces holds the restarts until an agent has used its new login to read the keyspaces. The plan knew none, and so has
// named no loss. Without this wait, a restart could take the only replica of a keyspace away unannounced.
func (s step) unreadKeyspaces() []Reason {
	for _, m := range s.subjects {
		if why := s.whyUnchecked(s.facts, m); why != "" {
			return []Reason{{Code: "outage-unknown", Cause: cause.Cause{Code: cause.OutageUnknown, Detail: why}}}
		}
	}
	return nil
}

// namesLoginOutage reports whether a plan with these passes says that logins can fail outside the small data centres.
func (r *run) namesLoginOutage(f facts, passes []PlannedPass) bool {
	outage := r.loginOutages(f)
	for _, pass := range passes {
		for _, n := range pass.Nodes {
			if n.NoRestart || f.isInSmallDatacenter(n.Node) {
				continue
			}
			if outage(r.member(n.Node), pass.Number) != "" {
				return true
			}
		}
	}
	return false
}

// stopsLogins reports whether the restart of a member would break the plan's word on logins.
func (r *run) stopsLogins(f facts, m *member) bool {
	if !r.KeepsLogins || !r.judgesOutageOf(f, m) {
		return false
	}
	return r.usesLogins(f, r.Level) && f.topology.LoginOutage(m.node, r.roleReadLevel(f, m, r.Level)) != ""
}

// lostLogins holds a restart that would leave too few replicas of system_auth for logins, if the plan has said that logins keep
// working. It needs new answers from the agents, because the run itself may just have changed the replication.
func (s step) lostLogins() []Reason {
	for _, m := range s.subjects {
		if s.stopsLogins(s.facts, m) {
			return []Reason{{Code: "outage-unplanned", NeedsPerson: true, Cause: cause.Cause{Code: cause.LoginsFail, Node: m.node}}}
		}
	}
	return nil
}

// giveUpPromise reports whether the run had to. It gives up data or logins, in the order of the gates, so that the operator
// accepts only what a wait has named.
func (r *run) giveUpPromise(f facts) bool {
	losesData := func(m *member) bool { return r.unnamedLoss(f, m) != "" || r.whyUnchecked(f, m) != "" }

	switch {
	case slices.ContainsFunc(r.members, losesData):
		r.Promise = nil
	case slices.ContainsFunc(r.members, func(m *member) bool { return r.stopsLogins(f, m) }):
		r.KeepsLogins = false
	default:
		return false
	}
	return true
}
