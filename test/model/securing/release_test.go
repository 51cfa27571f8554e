//go:build unix

package securing

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
)

var (
	recordings = flag.String("recordings", "testdata", "the folder of the recorded logs")
	recordUpTo = flag.Int("record", 0, "record walks with the schema up to this number, instead of replaying them")
)

const storedRuns = `SELECT name || ' ' || run FROM ring_migrations WHERE started = (SELECT max(started) FROM ring_migrations)
	UNION ALL SELECT node || ' ' || member FROM migration_members WHERE migration = (SELECT name FROM ring_migrations ORDER BY started DESC)`

// Until an upgrade is finalized, controllers of two releases apply one log. The files hold walks as release 1.0.0 applied them.
func TestAnUnfinalizedControllerDecidesAsTheRelease(t *testing.T) {
	if *recordUpTo != 0 {
		recordWalks(t)
		return
	}

	files, err := filepath.Glob(filepath.Join(*recordings, "*.log.gz"))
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

// recordWalks keeps walks that break a promise too, because a later release must repeat their decisions as well.
func recordWalks(t *testing.T) {
	logged := slices.DeleteFunc(slices.Clone(mishaps), func(m mishap) bool { return m.name == "restore" })
	csm := startController(t, *recordUpTo)
	csm.Log.Record(t, filepath.Join(*recordings, fmt.Sprint("schema-", *recordUpTo, ".log.gz")), storedRuns)

	for seed := range *walks {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			r := walkedRuns()[seed%len(walkedRuns())]
			w := newWorld(t, csm, r)
			defer w.abort()

			w.walk(rand.New(rand.NewPCG(uint64(seed), uint64(*recordUpTo))), logged)
		})
	}
}
