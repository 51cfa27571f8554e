package consensus

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/startup"
)

func (b *box) logHolds(text string) (found bool) {
	_ = filepath.WalkDir(startup.LogDir(b.node.cfg.DataDir), func(path string, _ fs.DirEntry, _ error) error {
		data, _ := os.ReadFile(path)
		found = found || bytes.Contains(data, []byte(text))
		return nil
	})
	return found
}

func TestControllersDropTheirHistoryAndAnAbsentOneCatchesUp(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.cluster("a", "b", "c")
	absent := w.follower()
	absent.kill()
	l := w.leader()
	l.mustWrite("old-entry")
	if err := l.node.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	through := l.node.store.Applied()
	if !l.logHolds("old-entry") {
		t.Fatal("the search does not find an entry in the log")
	}

	drop := func(b *box) {
		b.reads(w.leader())
		w.eventually(b.name+" has no history", func() bool {
			has, err := b.node.HasHistory(through)
			if has {
				t.Log(b.name, b.node.DropHistory(t.Context(), through))
			}
			return err == nil && !has
		})
		if b.logHolds("old-entry") {
			t.Errorf("the log of %s still holds the entry", b.name)
		}
	}
	for _, b := range w.boxes {
		if b != absent {
			drop(b)
		}
	}
	absent.start()
	drop(absent)

	for _, b := range w.boxes {
		b.kill()
	}
	for _, b := range w.boxes {
		b.start()
	}
	absent.mustWrite("new-entry")
	if got := absent.written(); !got["old-entry"] || !got["new-entry"] {
		t.Errorf("got %v, want both entries", got)
	}
	w.identical(absent, 3)
}
