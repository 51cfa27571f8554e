// Package safety holds the rules that decide whether strangers can reach a cluster's data, and words the verdict.
//
// It is pure, and all three programs link it. The compliance catalog takes these rules from here, so a weakness is declared once
// for `csm examine`, `csm-agent inspect`, the status, the doctor, compliance and the browser. What was not observed is unknown,
// and of two observations that disagree the worse one counts.
package safety

import (
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// The severities of these rules. Lesser ones do not decide a verdict.
const (
	High     = "high"
	Critical = "critical"
)

// The subjects of rules, as in the compliance catalog.
const (
	node     = "node"
	ring     = "ring"
	endpoint = "endpoint"
)

// Rule declares one weakness.
type Rule struct {
	ID, Subject, Severity string
	// Title words the requirement, Problem its failure, and Advice what the operator of a controller does about that.
	Title, Problem, Advice string
	// When selects the subjects that the rule applies to. They must meet all of Needs.
	When, Needs []Need
	// Observe is for a weakness that one fact decides. It reads that fact, the only one of Needs, from an agent's report.
	Observe func(*agentv1.InstanceFacts) (value, known bool)
	Examine Guidance
}

// Guidance is a rule's advice for a person who may have no controller.
type Guidance struct {
	// Topic names the rule in a list of what is unknown.
	Topic string `yaml:"topic"`
	// Fix corrects a failure by hand. FixIf replaces it in some situations, such as OnJMX.
	Fix   string            `yaml:"fix,omitempty"`
	FixIf map[string]string `yaml:"fix_if,omitempty"`
	// Command is the csm command that corrects a failure, without its cluster.
	Command string `yaml:"command,omitempty"`
	// Follows lists the rules whose fix also cures this one. The causes of a cause must precede it.
	Follows []string `yaml:"follows,omitempty,flow"`
	// Staged means that applying the fix in one rolling restart would cut off nodes or clients.
	Staged bool `yaml:"staged,omitempty"`
}

// The situations that need another fix.
const (
	OnJMX         = "jmx"
	Before4       = "before-4"
	SecondCQLPort = "second-cql-port"
	NoOpLogger    = "no-op-logger"
)

// The ID and the topic of the one rule that a cluster's roles can also decide.
const DefaultPassword, DefaultPasswordTopic = "ring-default-password", "default password"

const (
	secure      = "csm cluster secure"
	jmxProperty = "in cassandra-env.sh, set -Dcom.sun.management.jmxremote.ssl.enabled."
)

// Rules lists the weaknesses. Among those of one severity, a verdict names the first.
var Rules = []*Rule{
	{ID: "node-internode-encrypted", Subject: node, Severity: Critical,
		Title:   "Nodes encrypt all internode traffic and refuse plaintext",
		Problem: "A node allows plaintext internode traffic",
		Advice:  "Run `csm cluster secure`. It sets internode_encryption to all and optional to false.",
		Needs:   []Need{is("internode_encryption", "all"), isOff("internode_optional")},
		Examine: Guidance{Topic: "internode settings", Command: secure, Staged: true,
			Fix:   "server_encryption_options: {internode_encryption: all, optional: false, require_client_auth: true}",
			FixIf: map[string]string{Before4: "server_encryption_options: {internode_encryption: all, require_client_auth: true}"}}},

	{ID: DefaultPassword, Subject: ring, Severity: Critical,
		Title:   "The role cassandra cannot log in with its default password",
		Problem: "The role cassandra still has the default password",
		Advice:  "Run `csm cluster secure`, or as another superuser `ALTER ROLE cassandra WITH SUPERUSER = false AND LOGIN = false`.",
		Needs:   []Need{isOff("default_password")},
		Examine: Guidance{Topic: DefaultPasswordTopic, Command: secure, Follows: []string{"node-authentication"},
			Fix: "as another superuser, ALTER ROLE cassandra WITH SUPERUSER = false AND LOGIN = false"}},

	{ID: portsClosed, Subject: node, Severity: Critical,
		Title:   "No further port of a node gives control without a login",
		Problem: "A port gives control of a node without a login",
		Advice:  "See `csm protection list`, which names the port and how to close it.",
		Needs:   []Need{isOff("open_port")},
		Observe: func(i *agentv1.InstanceFacts) (value, known bool) { return portsOf(i).hasOpen() },
		Examine: Guidance{Topic: "further ports", Fix: "on the node, `csm-agent inspect` names the port and how to close it"}},

	{ID: "node-authentication", Subject: node, Severity: High,
		Title:   "Nodes authenticate CQL clients",
		Problem: "A node accepts CQL clients without a login",
		Advice:  "Run `csm cluster secure`. It creates the roles, and sets authenticator to PasswordAuthenticator.",
		Needs:   []Need{isOn("login_required")},
		Examine: Guidance{Topic: "logins", Command: secure, Staged: true,
			Fix: "authenticator: PasswordAuthenticator, authorizer: CassandraAuthorizer; replace the role cassandra"}},

	{ID: "node-client-encrypted", Subject: node, Severity: High,
		Title:   "Nodes encrypt CQL and refuse plaintext",
		Problem: "A node accepts plaintext CQL",
		Advice:  "Run `csm cluster secure`. In client_encryption_options, it sets enabled to true and optional to false.",
		Needs:   []Need{isOn("client_encryption"), isOff("client_optional")},
		Examine: Guidance{Topic: "client encryption", Command: secure, Staged: true,
			Fix:   "client_encryption_options: {enabled: true, optional: false}",
			FixIf: map[string]string{SecondCQLPort: "remove native_transport_port_ssl, so that the one CQL port requires TLS"}}},

	{ID: "node-internode-authenticated", Subject: node, Severity: High,
		Title:   "Nodes require a certificate from their peers",
		Problem: "A node accepts peers without a certificate",
		Advice:  "Run `csm cluster secure`. It sets require_client_auth in server_encryption_options.",
		Needs:   []Need{isNot("internode_encryption", "none"), isOn("internode_client_auth")},
		Examine: Guidance{Topic: "internode settings", Command: secure, Follows: []string{"node-internode-encrypted"},
			Fix: "server_encryption_options: {require_client_auth: true}"}},

	{ID: "node-jmx-protected", Subject: node, Severity: High,
		Title:   "JMX is local, or encrypted and authenticated",
		Problem: "Remote JMX lacks encryption or authentication",
		Advice:  "See `csm cluster readiness`.",
		Needs:   []Need{isOn("jmx_protected")},
		Observe: func(i *agentv1.InstanceFacts) (value, known bool) {
			x := i.GetJmx()
			isAuthenticated := x.GetAuthenticated() || x.GetClientAuth()
			return !x.GetRemote() || x.GetTls() && isAuthenticated, x.GetSeen()
		},
		Examine: Guidance{Topic: "JMX", Fix: "LOCAL_JMX=yes in cassandra-env.sh, or jmxremote.authenticate=true and jmxremote.ssl=true"}},

	{ID: "node-authorization", Subject: node, Severity: High,
		Title:   "Nodes check permissions",
		Problem: "A node lets every role do everything",
		Advice:  "Run `csm cluster secure`. It grants the roles their access, and sets authorizer to CassandraAuthorizer.",
		Needs:   []Need{isNot("authorizer", nodeconfig.NoPermissions)},
		Examine: Guidance{Topic: "permissions", Command: secure, Follows: []string{"node-authentication"},
			Fix: "authorizer: CassandraAuthorizer, and GRANT each role its access"}},

	{ID: "node-internode-nodes-only", Subject: node, Severity: High,
		Title:   "The internode port accepts only the certificates of nodes",
		Problem: "An application's certificate opens the internode port, which gives all data without a login",
		Advice:  "Run `csm cluster secure`. It gives the internode port a CA that signs only for the cluster's nodes.",
		Needs:   []Need{isOff("internode_accepts_applications")},
		Observe: acceptsApplications,
		Examine: Guidance{Topic: "peers of the internode port", Command: secure, Staged: true,
			Fix: "in server_encryption_options, trust only a CA that signs for this cluster's nodes and for nothing else"}},

	{ID: "endpoint-protocols", Subject: endpoint, Severity: High,
		Title:   "TLS ports do not negotiate versions before TLS 1.2",
		Problem: "A port accepts a version before TLS 1.2",
		Advice:  "Allow only TLS 1.2 and 1.3.",
		When:    []Need{isOn("tls")},
		Needs:   []Need{hasOnly("protocols", modernProtocols...)},
		Examine: Guidance{Topic: "TLS versions",
			Fix:   "accepted_protocols: [TLSv1.2, TLSv1.3]; before 4.0, jdk.tls.disabledAlgorithms in java.security",
			FixIf: map[string]string{OnJMX: jmxProperty + "protocols=TLSv1.2,TLSv1.3"}}},

	{ID: "endpoint-suites", Subject: endpoint, Severity: High,
		Title:   "TLS ports do not negotiate weak cipher suites",
		Problem: "A port accepts weak cipher suites",
		Advice:  "Allow only suites with ECDHE and AES-GCM or ChaCha20.",
		When:    []Need{isOn("tls")},
		Needs:   []Need{isEmpty("weak_suites")},
		Examine: Guidance{Topic: "cipher suites",
			Fix:   "in cipher_suites, list only suites of TLS 1.3 and those with ECDHE and GCM",
			FixIf: map[string]string{OnJMX: jmxProperty + "cipher.suites to suites of TLS 1.3 and those with ECDHE and GCM"}}},
}
