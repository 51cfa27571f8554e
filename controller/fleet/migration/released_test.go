package migration_test

import (
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/migration"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
)

// Until an upgrade is finalized, controllers of two releases apply one log. The files hold walks of test/model/securing as release
// 1.0.0 applied them, one file for the last schema of each release that has migrations.
func TestAnUnfinalizedControllerDecidesAsTheRelease(t *testing.T) {
	files, err := filepath.Glob("testdata/*.log.gz")
	if err != nil || len(files) == 0 {
		t.Fatalf("recordings: got %v and %v, want some", files, err)
	}

	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			statetest.Replay(t, file, server.Modules()...)
		})
	}
}

// unfinalized returns a stock ring of one node, whose controller still has the schema of release 1.0.0.
func unfinalized(t *testing.T) *ring {
	w := resttest.Start(t, resttest.Options{Unfinalized: true})
	w.Log.UpgradeTo(t, 10030)

	r := ringOf(t, w, 1, stock)
	r.spec.Goal, r.spec.Skip = migration.Secure, []string{"audit", "logins", "replication", "superuser"}
	return r
}

func TestAnUnfinalizedRunThatHasLostItsOnlyNodeCanBeShown(t *testing.T) {
	r := unfinalized(t)
	r.spec.Skip = nil
	r.start()

	r.remove()
	r.turn()
	r.w.Join(r.spec.Cluster, "n2")

	if got := r.status(); got.State != migration.Running || len(got.Nodes) != 0 {
		t.Errorf("got the state %s and the nodes %+v, want it running without any", got.State, got.Nodes)
	}

	r.w.Log.Upgrade(t)
	r.until(migration.Aborted)
}

func TestAnUnfinalizedRollbackTakesAJoinedPeerAlong(t *testing.T) {
	r := unfinalized(t)
	securing := r.finish(r.spec)
	r.join(r.nodes[0].running)
	r.turn()

	r.undo(securing)
	r.allRun(stock)
}
