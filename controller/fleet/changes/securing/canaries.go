package securing

import (
	"maps"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// In the pass that turns on logins, one node of each data centre goes first. One quiet period then watches all of them.

// datacenters sorts the members of each data centre by whether they ask for logins yet. It leaves Next empty.
func (r *run) datacenters(f facts) map[string]canaryDatacenter {
	all := map[string]canaryDatacenter{}
	for _, m := range r.members {
		name := f.node(m.node).Datacenter
		d := all[name]
		hasRestarted := m.Done && r.Level == nodeconfig.Require
		if hasRestarted || m.Origin.HasLogins() {
			d.Canaries = append(d.Canaries, m.node)
		} else {
			d.Open = append(d.Open, m.node)
		}
		all[name] = d
	}
	return all
}

// nextCanary returns nil unless a data centre still needs its canary. The only node of a data centre comes last, because the
// other canaries may show that its clients have passwords.
func (r *run) nextCanary(f facts, order []*member) (single *member) {
	if !r.turnsOn(StageLogins) {
		return nil
	}

	all := r.datacenters(f)
	for _, m := range order {
		switch d := all[f.node(m.node).Datacenter]; {
		case len(d.Canaries) > 0:
		case len(d.Open) > 1:
			return m
		case single == nil:
			single = m
		}
	}
	return single
}

// podsGoFirst reports whether pods must get their logins before any host, so that the watch of the canaries sees their roles too.
func (r *run) podsGoFirst(f facts) bool {
	return r.isAddingLogins() && slices.ContainsFunc(r.members, f.needsPatch)
}

// planCanary asks for a quiet period while a data centre's first node asks for logins, or before its only node does.
func (s step) planCanary(w *watch) {
	next := s.node(s.subjects[0].node)
	w.before = resource.Last(next.Node) + " asks for logins"
	if !s.addsLogins() {
		return
	}

	all := s.datacenters(s.facts)
	d := all[next.Datacenter]
	w.hasCanary = len(d.Canaries) > 0
	isAtOtherStage := func(name string) bool { return len(all[name].Canaries) > 0 != w.hasCanary }
	w.datacenters = slices.DeleteFunc(slices.Sorted(maps.Keys(all)), isAtOtherStage)

	var isCleared bool
	if w.hasCanary {
		isCleared = s.hasWatchedCanary(next.Datacenter)
	} else {
		isCleared = slices.Contains(s.Secure.Cleared, next.Datacenter) || s.lastPassHasWatch()
	}

	needsWatch := w.hasCanary || len(d.Open) == 1
	if needsWatch && !isCleared {
		w.period = s.Spec.Quiet
	}
}

// lastPassHasWatch reports whether a quiet period precedes the pass that turns on logins. It shows all that an open node can show.
func (r *run) lastPassHasWatch() bool {
	isWaived := r.Level == nodeconfig.Require && slices.Contains(r.Excused, allClients)
	return !isWaived && r.impactOnClients(r.members, nodeconfig.Encrypt, nodeconfig.Require) != clientImpact{}
}

func (r *run) hasWatchedCanary(datacenter string) bool {
	return slices.Contains(r.Secure.Canaries, datacenter) && slices.Contains(r.Secure.Cleared, datacenter)
}

// noteCanaries begins the quiet period again for a new canary.
func (s step) noteCanaries() {
	for _, name := range s.watch.datacenters {
		if !s.watch.hasCanary || slices.Contains(s.Secure.Canaries, name) {
			continue
		}

		s.Secure.Canaries, s.Watched, s.Listed = append(s.Secure.Canaries, name), 0, 0

		// A watch from before the canary has seen no login.
		s.Secure.Cleared = slices.DeleteFunc(s.Secure.Cleared, func(x string) bool { return x == name })
	}
}

func (s step) noteCleared() {
	for _, name := range s.watch.datacenters {
		if !slices.Contains(s.Secure.Cleared, name) {
			s.Secure.Cleared = append(s.Secure.Cleared, name)
		}
	}
}

// hasSeenAllRoles reports whether a canary has shown the clients' roles in each data centre.
func (r *run) hasSeenAllRoles(f facts) bool {
	for _, n := range f.nodes {
		if !r.hasWatchedCanary(n.Datacenter) {
			return false
		}
	}
	return true
}
