package observe

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/authreads"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// An Outcome is Cassandra's answer to the attempt on a protection. Silence and closed ports are no answer.
type Outcome struct {
	Result agentv1.ProtectionResult
	// Detail says why there is no result.
	Detail string
}

var (
	kept = Outcome{Result: agentv1.ProtectionResult_PROTECTION_RESULT_KEPT}
	lost = Outcome{Result: agentv1.ProtectionResult_PROTECTION_RESULT_LOST}
)

// A Round tries protections on one Cassandra. It probes each port at most once.
type Round struct {
	Node
	// Examined is the examination of the same process.
	Examined Result
	// ReadRuntime is nil if the agent has no JMX.
	ReadRuntime func(context.Context) (*agentv1.RuntimeFacts, error)
	// ReadAudit returns the options of the running audit log. It may be nil, and fails before Cassandra 4.1.
	ReadAudit func(context.Context) (cassandra.AuditOptions, error)

	ports map[agentv1.PortKind]probe.Result
}

// Try tries one protection.
func (r *Round) Try(ctx context.Context, protection string) Outcome {
	switch protection {
	case nodeconfig.InternodeTLS:
		return judgeEncryption(r.probe(ctx, r.InternodePort()))
	case nodeconfig.InternodeCertificates:
		return judgeClientAuth(r.probe(ctx, r.InternodePort()))
	case nodeconfig.ClientTLS:
		return judgeEncryption(r.probe(ctx, r.CQLPort()))
	case nodeconfig.ClientCertificates:
		return judgeClientAuth(r.probe(ctx, r.CQLPort()))
	case nodeconfig.NodesOnly:
		return r.tryOutsider(ctx)
	case nodeconfig.Endpoints:
		return r.tryOtherAddress(ctx)
	case nodeconfig.JMXLogin:
		return r.tryLocalJMX(ctx)
	case nodeconfig.RestorePort: // sstableloader reads the file, and the protection internode-tls tries the port
		return keptIf(r.OtherPorts.LegacyInternode == r.InternodePort().Port)
	case nodeconfig.JMXClosed:
		return r.tryJMX(ctx)
	case nodeconfig.PostQuantum:
		return r.tryKeyExchange(ctx)
	case nodeconfig.AuditLogOn:
		return r.askAuditLog(ctx)
	}

	switch {
	case r.Login == nil:
		return Outcome{Detail: "cql.off is set in agent.yaml"}
	case r.Examined.cql.Time.IsZero():
		return Outcome{Detail: "the CQL port has not been examined yet"}
	case protection == nodeconfig.LoginsRequired:
		return r.tryLogin(ctx, r.Examined.cql.Result, "")
	case protection == nodeconfig.NoDefaultPassword:
		return r.tryLogin(ctx, r.Examined.cql.Result, nodeconfig.DefaultRole)
	case protection == nodeconfig.PermissionsChecked:
		return r.tryForbiddenQuery(ctx)
	case protection == nodeconfig.LocalLogins:
		return r.askAuthReads(ctx)
	}
	return Outcome{Detail: "this agent does not know how to try it"}
}

func keptIf(isKept bool) Outcome {
	if isKept {
		return kept
	}
	return lost
}

func (r *Round) probe(ctx context.Context, p cassandra.Port) probe.Result {
	if result, done := r.ports[p.Kind]; done {
		return result
	}

	result, err := r.tryPort(ctx, p, false)
	if err != nil {
		result.Problem = err.Error()
	}

	if r.ports == nil {
		r.ports = map[agentv1.PortKind]probe.Result{}
	}
	r.ports[p.Kind] = result
	return result
}

func judgeEncryption(p probe.Result) Outcome {
	switch {
	case p.Encryption == probe.Plaintext || p.Encryption == probe.Optional:
		return lost
	case p.Encryption == probe.TLS && p.Problem == "":
		return kept
	}
	return Outcome{Detail: cmp.Or(p.Problem, "the port gave no clear answer")}
}

