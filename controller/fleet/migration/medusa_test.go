package migration

import (
	"testing"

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
		if _, err := (facts{rules: rules{isRelease13: isRelease13}}).networkOf(medusa); (err == nil) != isRelease13 {
			t.Errorf("release 1.3 in force: %t; got %v", isRelease13, err)
		}
	}
}

func TestFindingMedusaGivesItARole(t *testing.T) {
	ask := func(roles *RingRoles) func(*scene) any {
		return func(s *scene) any {
			n := s.node("a").Migration
			reported := []hostnames.Node{{Instance: &agentv1.InstanceFacts{HasMedusa: n.Doors.Medusa != nil, Migration: n}}}
			return (&draft{run: s.run, facts: s.facts, reported: reported, roles: roles}).foundApplications()
		}
	}
	stock := withMedusa(&agentv1.MedusaFacts{IsRead: true})

	r := inPass(t, 0, ask(nil))
	r.gives("[medusa]", "an open ring", stock)
	r.gives("[]", "no Medusa")
	r.gives("[]", "it has a bundle", withMedusa(&agentv1.MedusaFacts{HasBundle: true}))
	r.gives("[]", "no roles are written", stock, skipping(stageNames(func(x *stage) bool { return x.writesRoles })...))
	r.gives("[]", "unknown roles", stock, fromOrigin(requireLogins))
	inPass(t, 0, ask(&RingRoles{})).gives("[medusa]", "known roles", stock, fromOrigin(requireLogins))
}
