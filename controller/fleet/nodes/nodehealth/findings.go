package nodehealth

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
)

// Finding is a problem or a notable fact on a node, with its remedy.
type Finding struct {
	Code     string `json:"code"`
	Severity string `json:"severity"`
	Message  string `json:"message"`
	Remedy   string `json:"remedy,omitempty"`
	Store    string `json:"store,omitempty" doc:"store that it concerns; empty: the whole node"`
	Blocks   bool   `json:"blocks,omitempty" doc:"the agent does not write the store because of it"`
}

// defineFinding declares an error that agents report. It pages only if it blocks a renewal that is overdue.
func defineFinding(code, doc string) *health.Kind { return defineFindingDuring(0, code, doc) }

// defineFindingDuring is defineFinding for one that a step of a run causes on purpose.
func defineFindingDuring(step health.Step, code, doc string) *health.Kind {
	return health.Define(health.Kind{Type: code, Scope: health.Node, Severity: health.Warning, Worst: health.Error,
		Check: health.CheckAgents, During: step, Doc: doc})
}

var restartFails = defineFinding("restart-fails", "Cassandra could not load a store at its next start.")

var addressChanges = health.Define(health.Kind{Type: "address-changes", Scope: health.Node, Severity: health.Warning, Advice: true,
	Check: health.CheckCassandra, Doc: "cassandra.yaml has other addresses or ports than the running Cassandra."})

var storeDeleted = health.Define(health.Kind{Type: "store-deleted", Scope: health.Node, Severity: health.Warning, Advice: true,
	Check: health.CheckAgents, Doc: "Another program keeps deleting a store, which the agent then restores."})

// The results of the agent's self-checks.
var (
	ownPortUnreachable = health.Define(health.Kind{Type: "own-port-unreachable", Scope: health.Node, Severity: health.Error,
		Check: health.CheckCassandra, During: health.NodeRestart,
		Doc: "Cassandra no longer reaches its own internode port, so repairs and TRUNCATE fail."})
	datacenterUnreachable = health.Define(health.Kind{Type: "datacenter-unreachable", Scope: health.Node, Severity: health.Warning,
		Advice: true, Check: health.CheckCassandra, During: health.Interruption,
		Doc: "Cassandra no longer reaches any other node of a data centre."})
	_ = health.Define(health.Kind{Type: "name-not-certified", Scope: health.Node, Severity: health.Error,
		Check: health.CheckCassandra, Causes: []*health.Kind{ownPortUnreachable, datacenterUnreachable},
		Doc: "Cassandra verifies a host name that the certificate there lacks."})
	_ = health.Define(health.Kind{Type: "queries-fail", Scope: health.Node, Severity: health.Error,
		Check: health.CheckCassandra, During: health.NodeRestart, Doc: "Cassandra runs, but no longer answers the agent's login or its query."})
	_ = health.Define(health.Kind{Type: "agent-login-lost", Scope: health.Node, Severity: health.Warning, Advice: true,
		Check: health.CheckCassandra, Doc: "Cassandra no longer accepts the agent's password."})
	_ = health.Define(health.Kind{Type: "schema-differs", Scope: health.Node, Severity: health.Warning, Advice: true,
		Check: health.CheckCassandra, During: health.NodeRestart, Doc: "Cassandra no longer has the same schema as most other members."})
)

// What follows when an operator gives a node another folder or address.
var (
	_ = health.Define(health.Kind{Type: "cassandra-moved", Scope: health.Node, Severity: health.Error, Check: health.CheckCassandra,
		Doc: "Cassandra runs with another cassandra.yaml than the agent watches."})
	addressNotCertified = defineFinding("address-not-certified", "The node's certificate lacks an address that the node now uses.")

	_ = health.Define(health.Kind{Type: "address-refused", Scope: health.Node, Severity: health.Error, Check: health.CheckCassandra,
		Causes: []*health.Kind{addressNotCertified, namesRequired, CassandraStopped, ownPortUnreachable, datacenterUnreachable},
		Doc:    "The other nodes refuse the node, because its certificate lacks its new address."})
)

