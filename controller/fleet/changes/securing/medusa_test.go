package securing

import (
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/hostnames"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

func withMedusa(found *agentv1.MedusaFacts) change {
	return onNodes("a", func(n *storeupdate.NodeStatus) { n.Migration.Doors.Medusa = found })
}

func fromOrigin(edit func(*settings)) change {
	return func(s *scene) {
		for _, m := range s.members {
			edit(&m.Origin)
		}
	}
}

func TestNoStepStopsMedusasBackups(t *testing.T) {
	const held = "backups-would-stop"
	stock, bundled := withMedusa(&agentv1.MedusaFacts{IsRead: true}), withMedusa(&agentv1.MedusaFacts{IsRead: true, HasBundle: true})
	jmxLogin := func(s *scene) { s.Spec.OptionalStages = []string{nodeconfig.JMXLogin} }
	hadTLS := fromOrigin(func(s *settings) { *s = s.After(nodeconfig.Require, false) })
	hadLogins := fromOrigin(requireLogins)

	r := inPass(t, nodeconfig.Require, gateAt(beforePass, step.stoppedBackups))
	r.gives("", "no Medusa")
	r.gives(held, "no bundle", stock)
	r.gives(held, "an unread file", withMedusa(&agentv1.MedusaFacts{}))
	r.gives("", "a bundle", bundled)
	r.gives("", "it is allowed", stock, allowing(medusa))
	r.gives(held, "only all other clients are allowed", stock, allowing(allClients))
	r.gives("", "with controllers of 1.2", stock, before13)
	r.gives("", "the way back", stock, goingBack)
	r.gives("", "another goal", stock, func(s *scene) { s.Secure, s.Spec.Goal = nil, MutualTLS })

	r.gives(held, "only TLS is new", stock, hadLogins, skipping(StageClientCertificates))
	r.gives(held, "only certificates are new", stock, hadTLS, hadLogins, fromOrigin(func(s *settings) { s.Client.ClientAuth = "false" }))
	r.gives(held, "only logins are new", stock, hadTLS)
	r.gives("", "nothing is new for clients", stock, hadTLS, hadLogins)
	r.gives("", "no logins, before or after", stock, hadTLS, skipping(StageLogins))

	r.gives(held, "no login to JMX", bundled, jmxLogin)
	r.gives("", "a login to JMX", withMedusa(&agentv1.MedusaFacts{IsRead: true, HasBundle: true, HasJmxLogin: true}), jmxLogin)
	r.gives("", "JMX had its login", bundled, jmxLogin, fromOrigin(func(s *settings) { s.JVM.JMXLogin = true }))

	r.gives(held, "the agent has no files yet", withMedusa(&agentv1.MedusaFacts{IsRead: true, AgentServes: true}))
	r.gives("", "the agent adds the login to JMX", withMedusa(&agentv1.MedusaFacts{IsRead: true, HasBundle: true, AgentServes: true}), jmxLogin)

	inPass(t, nodeconfig.Encrypt, r.ask).gives("", "an earlier pass", stock)
	inPass(t, nodeconfig.Require, gateAt(beforeEdit, step.stoppedBackups)).gives(held, "within the pass", stock)

	asCassandra := withMedusa(&agentv1.MedusaFacts{IsRead: true, UsesDefaultRole: true})
	r = inPass(t, nodeconfig.Require, gateAt(beforeRetire, step.stoppedBackups))
	r.gives(held, "it logs in as cassandra", asCassandra)
	r.gives("", "it has another role", stock)
	r.gives("", "cassandra stays", asCassandra, skipping(StageRetire))
	r.gives(held, "its node has no more step", asCassandra, done("a"))
	r.gives("", "the way back", asCassandra, goingBack)

	r = inPass(t, nodeconfig.Require, func(s *scene) any {
		return codes(s.newStep(s.facts, beforeEdit, s.some("a"), nodeconfig.Encrypt, nodeconfig.Require).stoppedBackups())
	}, stock)
	r.gives(held, "a step that demands more")
	r.gives("", "never holds the way back", goingBack)
}

func TestAHeldBackupNeedsAPersonUnlessTheAgentIsAtWork(t *testing.T) {
	r := inPass(t, nodeconfig.Require, func(s *scene) any { return s.step(beforePass, "a").stoppedBackups()[0].NeedsPerson })
	r.gives(false, "the agent serves it", withMedusa(&agentv1.MedusaFacts{IsRead: true, AgentServes: true}))
	r.gives(true, "the agent has failed", withMedusa(&agentv1.MedusaFacts{IsRead: true, AgentServes: true, Problem: "the disk is full"}))
	r.gives(true, "the agent leaves it alone", withMedusa(&agentv1.MedusaFacts{IsRead: true}))
}

// draftOf returns the plan of a scene whose nodes have reported.
func draftOf(s *scene, roles *RingRoles) *draft {
	d := &draft{run: s.run, facts: s.facts, roles: roles}
	for _, n := range s.nodes {
		d.reported = append(d.reported, hostnames.Host{Instance: &agentv1.InstanceFacts{HasMedusa: n.Migration.Doors.Medusa != nil, Migration: n.Migration}})
	}
	return d
}

func medusaOnB(found *agentv1.MedusaFacts) change {
	return onNodes("b", func(n *storeupdate.NodeStatus) { n.Migration.Doors.Medusa = found })
}

func TestAgentsServeMedusaOnlyIfEachOneDoes(t *testing.T) {
	served := withMedusa(&agentv1.MedusaFacts{AgentServes: true})

	r := inPass(t, 0, func(s *scene) any { return draftOf(s, nil).agentsServeMedusa() })
	r.gives(true, "one node has it", served)
	r.gives(false, "no node has it")
	r.gives(false, "another agent does not serve it", served, medusaOnB(&agentv1.MedusaFacts{}))
	r.gives(false, "with controllers of 1.2", served, before13)
}

func TestWhenAClusterHasTheRolesForMedusasBundle(t *testing.T) {
	written := &run{Secure: &securing{RolesWritten: true}}
	withLogins := Secured{HasRoles: true, HasLogins: true}

	for name, c := range map[string]struct {
		newestFirst []*run
		want        Secured
	}{
		"no run":              {},
		"the roles are there": {[]*run{written}, withLogins},
		"they are to come":    {[]*run{{Secure: &securing{}}}, Secured{}},
		"the run has ended":   {[]*run{{Secure: &securing{}, State: Done}}, withLogins},
		"it adds no logins":   {[]*run{{Secure: &securing{Skipped: []string{StageLogins}}}}, Secured{HasRoles: true}},
		"it goes back":        {[]*run{{Secure: written.Secure, Back: true}}, Secured{}},
		"a restart came next": {[]*run{{State: Done}, written}, withLogins},
	} {
		if got := securedBy(c.newestFirst); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}

func TestOnlyFinalizedControllersTakeMedusaAsAClient(t *testing.T) {
	for _, isRelease13 := range []bool{false, true} {
		if _, err := (facts{isRelease13: isRelease13}).networkOf(medusa); (err == nil) != isRelease13 {
			t.Errorf("release 1.3 in force: %t; got %v", isRelease13, err)
		}
	}
}

func TestFindingMedusaGivesItARole(t *testing.T) {
	ask := func(roles *RingRoles) func(*scene) any {
		return func(s *scene) any { return fmt.Sprint(draftOf(s, roles).foundApplications()) }
	}
	stock, served := withMedusa(&agentv1.MedusaFacts{IsRead: true}), withMedusa(&agentv1.MedusaFacts{IsRead: true, AgentServes: true})
	noRoles := skipping(stageNames(func(x *stage) bool { return x.writesRoles })...)
	const withFile, onlyRole, nothing = "[medusa] []", "[] [medusa]", "[] []"

	r := inPass(t, 0, ask(nil))
	r.gives(withFile, "an open ring", stock)
	r.gives(onlyRole, "its agent serves it", served)
	r.gives(withFile, "with controllers of 1.2", served, before13)
	r.gives(nothing, "it keeps its login", withMedusa(&agentv1.MedusaFacts{IsRead: true, AgentServes: true, KeepsLogin: true}))
	r.gives(nothing, "no Medusa")
	r.gives(nothing, "it has a bundle", withMedusa(&agentv1.MedusaFacts{HasBundle: true}))
	r.gives(nothing, "no roles are written", stock, noRoles)
	r.gives(nothing, "unknown roles", stock, fromOrigin(requireLogins))
	r.gives(onlyRole, "only another node's keeps its login", served, medusaOnB(&agentv1.MedusaFacts{AgentServes: true, KeepsLogin: true}))
	r.gives(withFile, "only another node's is served", stock, medusaOnB(&agentv1.MedusaFacts{AgentServes: true}))
	r.gives(nothing, "it is served, but no roles are written", served, noRoles)
	inPass(t, 0, ask(&RingRoles{})).gives(nothing, "CSM has no superuser to add a role", served, noRoles)
	inPass(t, 0, ask(&RingRoles{})).gives(withFile, "known roles", stock, fromOrigin(requireLogins))
	inPass(t, 0, ask(&RingRoles{HasOwnSuperuser: true})).gives(onlyRole, "a secured ring", served, noRoles)
}

func TestAHeldBackupSaysWhoGivesMedusaItsFiles(t *testing.T) {
	for want, found := range map[cause.Code]*agentv1.MedusaFacts{
		cause.MedusaServed:    {IsRead: true, AgentServes: true},
		cause.MedusaRetried:   {IsRead: true, AgentServes: true, Problem: "the disk is full"},
		cause.MedusaUnread:    {Problem: "permission denied"},
		cause.MedusaNotServed: {IsRead: true, Problem: "it has other certificates"},
		cause.MedusaByHand:    {IsRead: true},
	} {
		if got := medusaCase(found); got != want {
			t.Errorf("%v: got %s, want %s", found, got, want)
		}
	}
}
