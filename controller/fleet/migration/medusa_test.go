package migration

import (
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/hostnames"
	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

func withMedusa(found *agentv1.MedusaFacts) change {
	return onNodes("a", func(n *move.Standing) { n.Migration.Doors.Medusa = found })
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
	jmxLogin := func(s *scene) { s.Spec.Doors = []string{tlschange.JMXLogin} }
	hadTLS := fromOrigin(func(s *settings) { *s = s.After(tlschange.Require, false) })
	hadLogins := fromOrigin(requireLogins)

	r := inPass(t, tlschange.Require, gateAt(beforePass, step.stoppedBackups))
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

	inPass(t, tlschange.Encrypt, r.ask).gives("", "an earlier pass", stock)
	inPass(t, tlschange.Require, gateAt(beforeEdit, step.stoppedBackups)).gives(held, "within the pass", stock)

	asCassandra := withMedusa(&agentv1.MedusaFacts{IsRead: true, UsesDefaultRole: true})
	r = inPass(t, tlschange.Require, gateAt(beforeRetire, step.stoppedBackups))
	r.gives(held, "it logs in as cassandra", asCassandra)
	r.gives("", "it has another role", stock)
	r.gives("", "cassandra stays", asCassandra, skipping(StageRetire))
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
		return func(s *scene) any {
			n := s.node("a").Migration
			reported := []hostnames.Node{{Instance: &agentv1.InstanceFacts{HasMedusa: n.Doors.Medusa != nil, Migration: n}}}
			return fmt.Sprint((&draft{run: s.run, facts: s.facts, reported: reported, roles: roles}).foundApplications())
		}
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
