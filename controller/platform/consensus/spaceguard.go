package consensus

import (
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/wal"
)

// minFreeBytes is the free space that the state machine needs to apply an ordinary batch.
const minFreeBytes = 1 << 20

// spaceGuard refuses log entries while the disk has no space to apply them. The log is preallocated and would accept
// them, and the state machine would then end the process on every start. A controller that only lags still serves
// reads.
type spaceGuard struct {
	*wal.Log
	n *Node
}

// StoreLog implements raft.LogStore.
func (g spaceGuard) StoreLog(entry *raft.Log) error { return g.StoreLogs([]*raft.Log{entry}) }

// StoreLogs implements raft.LogStore.
func (g spaceGuard) StoreLogs(entries []*raft.Log) error {
	if g.n.diskLow.Load() != nil { // spares a healthy controller the system call
		if free, err := g.n.cfg.tuning.freeBytes(g.n.cfg.DataDir); err == nil && free < minFreeBytes {
			return fmt.Errorf("the disk of %s is full: %d bytes are free", g.n.cfg.DataDir, free)
		}
	}
	return g.Log.StoreLogs(entries)
}
