package securing

import (
	"cmp"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The stage StageLocalLogins sets auth_read_consistency_level in small data centres; package authreads says why.
// StageQuorumLogins takes that back in one that has grown.

func (f facts) isInSmallDatacenter(node string) bool {
	return !topology.SparesOne(f.datacenterSizes[node])
}

// requiredOf returns the protections that bind one node.
func (f facts) requiredOf(node string) []string {
	if f.isInSmallDatacenter(node) {
		return f.required
	}
	return protection.OutsideSmallDatacenters(f.required)
}

func (d *draft) hasLocalLogins() bool {
	return slices.ContainsFunc(d.members, func(m *member) bool {
		return d.isInSmallDatacenter(m.node) && m.Origin.AuthReads == authreads.OneReplica
	})
}

// inheritAuthReads gives a new or weakened node of a small data centre the level that the cluster was secured with.
func (f facts) inheritAuthReads(node string, s nodeconfig.Settings) nodeconfig.Settings {
	if f.isInSmallDatacenter(node) {
		s.AuthReads = authreads.Inherit(s.AuthReads, f.model.AuthReads)
	}
	return s
}

// isExposed reports whether a member of a small data centre would end with logins that need a quorum.
func (r *run) isExposed(f facts, m *member) bool {
	if !f.isInSmallDatacenter(m.node) {
		return false
	}

	final := r.settingsAt(m, nodeconfig.Require)
	return final.HasLogins() && protection.LoginsNeedQuorum(final.AuthReads, f.node(m.node).Version)
}

// whyLevelStays says why CSM cannot change the level of an exposed member, or returns "".
func (f facts) whyLevelStays(m *member) string {
	switch id := resource.Last(m.node); {
	case m.Origin.AuthReads == "":
		return "the agent of " + id + " has not reported " + authreads.Key
	case m.Origin.AuthReads != authreads.Default:
		return "cassandra.yaml of " + id + " sets " + authreads.Key + " to " + m.Origin.AuthReads + "; change that to " + authreads.OneReplica
	}
	return ""
}

// whyNoLocalLogins returns "" if CSM can change the level of some exposed member, or if none is exposed.
func (d *draft) whyNoLocalLogins() (why string) {
	for _, m := range d.members {
		if d.localLoginsFrom(d.facts, m) != 0 {
			return ""
		}
		if why == "" && d.isExposed(d.facts, m) {
			why = d.whyLevelStays(m)
		}
	}
	return why
}

// localLoginsAreFree also counts a second replica of system_auth as worth a restart, because it makes every login need both nodes.
func (d *draft) localLoginsAreFree() bool {
	addsOptional := func(x *stage) bool { return slices.Contains(d.chosen, x.name) && !d.allShow(x, 0) }
	restartsAnyway := d.needsPass(nodeconfig.Require) || len(stageNames(addsOptional)) > 0
	return restartsAnyway || len(d.required) == 0 && d.Secure.runs(StageReplication)
}

// localLoginsFrom gives a member that has logins already the level from its first restart on.
func (r *run) localLoginsFrom(f facts, m *member) int {
	switch {
	case !r.isExposed(f, m) || f.whyLevelStays(m) != "":
		return 0
	case m.Origin.HasLogins() && *r.settingsAt(m, nodeconfig.Accept) != m.Origin:
		return nodeconfig.Accept
	}
	return nodeconfig.Require
}

func (d *draft) whyNoQuorumLogins() string {
	if !d.isRelease13 {
		return finalizeFirst
	}
	return ""
}

// hadLocalLogins is false where an operator has chosen the level for a large data centre. CSM changes that only on request.
func (d *draft) hadLocalLogins() bool {
	return d.requires(nodeconfig.LocalLogins) || slices.ContainsFunc(d.history, func(r *run) bool {
		return slices.Contains(r.Spec.OptionalStages, StageLocalLogins)
	})
}

func (r *run) quorumLoginsFrom(f facts, m *member) int {
	if f.isInSmallDatacenter(m.node) || m.Origin.AuthReads != authreads.OneReplica {
		return 0
	}
	return nodeconfig.Require
}

// model returns the settings from which a repair takes its values. They have OneReplica if any member does.
func (r *run) model() nodeconfig.Settings {
	model := *r.settingsAt(r.members[0], r.Level)
	for _, m := range r.members {
		level := r.settingsAt(m, r.Level).AuthReads
		model.AuthReads = authreads.Inherit(cmp.Or(model.AuthReads, level), level)
	}
	return model
}
