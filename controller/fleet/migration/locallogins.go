package migration

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/authreads"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// StageLocalLogins sets auth_read_consistency_level in small data centres; package authreads says why. A run has it in
// Spec.Doors, but unlike the doors it concerns only some members.
const StageLocalLogins = "local-logins"

// schemaLocalLogins is the schema number from which decisions see that option.
const schemaLocalLogins = 9960

// hideAuthReads keeps Apply deciding as earlier releases do, until the upgrade is finalized.
func (f *facts) hideAuthReads(ctx context.Context, q state.Querier) (err error) {
	if f.seesAuthReads, err = state.InForce(ctx, q, schemaLocalLogins); err != nil || f.seesAuthReads {
		return err
	}

	for i := range f.nodes {
		reported := proto.CloneOf(f.nodes[i].Migration) // other readers share it
		for _, s := range []*agentv1.TLSSettings{reported.GetFile(), reported.GetRunning()} {
			if s != nil {
				s.AuthReads = ""
			}
		}
		f.nodes[i].Migration = reported
	}
	return nil
}

func (f facts) isInSmallDatacenter(node string) bool {
	return f.datacenterSizes[node] <= authreads.SmallDatacenter
}

// inheritAuthReads gives a new or weakened node of a small data centre the level that the cluster was secured with.
func (f facts) inheritAuthReads(node string, s tlschange.Settings) tlschange.Settings {
	if f.isInSmallDatacenter(node) {
		s.AuthReads = authreads.Inherit(s.AuthReads, f.model.AuthReads)
	}
	return s
}

// exposedMembers returns the members of small data centres that would end with logins that need a quorum.
func (r *run) exposedMembers(f facts) []*member {
	return slices.DeleteFunc(slices.Clone(r.members), func(m *member) bool {
		final := r.settingsAt(m, tlschange.Require)
		return !f.isInSmallDatacenter(m.node) || !final.HasLogins() || !protection.LoginsNeedQuorum(final.AuthReads, f.node(m.node).Version)
	})
}

// whyNoLocalLogins says why CSM cannot change the level of an exposed member, or returns "".
func (f facts) whyNoLocalLogins(m *member) string {
	switch id := resource.Last(m.node); {
	case !f.seesAuthReads:
		return "run `csm system finalize-upgrade --reason ...` first"
	case m.Origin.AuthReads == "":
		return "upgrade the agent of " + id
	case m.Origin.AuthReads != authreads.Default:
		return "cassandra.yaml of " + id + " sets " + authreads.Key + " to " + m.Origin.AuthReads + "; change that to " + authreads.OneReplica
	}
	return ""
}

// chooseLocalLogins reports whether a run with these doors has the stage.
func (c doorChoice) chooseLocalLogins(doors []string) (bool, error) {
	r := *c.plain
	r.Spec.Doors = doors
	exposed := r.exposedMembers(c.facts)
	if len(exposed) == 0 || slices.Contains(c.skip, StageLocalLogins) {
		return false, nil
	}

	isAdded := slices.Contains(r.Spec.Add, StageLocalLogins)
	if !slices.ContainsFunc(exposed, func(m *member) bool { return c.facts.whyNoLocalLogins(m) == "" }) {
		if isAdded {
			return false, fault.New(fault.Refused, "migration-blocked", "CSM cannot add %s", StageLocalLogins).
				Do("%s", c.facts.whyNoLocalLogins(exposed[0]))
		}
		return false, nil
	}

	// A second replica of system_auth alone makes every login need both nodes, so that is worth a restart.
	replicatesFirst := len(c.facts.required) == 0 && r.Secure.runs(StageReplication)
	restartsAnyway := r.needsPass(tlschange.Require) || len(r.newDoors()) > 0
	return isAdded || restartsAnyway || replicatesFirst, nil
}

// planLocalLogins chooses the pass for each member. One that has logins already needs the level from its first restart on.
func (r *run) planLocalLogins(f facts) {
	if !r.closes(StageLocalLogins) {
		return
	}

	for _, m := range r.exposedMembers(f) {
		switch restartsFirst := *r.settingsAt(m, tlschange.Accept) != m.Origin; {
		case f.whyNoLocalLogins(m) != "":
		case restartsFirst && m.Origin.HasLogins():
			m.LocalLoginsFrom = tlschange.Accept
		default:
			m.LocalLoginsFrom = tlschange.Require
		}
	}
}

func (m *member) withLocalLogins(s tlschange.Settings, level int) tlschange.Settings {
	if m != nil && m.LocalLoginsFrom != 0 && level >= m.LocalLoginsFrom {
		s.AuthReads = authreads.OneReplica
	}
	return s
}

// describeLocalLogins returns nothing for a run without the stage, because most rings have no use for it.
func (r *run) describeLocalLogins(level int) []SecureStage {
	if !r.closes(StageLocalLogins) {
		return nil
	}

	v := SecureStage{StageLocalLogins, "keep logins working while one of two nodes is down", "done", backByRestarts}
	if slices.ContainsFunc(r.members, func(m *member) bool { return level < m.LocalLoginsFrom }) {
		v.State = "pending"
	}
	return []SecureStage{v}
}

// model returns the settings from which a repair takes its values. They have OneReplica if any member does.
func (r *run) model() tlschange.Settings {
	model := *r.settingsAt(r.members[0], r.Level)
	for _, m := range r.members {
		level := r.settingsAt(m, r.Level).AuthReads
		model.AuthReads = authreads.Inherit(cmp.Or(model.AuthReads, level), level)
	}
	return model
}
