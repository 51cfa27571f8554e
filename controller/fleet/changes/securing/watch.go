package securing

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
)

const (
	// maxListingGap is the longest gap in the agents' client lists that does not restart the quiet period. It is long enough for
	// a node's restart or a change of leader.
	maxListingGap = 10 * time.Minute
	// maxLoginDelay is how long the agents may take to use a new login before the run asks for a person.
	maxLoginDelay = 3 * time.Minute
	// maxConnections is the most CQL connections that an agent reads (see agent/survey).
	maxConnections = 10_000
)

// A watch says how the agents must have listed their clients before a step.
type watch struct {
	withTLS bool
	// period is how long, and before names the step for people.
	period time.Duration
	before string
	// isPassive is true if the lists that the agents have sent are enough.
	isPassive bool
	// datacenters are those that a watch before logins serves, and hasCanary is true if a node in each asks for logins already.
	datacenters []string
	hasCanary   bool
}

// planWatch returns nil if no client matters to the step.
func (s step) planWatch() *watch {
	refuses := s.impact != clientImpact{} && !slices.Contains(s.consent(), allClients)
	restricts := s.restrictsAccess() && !slices.Contains(s.Allowed, allClients)
	w := &watch{withTLS: true}

	switch {
	case s.at == beforeRetire && s.sparesDefaultRole():
		w.before = "the role cassandra is retired"
		if !s.hasSeenAllRoles(s.facts) {
			w.period = s.Spec.Quiet
		}
	case s.at == beforePass && refuses:
		w.withTLS, w.period, w.before = s.impact.tls != "", s.Spec.Quiet, fmt.Sprint("pass ", s.position(s.passTo(s.to)))
	case s.at&(beforeEdit|beforePatch) == 0:
		return nil
	case s.at == beforePatch && restricts:
		w.isPassive, w.before = !s.addsLogins(), "the pods ask for logins"
		if s.addsLogins() && s.impactOnClients(s.members, s.from, s.to) == (clientImpact{}) { // or the pass has begun with a watch
			w.period = s.Spec.Quiet
		}
	case restricts:
		s.planCanary(w)
		w.isPassive = w.period == 0 && s.needsNoNewLists(s.facts)
	case refuses:
		w.withTLS, w.isPassive = s.impact.tls != "", s.needsNoNewLists(s.facts)
	default:
		return nil
	}
	return w
}

// keepWatch notes for how long all agents have listed their clients.
func (s step) keepWatch() {
	w, r := s.watch, s.run
	if w == nil {
		return
	}

	s.noteCanaries()
	if w.isPassive {
		return
	}
	if len(s.neededBlindNodes()) > 0 || !r.hasNewAnswers(s.facts) { // a client may hide
		return
	}

	if r.Asked-r.Listed > maxListingGap.Milliseconds() {
		r.Watched = r.Asked
	}
	r.Listed = r.Asked

	if w.period > 0 && len(s.unwatchedClients()) == 0 {
		s.noteCleared()
	}
}

func (s step) hasQuietPeriod() bool { return s.watch != nil && s.watch.period > 0 }

func isQuietPeriod(x Reason) bool { return x.Code == "quiet-period" }

// unwatchedClients holds a step until all agents have listed their clients for the period of its watch.
func (s step) unwatchedClients() []Reason {
	w := s.watch
	if w == nil {
		return nil
	}
	if blind := s.neededBlindNodes(); len(blind) > 0 || w.isPassive {
		return blind
	}

	switch {
	case s.now.Sub(time.UnixMilli(s.Listed)) > maxListingGap:
		return []Reason{checkingReason}
	case s.Listed-s.Watched < w.period.Milliseconds():
		why := cause.Cause{Code: cause.QuietPeriod, Name: exactly(w.period), Detail: w.before, Others: s.historyGap()}
		if why.Others != "" {
			why.Case = cause.HistoryIncomplete
		}
		return []Reason{{Code: "quiet-period", Until: time.UnixMilli(s.Watched).Add(w.period).UTC(), Cause: why}}
	}
	return nil
}

// neededBlindNodes leaves out the nodes whose clients show on the others: those that are down, and those of a rack that is restarting.
func (s step) neededBlindNodes() []Reason {
	inRackTurn := s.at == beforeEdit && s.continuesRack(s.facts, s.subjects)
	blind := slices.DeleteFunc(blindNodes(s.facts, s.watch.withTLS), func(x Reason) bool {
		isRackmate := s.excused[x.Node] && s.shareRack(x.Node, s.Last)
		if inRackTurn && isRackmate {
			return true
		}
		return s.hasStandIn(x.Node)
	})
	if len(blind) == 0 {
		return nil
	}

	// A node that has just restarted could not list its clients while it was down.
	isOther := func(x Reason) bool { return !s.hasJustRestarted(s.facts, x.Node) }
	if s.awaitsFirstAnswers() && !slices.ContainsFunc(blind, isOther) {
		return []Reason{checkingReason}
	}
	if s.awaitsAgentLogins(blind) {
		return []Reason{checkingReason}
	}
	return blind
}

// awaitsAgentLogins reports whether the blind nodes lack only the login that the run has just created for them.
func (s step) awaitsAgentLogins(blind []Reason) bool {
	if s.Secure == nil {
		return false
	}
	if !s.Secure.RolesWritten || s.now.Sub(time.UnixMilli(s.Progress)) > maxLoginDelay {
		return false
	}

	lacksLogin := map[string]bool{}
	for _, l := range s.clients().Looks {
		lacksLogin[l.Node] = l.Reason == "cql-no-login"
	}
	return !slices.ContainsFunc(blind, func(x Reason) bool { return !lacksLogin[x.Node] })
}

// blindNodes returns a reason for each node that cannot list all the clients that a step may cut off.
func blindNodes(f facts, withTLS bool) (out []Reason) {
	for _, l := range f.clients().Looks {
		n, why := f.node(l.Node), cause.Cause{Code: cause.ClientsUnlisted, Node: l.Node, Detail: l.Unseen}
		if n == nil { // it is removed
			continue
		}
		isNew, mayHideClients := !n.Met && !n.Running, withTLS || n.Connections >= maxConnections // an agent reports plaintext clients first

		switch {
		case isNew: // it may need its settings before it can start
			continue
		case !n.Connected:
			why.Case, why.Detail = cause.ListerAway, ""
		case l.Truncated && mayHideClients:
			why.Case, why.Detail = cause.TooManyClients, ""
		case l.Unseen == "":
			continue
		case !n.Running:
			why.Case = cause.ListerStopped
		}
		out = append(out, Reason{Code: "clients-unknown", Node: l.Node, Except: allClients, NeedsPerson: true, Cause: why})
	}
	return out
}
