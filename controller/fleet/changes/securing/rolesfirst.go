package securing

import (
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A ring that asks for logins gets its roles before its first restart, because that restart could take the only replica of a role
// away. A node without TLS is then reached through its agent.

// needsRelays reports whether the roles of a new run can come first only through the agents.
func (r *run) needsRelays() bool {
	hasLogins := slices.ContainsFunc(r.members, func(m *member) bool { return m.Origin.HasLogins() })
	return hasLogins && len(r.roleStages()) > 0 && !r.allAcceptTLS(0)
}

func (r *run) allAcceptTLS(level int) bool {
	return !slices.ContainsFunc(r.members, func(m *member) bool { return !r.settingsAt(m, level).Client.AcceptsTLS() })
}

// whyNoRelays says what the operator must do before the agents can relay, or returns "".
func (r *run) whyNoRelays(f facts) string {
	for _, m := range r.members {
		if !m.Origin.Client.AcceptsTLS() && !f.node(m.node).Migration.GetCanRelay() {
			return "remove cql.off from agent.yaml on " + resource.Last(m.node)
		}
	}
	return ""
}

// reachesRoles reports whether the controllers can log in to each node at a level.
func (r *run) reachesRoles(level int) bool { return r.Secure.ThroughAgents || r.allAcceptTLS(level) }

// mayRelay reports whether the controllers reach a member through its agent. That ends with the restart that gives it TLS.
func (r *run) mayRelay(m *member) bool {
	if r.Secure == nil || !r.Secure.ThroughAgents || r.Back {
		return false
	}

	hasRestarted := r.Level > nodeconfig.Accept || r.Level == nodeconfig.Accept && m.Done
	return !hasRestarted && !m.Origin.Client.AcceptsTLS()
}

// beginsWithRoles reports whether the run has yet to write the roles of a ring with logins, and restarts no node before that.
func (r *run) beginsWithRoles(f facts) bool {
	if !f.hasLogins || !r.lacksRoles() {
		return false
	}
	return r.firstPass() > 0 && r.reachesRoles(0)
}

// awaitsKeyspaces reports whether no agent has read the keyspaces, but all will have a login for that before the first restart.
func (r *run) awaitsKeyspaces(f facts) bool {
	if !f.topology.LacksKeyspaces() {
		return false
	}

	cannotRead := func(m *member) bool { return !f.node(m.node).Migration.GetCanRelay() } // cql.off
	return r.beginsWithRoles(f) && !slices.ContainsFunc(r.members, cannotRead)
}

// foreseeRacks judges the racks alone while the run awaits the keyspaces. Only plans and estimates use the result: each restart
// is judged by the keyspaces.
func (r *run) foreseeRacks(f facts) facts {
	if r.awaitsKeyspaces(f) {
		f.judgeRacks(f.topology.WithoutKeyspaces())
	}
	return f
}

// inOrderOfWork moves the stages that come before pass 1 to the front.
func (r *run) inOrderOfWork(all []SecureStage) []SecureStage {
	var first, rest []SecureStage
	for _, x := range all {
		if r.Secure.ThroughAgents && (x.Name == StageReplication || x.Name == StageSuperuser) {
			first = append(first, x)
		} else {
			rest = append(rest, x)
		}
	}
	return append(first, rest...)
}

// adviseOnRoles tells the operator of a ring with logins when CSM writes the roles, and what it needs for that.
func (d *draft) adviseOnRoles(a *advice) {
	if d.isLive() || !d.needsRelays() {
		return
	}

	if d.Secure.ThroughAgents {
		a.note("CSM writes the roles before pass 1, as a superuser; give `--superuser ROLE --password-file FILE` unless cassandra has " +
			"its default password. The password reaches a node only through its agent, over TLS")
	} else if !d.Secure.Alone {
		a.warn("CSM can replicate system_auth only after pass 1; with fewer than three replicas, logins fail during that pass. "+
			"To replicate it first, %s", d.whyNoRelays(d.facts))
	}
}
