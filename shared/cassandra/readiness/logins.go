package readiness

import (
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Codes of findings about logins.
const (
	NoLogin       = "no-login"
	NoPermissions = "no-permissions"
	// DefaultPassword is about the role. The code default-password is about a keystore.
	DefaultPassword = "default-password-accepted"
)

// DefaultPasswordProof says whether the default password works on a node. A refusal counts for a day.
func DefaultPasswordProof(i *agentv1.InstanceFacts, now time.Time) (works, known bool) {
	for _, p := range i.GetMigration().GetProofs().GetProofs() {
		if p.Name != nodeconfig.NoDefaultPassword {
			continue
		}
		works = p.Result == agentv1.ProtectionResult_PROTECTION_RESULT_LOST
		kept := p.Result == agentv1.ProtectionResult_PROTECTION_RESULT_KEPT && now.Sub(p.Time.AsTime()) <= 24*time.Hour
		return works, works || kept
	}
	return false, false
}

// logins reports a default password that works, and a cassandra.yaml without logins or permissions.
func (j *judge) logins() {
	i := j.node.Instance
	if works, _ := DefaultPasswordProof(i, j.now); works {
		j.add(Concern{Severity: Error, Code: DefaultPassword, Message: "the role cassandra still has the default password",
			Remedy: "run `csm cluster secure`, or as another superuser `ALTER ROLE cassandra WITH SUPERUSER = false AND LOGIN = false`"})
	}

	switch file := j.node.File; {
	case file.GetAuthenticator() == "AllowAllAuthenticator":
		j.add(Concern{Severity: Error, Code: NoLogin, Message: "clients can read and change all data without a login",
			Evidence: "authenticator is AllowAllAuthenticator in " + i.GetConfigPath(),
			Remedy: "once all clients have a login, set authenticator: PasswordAuthenticator and authorizer: CassandraAuthorizer; " +
				"or run `csm cluster secure`"})
	case file.GetAuthorizer() == nodeconfig.NoPermissions:
		// An error would change the exit code of `csm-agent inspect` for a node that keeps strangers out.
		j.add(Concern{Severity: Warning, Code: NoPermissions, Message: "every role may do everything",
			Evidence: "authorizer is AllowAllAuthorizer in " + i.GetConfigPath(),
			Remedy:   "set authorizer: CassandraAuthorizer and grant each role its access; or run `csm cluster secure`"})
	}

	if j.node.File != nil {
		j.accessOptions()
		j.unseen("roles and the default password", "they are not in the node's files; `csm examine` reads them", "")
	}
}

// accessOptions reports the lesser gaps of a cassandra.yaml.
func (j *judge) accessOptions() {
	i, file := j.node.Instance, j.node.File
	if settings := i.GetMigration().GetFile(); settings != nil && !settings.AuditLog {
		j.add(Concern{Severity: Warning, Code: "no-audit-log", Message: "Cassandra records neither logins nor changes of roles",
			Remedy: "set enabled: true in audit_logging_options; or run `csm cluster secure`"})
	}

	if file.Authenticator != nodeconfig.NoLogins && file.NetworkAuthorizer == "AllowAllNetworkAuthorizer" {
		j.add(Concern{Severity: Info, Code: "no-network-authorizer", Message: "every role may log in at every data centre",
			Remedy: "to confine roles, set network_authorizer: CassandraNetworkAuthorizer"})
	}
}
