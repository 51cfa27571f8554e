package nodeconfig

import (
	"strconv"
	"strings"
)

// The authorizers between which a migration changes.
const (
	NoPermissions = "AllowAllAuthorizer"
	Permissions   = "CassandraAuthorizer"
)

// DefaultRole is the superuser that Cassandra creates. Its password is the same word.
const DefaultRole = "cassandra"

// The attempts that a secured node must refuse.
const (
	TryPlaintext       = "plaintext"
	TryNoCertificate   = "no-certificate"
	TryNoLogin         = "no-login"
	TryDefaultPassword = "default-password"
)

// AuditSection is the section of cassandra.yaml that configures the audit log.
const AuditSection = "audit_logging_options"

// auditCategories covers logins, roles and schema. ERROR would log a password from a mistyped statement.
const auditCategories = "AUTH,DCL,DDL"

// DailyAuditFiles lets a new audit log last for 204 days instead of 8. The key is no part of Settings, so its absence weakens no
// node and changes no plan's hash.
var DailyAuditFiles = KeyChange{Section: AuditSection, Key: "roll_cycle", To: "DAILY"}

// DailyRetention is the message of the finding audit-retention for a log with DailyAuditFiles and no other limit.
const DailyRetention = "Cassandra keeps its audit log for about 204 days, or until it has 16384 MiB"

// Access holds the options that only the securing of a ring changes.
type Access struct {
	// Authorizer is a class without its package.
	Authorizer string `json:"authorizer"`
	AuditLog   bool   `json:"auditLog"`
}

// Known reports whether a has values.
func (a Access) Known() bool { return a.Authorizer != "" }

// HasLogins reports whether clients must log in.
func (s Settings) HasLogins() bool { return s.Authenticator != NoLogins && s.Authenticator != "" }

// KeepsLogins reports whether a node asks for logins that CSM cannot write: a plug-in may keep them elsewhere, and Cassandra 4.0
// takes no hashed password. authenticator lacks Cassandra's package.
func KeepsLogins(authenticator, version string) bool {
	if authenticator == Passwords {
		return strings.HasPrefix(version, "4.0.")
	}
	return authenticator != "" && authenticator != NoLogins && !strings.HasPrefix(authenticator, "MutualTls")
}

// Opens reports whether a change turns off logins, permissions or the audit log.
func Opens(from, to Settings) bool {
	a, b := from.Access, to.Access
	return from.HasLogins() && !to.HasLogins() ||
		a.Known() && b.Known() && (a.Authorizer != NoPermissions && b.Authorizer == NoPermissions || a.AuditLog && !b.AuditLog)
}

func (a Access) changesTo(to Access) []KeyChange {
	if !to.Known() {
		return nil
	}
	top, audit := section{}, section{name: AuditSection}
	if !a.Known() { // Options lists no change from an unknown value
		top.write("authorizer", "", to.Authorizer)
	}

	audit.set("enabled", strconv.FormatBool(a.AuditLog), strconv.FormatBool(to.AuditLog))
	if !a.AuditLog && to.AuditLog {
		audit.write("included_categories", "", Quote(auditCategories))
	}
	return append(top.changes, audit.changes...)
}

// RefusesLogin reports whether an error text of PasswordAuthenticator rejects the role or its password.
func RefusesLogin(message string) bool {
	return strings.Contains(message, "password are incorrect") || strings.Contains(message, "is not permitted to log in")
}
