package migration

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/hostnames"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Medusa connects briefly and from a node's own address, so no quiet period sees it. Its loss would show only at the next restore.
// So the agents read medusa.ini, and a gate holds the steps that would stop it.

// medusa is the name of its application, and stands for it in run.Allowed. allClients does not include it.
const medusa = "medusa"

// hasMedusa reports whether an agent has found Medusa on its node. Apply does not read d.reported, so a choice that depends on it
// must go into the Spec.
func (d *draft) hasMedusa() bool {
	return slices.ContainsFunc(d.reported, func(n hostnames.Node) bool { return n.Instance.HasMedusa })
}

// foundApplications returns the tools that get a role and a file without --app.
func (d *draft) foundApplications() []string {
	lacksBundle := func(n hostnames.Node) bool {
		return n.Instance.HasMedusa && !n.Instance.GetMigration().GetDoors().GetMedusa().GetHasBundle()
	}
	if len(d.roleStages()) == 0 || !slices.ContainsFunc(d.reported, lacksBundle) {
		return nil
	}

	// A ring with logins may have a role of that name, which would fail the request that writes the roles.
	hasLogins := func(m *member) bool { return m.Origin.HasLogins() }
	if d.roles == nil && slices.ContainsFunc(d.members, hasLogins) {
		return nil
	}
	return []string{medusa}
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

		if problem, remedy := s.whyBackupsStop(m, found); problem != "" {
			out = append(out, Reason{Code: "backups-would-stop", Node: m.node, Except: medusa, NeedsPerson: true,
				Message: "Medusa on " + resource.Last(m.node) + " " + problem, Remedy: orAllow(remedy, medusa)})
		}
	}
	return out
}

// whyBackupsStop returns an empty problem if the member's Medusa has what the step demands.
func (s step) whyBackupsStop(m *member, found *agentv1.MedusaFacts) (problem, remedy string) {
	file := resource.Last(s.Spec.Cluster) + "-" + medusa
	edit := "unpack " + file + ".zip into a folder DIR on the node, and run `sh DIR/run.sh --edit /etc/medusa/medusa.ini`"
	if !found.IsRead {
		edit += ". The agent must be able to read that file"
	}
	makeFile := ". Without that zip, first run `csm cluster secure " + resource.Last(s.Spec.Cluster) + " --app medusa`"

	if s.at == beforeRetire {
		if found.UsesDefaultRole && s.sparesDefaultRole() {
			return "logs in as cassandra, so its backups would stop", edit + makeFile
		}
		return "", ""
	}

	from, to := s.settingsAt(m, s.from), s.settingsAt(m, s.to)
	demandsMore := s.impact.plaintext || s.impact.certificate || !from.HasLogins() && to.HasLogins()

	switch {
	case demandsMore && !found.HasBundle:
		return "has no bundle, so its backups would stop", edit + makeFile
	case !from.JVM.JMXLogin && to.JVM.JMXLogin && !found.HasJmxLogin:
		return "has no login to JMX, so its backups would be empty",
			edit + ". If that zip has no such login, first run `csm bundle renew " + file + " --jmx --out " + file + ".zip --replace`"
	}
	return "", ""
}
