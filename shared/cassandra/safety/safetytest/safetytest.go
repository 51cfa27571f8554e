// Package safetytest has one example of each weakness, so that the tests of all views expect the same verdict for it.
package safetytest

import (
	"crypto/tls"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
)

// Weakness makes a sound node fail one rule.
type Weakness struct {
	Rule, Level string
	// Verdict is the text after the name of the cluster or node.
	Verdict string
	// Report changes what the agent reports.
	Report func(*agentv1.InstanceFacts)
	// Settings are the changed lines of cassandra.yaml, by their names in system_views.settings. TLS changes the CQL port.
	// A weakness with neither needs JMX, roles or the process.
	Settings map[string]string
	TLS      func(*tls.Config)
}

// Weaknesses has an entry for each of safety.Rules.
var Weaknesses = []Weakness{
	{Rule: "node-internode-encrypted", Level: safety.NotSafe, Verdict: "is not safe: a node allows plaintext internode traffic",
		Report:   func(i *agentv1.InstanceFacts) { i.Observation.Settings.InternodeOptional = true },
		Settings: map[string]string{cql.ServerOptions + "optional": "true"}},

	{Rule: safety.DefaultPassword, Level: safety.NotSafe, Verdict: "is not safe: the role cassandra still has the default password",
		Report: func(i *agentv1.InstanceFacts) {
			i.Migration.Proofs.Proofs[0].Result = agentv1.ProtectionResult_PROTECTION_RESULT_LOST
		}},

	{Rule: "node-ports-closed", Level: safety.NotSafe, Verdict: "is not safe: a port gives control of a node without a login",
		Report: OpenJolokia},

	{Rule: "node-authentication", Level: safety.NotSafe, Verdict: "is not safe: anyone who can reach it can read and change all its data",
		Report:   func(i *agentv1.InstanceFacts) { i.Observation.AnonymousSession = new(true) },
		Settings: map[string]string{"authenticator": nodeconfig.NoLogins}},

	{Rule: "node-client-encrypted", Level: safety.AtRisk, Verdict: "is at risk: a node accepts plaintext CQL",
		Report:   func(i *agentv1.InstanceFacts) { changeCQL(i, func(r *probe.Result) { r.Encryption = probe.Optional }) },
		Settings: map[string]string{cql.ClientOptions + "optional": "true"}},

	{Rule: "node-internode-authenticated", Level: safety.AtRisk, Verdict: "is at risk: a node accepts peers without a certificate",
		Report:   func(i *agentv1.InstanceFacts) { i.Observation.Settings.InternodeClientAuth = false },
		Settings: map[string]string{cql.ServerOptions + "require_client_auth": "false"}},

	{Rule: "node-jmx-protected", Level: safety.AtRisk, Verdict: "is at risk: remote JMX lacks encryption or authentication",
		Report: func(i *agentv1.InstanceFacts) { i.Jmx.Remote = true }},

	{Rule: "node-authorization", Level: safety.AtRisk, Verdict: "is at risk: a node lets every role do everything",
		Report:   func(i *agentv1.InstanceFacts) { i.Observation.Settings.Authorizer = nodeconfig.NoPermissions },
		Settings: map[string]string{"authorizer": nodeconfig.NoPermissions}},

	{Rule: "node-internode-nodes-only", Level: safety.AtRisk,
		Verdict: "is at risk: an application's certificate opens the internode port, which gives all data without a login",
		Report: func(i *agentv1.InstanceFacts) {
			i.Findings = append(i.Findings, &agentv1.Finding{Code: "internode-accepts-applications", Severity: "warning"})
		}},

	{Rule: "endpoint-protocols", Level: safety.AtRisk, Verdict: "is at risk: a port accepts a version before TLS 1.2",
		Report: func(i *agentv1.InstanceFacts) {
			changeCQL(i, func(r *probe.Result) { r.Protocols = []string{"TLS 1.1"} })
		},
		TLS: func(c *tls.Config) {
			c.MinVersion, c.CipherSuites = tls.VersionTLS11, append(c.CipherSuites, tls.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA)
		}},

	{Rule: "endpoint-suites", Level: safety.AtRisk, Verdict: "is at risk: a port accepts weak cipher suites",
		Report: func(i *agentv1.InstanceFacts) {
			changeCQL(i, func(r *probe.Result) { r.WeakSuites = []string{"TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA"} })
		},
		TLS: func(c *tls.Config) { c.CipherSuites = append(c.CipherSuites, tls.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA) }},
}

// OpenJolokia adds the port 8778, which obeys anyone.
func OpenJolokia(i *agentv1.InstanceFacts) {
	i.Migration.Doors.Listeners.Listeners = []*agentv1.Listener{{Port: 8778, Service: "jolokia", Access: "open"}}
}

func changeCQL(i *agentv1.InstanceFacts, change func(*probe.Result)) {
	port := i.Observation.Ports[0]
	r := probe.Unpack(port.Result)
	change(&r)
	port.Result = probe.Pack(r)
}

// MakeSound gives a report all that a good verdict needs. The node asks clients for a login, but for no certificate.
func MakeSound(i *agentv1.InstanceFacts, now time.Time) *agentv1.InstanceFacts {
	port := func(address string, service probe.Service, clientAuth string) *agentv1.ObservedPort {
		return &agentv1.ObservedPort{Address: address, Result: probe.Pack(probe.Result{Service: service, Encryption: probe.TLS,
			ClientAuth: clientAuth, Protocols: []string{"TLS 1.3"}, KeyExchange: "X25519", Exhaustive: true})}
	}

	i.Running, i.Jmx = true, &agentv1.JMXFacts{Seen: true, Port: 7199}
	i.Observation = &agentv1.Observation{Time: timestamppb.New(now), AnonymousSession: new(false),
		Ports: []*agentv1.ObservedPort{port("10.0.0.1:9042", probe.CQL, ""), port("10.0.0.1:7000", probe.Internode, "required")},
		Settings: &agentv1.SecuritySettings{Authenticator: nodeconfig.Passwords, Authorizer: nodeconfig.Permissions,
			InternodeEncryption: "all", InternodeClientAuth: true, ClientEnabled: true, ClientAuth: "false"}}

	refused := &agentv1.ProtectionProof{Name: nodeconfig.NoDefaultPassword, Time: timestamppb.New(now),
		Result: agentv1.ProtectionResult_PROTECTION_RESULT_KEPT}
	i.Migration = &agentv1.MigrationFacts{Proofs: &agentv1.ProtectionProofs{Proofs: []*agentv1.ProtectionProof{refused}}}
	i.Migration.Doors = &agentv1.DoorFacts{Listeners: &agentv1.ListenerFacts{}}
	return i
}
