// Package erasure removes from a controller's disk the values that were stored unsealed. The state says up to which raft
// index such values were written. Each controller rewrites its own state file, and then drops its older log and snapshots.
//
// It changes no row, and keeps no progress: what is left to do follows from the files.
package erasure

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Only a converted state gets the row, because a new one has no data encryption key at this point.
// through is 0 while rows still hold unsealed values.
const schema = `
CREATE TABLE erasure (id INTEGER PRIMARY KEY CHECK (id = 1), through INTEGER NOT NULL, time_ms INTEGER NOT NULL) STRICT;
INSERT INTO erasure SELECT 1, 0, 0 WHERE EXISTS (SELECT 1 FROM deks);`

// changed is signalled by Request.
const changed = "system/erasure"

// Module returns the table. It needs the module of package keyring.
func Module() state.Module {
	return state.Module{Name: "erasure", SystemTables: "erasure", Alterations: []state.Alteration{{Number: 10170, SQL: schema}}}
}

// Request says that a command has replaced unsealed values. The erasure begins after the command that leaves none.
func Request(a *state.Apply, someLeft bool) error {
	through := a.Index
	if someLeft {
		through = 0
	}

	a.Touch(state.Signalled, changed)
	_, err := a.Exec(`INSERT OR REPLACE INTO erasure (id, through, time_ms) VALUES (1, ?, ?)`, int64(through), a.Now.UnixMilli())
	return err
}

// AwaitsRequest reports whether the erasure waits to hear that no unsealed value is left.
func AwaitsRequest(ctx context.Context, q state.Querier) (bool, error) {
	r, isNeeded, err := readRequest(ctx, q)
	return isNeeded && r.through == 0, err
}

// request is the row of the table.
type request struct {
	through uint64
	time    time.Time
}

func readRequest(ctx context.Context, q state.Querier) (r request, isNeeded bool, err error) {
	isNeeded, err = state.Found(q.QueryRowContext(ctx, `SELECT through, time_ms FROM erasure`).Scan(&r.through, state.Millis(&r.time)))
	return r, isNeeded, err
}
