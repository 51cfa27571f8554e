//go:build unix

package securing

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

var isRecording = flag.Bool("record", false, "record walks for the next release")

const storedRuns = `SELECT name || ' ' || run FROM ring_migrations WHERE started = (SELECT max(started) FROM ring_migrations)
	UNION ALL SELECT node || ' ' || member FROM migration_members WHERE migration = (SELECT name FROM ring_migrations ORDER BY started DESC)`

// recordWalks writes a log that the tests of package securing replay. It keeps walks that break a promise too, because a later
// release must repeat their decisions as well.
func recordWalks(t *testing.T) {
	logged := slices.DeleteFunc(slices.Clone(mishaps), func(m mishap) bool { return m.name == "restore" })
	csm := startController(t, run{})
	csm.Log.Record(t, "../../../controller/fleet/changes/securing/testdata/released.log.gz", storedRuns)

	for seed := range *walks {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			r := walkedRuns()[seed%len(walkedRuns())]
			w := newWorld(t, csm, r)
			defer w.abort()

			w.walk(rand.New(rand.NewPCG(uint64(seed), 1)), logged)
		})
	}
}
