package keyspace

import (
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// unreadableRoles is Cassandra's answer when a read of system_auth times out.
type unreadableRoles struct{}

func (unreadableRoles) Code() int { return gocql.ErrCodeUnauthorized }
func (unreadableRoles) Message() string {
	return "Unable to perform authorization of permissions: Operation timed out"
}
func (u unreadableRoles) Error() string { return u.Message() }

func TestUnreadableRolesAreNoRefusedLogin(t *testing.T) {
	if err := (Config{}).explain(unreadableRoles{}); !fault.HasReason(err, Unreachable) {
		t.Errorf("got %v, want the reason %s", err, Unreachable)
	}
}
