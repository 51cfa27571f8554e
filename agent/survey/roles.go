package survey

import (
	"context"
	"time"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const (
	rolesQuery = `SELECT role, can_login, is_superuser FROM system_auth.roles`
	// maxRoles is how many rows are read, and maxLogins the protocol's limit.
	maxRoles, maxLogins = 1000, 50
	// rolesFor keeps a scan of a large ring from delaying the report.
	rolesFor = 5 * time.Second
)

// Logins lists the roles that could log in, for a ring without an authenticator. It scans every range of the ring, so few nodes
// should call it. It returns nil if the scan fails.
func Logins(ctx context.Context, r Reader) *agentv1.SeenLogins {
	ctx, cancel := context.WithTimeout(ctx, rolesFor)
	defer cancel()

	rows, more, err := r.Query(ctx, rolesQuery, cql.One, maxRoles)
	if err != nil {
		return nil
	}

	seen := &agentv1.SeenLogins{Truncated: more}
	for _, row := range rows {
		switch {
		case !row.Bool("can_login"):
		case len(seen.Roles) == maxLogins:
			seen.Truncated = true
		default:
			seen.Roles = append(seen.Roles, &agentv1.SeenLogin{Role: clip.Bytes(row.Text("role"), 128), Superuser: row.Bool("is_superuser")})
		}
	}
	return seen
}