func judgeClientAuth(p probe.Result) Outcome {
	switch encryption := judgeEncryption(p); {
	case encryption != kept || p.ClientAuth == "required":
		return encryption
	case p.Confirmed:
		return lost
	}
	return Outcome{Detail: "the port neither refused nor answered a client without a certificate"}
}

// tryLogin opens a session as a role whose name is also its password, or without a login.
func (n Node) tryLogin(ctx context.Context, port probe.Result, role string) Outcome {
	ctx, cancel := context.WithTimeout(ctx, 2*connectionTimeout)
	defer cancel()

	o := n.anonymousOptions(port)
	o.Username, o.Password = role, []byte(role)
	conn, err := cql.Open(ctx, o)
	if err == nil {
		conn.Close()
	}

	// Where each client must show a certificate and that is its login, Cassandra reads no password.
	byCertificate := port.Encryption == probe.TLS && port.ClientAuth == "required" && strings.HasPrefix(n.RunningAuthenticator(), "MutualTls")
	refused := fault.HasReason(err, "cql-login-refused")
	answer, answered := errors.AsType[*cql.Error](err)

	switch {
	case fault.HasReason(err, "cql-no-login"), refused && role == "", answered && nodeconfig.RefusesLogin(answer.Message),
		byCertificate && (err == nil || refused):
		return kept
	case err != nil:
		return Outcome{Detail: err.Error()}
	case role != "" && conn.Authenticator == "":
		return Outcome{Detail: "Cassandra asks for no login"}
	}
	return lost
}

// tryForbiddenQuery reads a table that the agent's own role has no right to.
func (r *Round) tryForbiddenQuery(ctx context.Context) Outcome {
	ctx, cancel := context.WithTimeout(ctx, 3*connectionTimeout)
	defer cancel()

	conn, err := r.Login(ctx)
	if err != nil {
		return Outcome{Detail: err.Error()}
	}
	defer conn.Close()

	_, _, err = conn.Query(ctx, "SELECT role FROM system_auth.roles WHERE role = 'cassandra'", cql.One, 1)
	switch {
	case cql.NotGranted(err):
		return kept
	case err != nil:
		return Outcome{Detail: err.Error()}
	case r.Examined.settings["authorizer"] == nodeconfig.NoPermissions:
		return lost
	}
	return Outcome{Detail: "the agent's role may read system_auth, so no query of it is refused"}
}

// askAuthReads asks the running node, because a real attempt would have to stop the other one.
func (r *Round) askAuthReads(ctx context.Context) Outcome {
	ctx, cancel := context.WithTimeout(ctx, 3*connectionTimeout)
	defer cancel()

	conn, err := r.Login(ctx)
	if err != nil {
		return Outcome{Detail: err.Error()}
	}
	defer conn.Close()

	settings, err := conn.Settings(ctx)
	if err != nil {
		return Outcome{Detail: err.Error()}
	}

	level, isShown := settings[authreads.Key]
	if !isShown {
		return Outcome{Detail: "Cassandra does not show " + authreads.Key}
	}
	return keptIf(authreads.ReadsOneReplica(level))
}

func (r *Round) askAuditLog(ctx context.Context) Outcome {
	if r.ReadRuntime == nil {
		return Outcome{Detail: "the agent cannot use JMX"}
	}

	switch jvm, err := r.ReadRuntime(ctx); {
	case err != nil:
		return Outcome{Detail: "JMX: " + err.Error()}
	case jvm == nil || jvm.AuditLog == nil:
		return Outcome{Detail: "JMX does not show whether the audit log is on"}
	case *jvm.AuditLog && !r.isAuditLogMuted(ctx):
		return kept
	}
	return lost
}

// isAuditLogMuted reports whether nodetool has filtered out logins or role changes that cassandra.yaml logs.
func (r *Round) isAuditLogMuted(ctx context.Context) bool {
	if r.ReadAudit == nil || r.Instance.AuditOptions.Hides("AUTH", "DCL") != "" {
		return false
	}

	live, err := r.ReadAudit(ctx)
	return err == nil && live.Hides("AUTH", "DCL") != ""
}
