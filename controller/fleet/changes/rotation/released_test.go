package rotation_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
)

// Until an upgrade is finalized, controllers of two releases apply one log. The files hold rotations and their rollouts as release
// 1.2.0 applied them; `go test -run TestRecord -record` writes them. In that release, serverWorld must also reach the floor, with the
// commands ConvertAuditRows and ChangeSchema 790.
func TestAnUnfinalizedControllerDecidesAsTheRelease(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"roots", "clients", "peers"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			statetest.Replay(t, "testdata/released-"+name+".log.gz", server.Modules()...)
		})
	}
}
