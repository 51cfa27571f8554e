package securing

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Medusa connects briefly and from a node's own address, so no quiet period sees it. Its loss would show only at the next restore.
// So the agents read medusa.ini, and a gate holds the steps that would stop it.

// medusa is the name of its application, and stands for it in run.Allowed. allClients does not include it.
const medusa = "medusa"

// hasMedusa reports whether an agent has found Medusa on its node. Apply does not read d.reported, so a choice that depends on it
// must go into the Spec.
func (d *draft) hasMedusa() bool {
	return slices.ContainsFunc(d.reported, func(n hostnames.Host) bool { return n.Instance.HasMedusa })
}

// agentsServeMedusa reports whether Medusa is found, and needs no step by hand on any node.
func (d *draft) agentsServeMedusa() bool {
	return d.isRelease13 && d.hasMedusa() && !slices.ContainsFunc(d.reported, func(n hostnames.Host) bool {
		return n.Instance.HasMedusa && !n.Instance.GetMigration().GetDoors().GetMedusa().GetAgentServes()
	})
}

// foundApplications returns the tools that get a role without --app. Agents give byAgents their files, and the others get a zip.
func (d *draft) foundApplications() (withFiles, byAgents []string) {
	var needsRole, needsFile bool
	for _, n := range d.reported {
		found := n.Instance.GetMigration().GetDoors().GetMedusa()
		if !n.Instance.HasMedusa || found.GetHasBundle() {
			continue
		}

		isServed := d.isRelease13 && found.GetAgentServes()
		needsRole, needsFile = needsRole || !isServed || !found.KeepsLogin, needsFile || !isServed
	}

	switch {
	case !needsRole:
		return nil, nil
	case needsFile && d.writesNewRoles():
		return []string{medusa}, nil
	case !needsFile && (len(d.roleStages()) > 0 || d.canAddRole()): // a Medusa with a role of that name would keep its login
		return nil, []string{medusa}
	}
	return nil, nil
}

// writesNewRoles is false for a ring with logins and unknown roles. It may have a role of that name, which would fail the request.
func (d *draft) writesNewRoles() bool {
	hasLogins := func(m *member) bool { return m.Origin.HasLogins() }
	return len(d.roleStages()) > 0 && (d.roles != nil || !slices.ContainsFunc(d.members, hasLogins))
}

// canAddRole reports whether a secured ring can get a role without a password of the operator's.
func (d *draft) canAddRole() bool { return d.roles != nil && d.roles.HasOwnSuperuser }

// Secured says how far `csm cluster secure` has taken a cluster. A run that goes back does not count.
type Secured struct {
	// HasRoles is true once a run has written its roles, or if it writes none. HasLogins is true if it has or gets logins.
	HasRoles, HasLogins bool
}

// ReadSecured tells when agents may get bundles for Medusa. A bundle from before the roles would lack its login.
func ReadSecured(ctx context.Context, q state.Querier, cluster string) (Secured, error) {
	runs, err := readBareRuns(ctx, q, `cluster = ?1 AND (end_ms = 0 OR end_ms >= (SELECT created_ms FROM clusters WHERE name = ?1))`, cluster)
	if err != nil {
		return Secured{}, fmt.Errorf("read the migrations of %s: %w", cluster, err)
	}
	return securedBy(runs), nil
}

func securedBy(newestFirst []*run) Secured {
	for _, r := range newestFirst {
		if r.Secure == nil || r.Back {
			continue
		}
		if hasLogins := !r.Secure.skips(StageLogins); r.Secure.RolesWritten || r.State == Done || !hasLogins {
			return Secured{HasRoles: true, HasLogins: hasLogins}
		}
	}
	return Secured{}
}

// stoppedBackups names each node whose Medusa would fail after the step, or would write empty backups.
func (s step) stoppedBackups() (out []Reason) {
	if !s.isRelease13 || s.Secure == nil {
		return nil
	}
	if s.Back || slices.Contains(s.consent(), medusa) {
		return nil
	}

	members := s.changing()
	if s.at == beforeRetire {
		members = s.members
	}

	for _, m := range members {
		found := s.node(m.node).Migration.GetDoors().GetMedusa()
		if found == nil {
			continue
		}

		if problem := s.whyBackupsStop(m, found); problem != "" {
			needsPerson := !found.AgentServes || found.Problem != ""
			out = append(out, Reason{Code: "backups-would-stop", Node: m.node, Except: medusa, NeedsPerson: needsPerson,
				Cause: cause.Cause{Code: problem, Case: medusaCase(found), Node: m.node, Advice: found.Problem, WayOn: cause.AllowClient, Except: medusa}})
		}
	}
	return out
}

// whyBackupsStop returns "" if the member's Medusa has what the step demands.
func (s step) whyBackupsStop(m *member, found *agentv1.MedusaFacts) cause.Code {
	if s.at == beforeRetire {
		if found.UsesDefaultRole && s.sparesDefaultRole() {
			return cause.MedusaUsesDefaultRole
		}
		return ""
	}

	from, to := s.settingsAt(m, s.from), s.settingsAt(m, s.to)
	demandsMore := s.impact.plaintext || s.impact.certificate || !from.HasLogins() && to.HasLogins()

	switch {
	case demandsMore && !found.HasBundle:
		return cause.MedusaLacksBundle
	case !from.JVM.JMXLogin && to.JVM.JMXLogin && !found.HasJmxLogin && !found.AgentServes:
		return cause.MedusaLacksJMXLogin
	}
	return ""
}

// medusaCase says whether the agent gives Medusa its files, and else why an operator must.
func medusaCase(found *agentv1.MedusaFacts) cause.Code {
	switch {
	case found.AgentServes && found.Problem == "":
		return cause.MedusaServed
	case found.AgentServes:
		return cause.MedusaRetried
	case !found.IsRead:
		return cause.MedusaUnread
	case found.Problem != "":
		return cause.MedusaNotServed
	}
	return cause.MedusaByHand
}
