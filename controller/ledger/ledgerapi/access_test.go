package ledgerapi

import (
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/keyspace"
	"github.com/cassandra-security-manager/csm/controller/ledger/outbox"
)

func TestAControllerThatStillConnectsIsNotShownAsConnected(t *testing.T) {
	for connected, want := range map[bool]string{true: "", false: keyspace.Unreachable} {
		got := ownAccess(outbox.Access{}, keyspace.Status{Configured: true, Connected: connected}, time.Time{})
		if got.Problem != want {
			t.Errorf("connected %v: the problem is %q, want %q", connected, got.Problem, want)
		}
	}
}