var (
	_ = defineFinding("address-unknown", "cassandra.yaml names an interface or host that gives no address.")
	_ = defineFinding("audit-log-unread", "The agent cannot use Cassandra's audit log.")
	_ = defineFinding("bind-mount", "A store is mounted as a single file, which cannot be replaced.")
	_ = defineFinding("broken-link", "A store is a symbolic link that leads nowhere.")
	_ = defineFinding("client-auth-spelling", "require_client_auth has a value that Cassandra does not accept.")
	_ = defineFinding("client-name-not-certified", "Java clients verify a reverse name that the node's certificate lacks.")
	_ = defineFinding("cql-plaintext", "CQL is not encrypted.")
	_ = defineFinding("default-location", "A keystore at Cassandra's default path would change what the node accepts.")
	_ = defineFinding("empty-option", "An option in cassandra.yaml has no value.")
	_ = defineFinding("half-shared", "The two TLS sections share only a part of their store settings.")
	_ = defineFinding("internode-authenticator-needs-tls", "The internode authenticator needs client certificates, which are off.")
	_ = defineFinding("internode-identity", "The internode authenticator would refuse a certificate from CSM.")
	_ = defineFinding("internode-partly", "Only some links between nodes are encrypted.")
	_ = defineFinding("internode-plaintext", "Links between nodes are not encrypted.")
	_ = defineFinding("jks-fips", "The agent cannot use a JKS store in FIPS mode.")
	_ = defineFinding("keystore-overlooked", "Cassandra has not reloaded a changed keystore.")
	_ = defineFinding("keystore-readable", "Every user of the host may read the private key.")
	_ = defineFinding("kubernetes-volume", "A store is in a Kubernetes secret volume, which the agent cannot write.")
	_ = defineFinding("listen-wildcard", "listen_address is a wildcard, which Cassandra refuses.")
	_ = defineFinding("no-broadcast-rpc-address", "rpc_address is a wildcard, and broadcast_rpc_address is not set.")
	_ = defineFinding("no-password", "A store has no password in cassandra.yaml.")
	_ = defineFinding("not-a-file", "A store is not a regular file.")
	_ = defineFinding("not-understood", "The agent cannot read cassandra.yaml, or one of its values.")
	_ = defineFinding("old-protocol", "A port accepts a protocol older than TLS 1.2.")
	_ = defineFinding("one-file", "The keystore and the truststore are the same file.")
	_ = defineFindingDuring(health.SettingsChange, "optional", "A port accepts plaintext beside TLS.")
	_ = defineFinding("other-product", "The node does not run Apache Cassandra.")
	_ = defineFinding("outbound-keystore", "Outgoing links use a separate keystore, which cannot be probed.")
	_ = defineFinding("outside-roots", "A store is outside the folders that the agent may write.")
	_ = defineFinding("password-unreadable", "The agent cannot read the password file of a store.")
	_ = defineFinding("peer-identity-space", "A trusted peer identity has spaces around it, so it matches no node.")
	_ = defineFinding("pem-encrypted-key", "Cassandra expects an encrypted PEM key, which the agent does not write.")
	_ = defineFinding("pem-inline", "Keys or certificates are written in cassandra.yaml itself.")
	_ = defineFinding("protocols-unusable", "A port accepts neither TLS 1.2 nor TLS 1.3.")
	_ = defineFinding("relative-path", "A path is relative, and Cassandra's working directory is unknown.")
	_ = defineFinding("restart-needed", "Cassandra must restart to use the current settings of a store.")
	_ = defineFinding("state-disk-full", "The disk of the agent's state folder is full.")
	_ = defineFinding("state-not-writable", "The agent cannot write its state folder.")
	_ = defineFinding("store-disk-full", "The disk of a store is full.")
	_ = defineFinding("store-folder-missing", "The folder of a store cannot be used.")
	_ = defineFinding("store-holds-data-keys", "A store also holds keys that encrypt data.")
	_ = defineFinding("store-not-writable", "The agent cannot write a store.")
	_ = defineFinding("suites-unusable", "A port has no cipher suite that the agent can verify.")
	_ = defineFinding("truststore-overlooked", "Cassandra has not reloaded a changed truststore.")
	_ = defineFinding("unknown-factory", "The agent does not know the TLS context factory.")
	_ = defineFinding("unknown-option", "The agent does not know a TLS option.")
	_ = defineFinding("unknown-store-type", "The agent does not know the type of a store.")
	_ = defineFinding("weak-cipher", "A port accepts a weak cipher suite.")
)

// FindingSeverity returns the severity that the controllers show for a finding. The kind decides it for the agent's errors.
func FindingSeverity(code, reported string) string {
	if reported != health.Error {
		return reported
	}
	return health.KindOf(code).Severity
}

// Shown returns a node's finding as views show it: with the severity of its condition, and with commands that name their target.
func (f Finding) Shown(node string, conditions []health.Condition) Finding {
	f.Severity, f.Remedy = FindingSeverity(f.Code, f.Severity), health.Qualify(node, f.Remedy)
	if i := slices.IndexFunc(conditions, func(c health.Condition) bool { return c.Type == f.Code }); i >= 0 {
		f.Severity = conditions[i].Severity
	}
	return f
}

func (n Facts) isCondition(f Finding) bool {
	if f.Code == addressChanges.Type || f.Code == storeDeleted.Type { // agents report these as warnings
		return true
	}
	return f.Severity == health.Error || f.Blocks && n.isManaged()
}

// blockerOf returns the first finding because of which the agent does not write a store.
func (n Facts) blockerOf(s Store) (Finding, bool) {
	for _, f := range n.Findings {
		if f.Blocks && (f.Store == "" || f.Store == s.ID) {
			return f, true
		}
	}
	return Finding{}, false
}

// commandFor returns the command that cures a finding, or nil. An agent reports its remedy only as text.
func (n Facts) commandFor(f Finding) *health.RemedyCommand {
	switch f.Code {
	case "cql-plaintext", "internode-partly", "internode-plaintext", "optional":
		return health.SecureCluster.Command(n.Name, "csm cluster secure")
	case "name-not-certified":
		if n.InPod { // the remedy may be a change of its pod rule, which a renewal must follow
			return health.RenewNode.Command(n.Name, "csm node renew "+n.shortName())
		}
		fallthrough
	case "address-not-certified", "address-refused", "client-name-not-certified":
		return health.KeepNames.Command(n.Name, "csm cluster keep-names")
	case addressChanges.Type:
		return health.SetNodeNames.Command(n.Name, "csm node set-names "+n.shortName()+" --ip ADDRESS")
	case "agent-login-lost", "queries-fail":
		return health.OpenDatabase.Command(n.Name, "csm db check")
	}
	return nil
}

// findingConditions reports the errors that the agent found in cassandra.yaml, agent.yaml, the stores or the disk.
func (n Facts) findingConditions() (out []health.Condition) {
	for _, f := range n.Findings {
		if !n.isCondition(f) {
			continue
		}

		c := health.KindOf(f.Code).On(n.Name, "%s", f.Message).Do(f.Remedy)
		c.Command = n.commandFor(f)
		if f.Blocks && n.isManaged() {
			c.Message += "; the agent renews nothing in that store until this is corrected"
		}

		at := len(out)
		if c.Is(restartFails) { // one-line views show only the first, and this one prevents an outage
			at = 0
		}
		out = slices.Insert(out, at, c)
	}
	return out
}
