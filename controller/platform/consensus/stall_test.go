package consensus

import (
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/region"
)

// pausingLog is a log store whose writes wait while a test holds paused.
type pausingLog struct {
	raft.LogStore
	paused sync.RWMutex
}

func (l *pausingLog) IsMonotonic() bool { return true }

func (l *pausingLog) StoreLogs(entries []*raft.Log) error {
	l.paused.RLock()
	defer l.paused.RUnlock()
	return l.LogStore.StoreLogs(entries)
}

// pausingCluster returns a function that stalls a controller by a write through the leader.
func pausingCluster(t *testing.T, names ...string) (w *world, stall func(*box) (resume func())) {
	w = newWorld(t)
	w.tune.stall = 1500 * time.Millisecond
	logs := map[string]*pausingLog{}
	w.tune.wrapLog = func(inner raft.LogStore) raft.LogStore {
		l := &pausingLog{LogStore: inner}
		logs[names[len(logs)]] = l
		return l
	}
	w.cluster(names...)[0].mustWrite("before")

	return w, func(b *box) func() {
		leader := w.leader()
		logs[b.name].paused.Lock()
		resume := sync.OnceFunc(logs[b.name].paused.Unlock)
		t.Cleanup(resume)

		w.eventually(b.name+" is stalled", func() bool {
			return leader.write("stuck", time.Second) != nil && b.node.Health().Stalled != nil
		})
		return resume
	}
}

// wantRecovered checks that the same process has all writes, and names the cause.
func (b *box) wantRecovered(writes ...string) {
	t := b.w.t
	t.Helper()
	b.w.eventually("the stall has ended", func() bool { return b.node.Health().Stalled == nil })
	b.mustWrite("after")

	for _, id := range writes {
		if !b.written()[id] {
			t.Errorf("%s lacks the acknowledged write %q", b.name, id)
		}
	}
	if len(b.fatal) > 0 {
		t.Errorf("%s ended: %v", b.name, <-b.fatal)
	}
	if got := b.node.Health().StallConditions(b.name); len(got) != 1 || !got[0].Is(diskSlow) {
		t.Errorf("conditions: got %+v, want disk-slow", got)
	}
	b.w.identical(b, len(b.w.boxes))
}

func TestAStalledLeaderHandsOverAndCatchesUp(t *testing.T) {
	t.Parallel()
	w, stall := pausingCluster(t, "a", "b", "c")
	old := w.leader()
	term := old.node.raft.CurrentTerm()
	resume := stall(old)

	w.eventually("its leader's loops are told to stop", func() bool { return !<-old.node.LeaderCh() })
	w.leader().mustWrite("during")
	if got := old.node.raft.CurrentTerm(); got != term {
		t.Errorf("term beside the blocked main loop: got %d, want %d", got, term)
	}

	resume()
	old.wantRecovered("before", "during")
}

func TestAStalledSoleControllerWaits(t *testing.T) {
	t.Parallel()
	w, stall := pausingCluster(t, "a")
	sole := w.leader()
	resume := stall(sole)
	if !sole.node.IsLeader() {
		t.Error("it gave up leadership, although no other controller can lead")
	}
	if got := sole.node.Regions()[0].Ability; got != region.Read {
		t.Errorf("its region: got %s, want %s", got, region.Read)
	}

	resume()
	sole.wantRecovered("before")
}
