package securing_test

import (
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
)

// Until an upgrade is finalized, controllers of two releases apply one log. The file holds walks of test/model/securing as release
// 1.2.0 applied them; `go test ./test/model/securing -record -walks 12` writes it.
func TestAnUnfinalizedControllerDecidesAsTheRelease(t *testing.T) {
	t.Parallel()
	statetest.Replay(t, "testdata/released.log.gz", server.Modules()...)
}
