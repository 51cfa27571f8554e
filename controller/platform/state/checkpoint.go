package state

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	checkpointEvery = time.Second
	// restartAbove is how long the write-ahead log becomes, in pages, until writers wait a little so that it can begin anew, and restartLeft
	// how many pages may be left to fold in or to sync by then: writers wait for each of them.
	restartAbove = 16_000
	restartLeft  = 2000
	// foldRounds is how often the rest is made smaller before that, at one checkpoint.
	foldRounds = 8
	// restartAnyway is the length at which they wait for all of them.
	restartAnyway = 500_000
	// truncateAbove is the size of the log's file, in bytes, above which the file is made small again. Up to there its old room is written
	// again, which costs the file system less than new room.
	truncateAbove = 128 << 20
	// writeOutEvery is how often what the log got since then is sent to the disk. Otherwise a checkpoint would send it all at once, and the
	// raft log, on the same disk, would wait behind it.
	writeOutEvery = 50 * time.Millisecond
)

// writeOutLoop keeps the write-ahead log flowing to the disk. It waits for nothing: what is durable is the checkpoint's business.
func (s *Store) writeOutLoop(ctx context.Context) {
	tick := time.NewTicker(writeOutEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			s.mu.RLock()
			g := s.current
			g.busy.Add(1)
			s.mu.RUnlock()
			writeOut(g.path + "-wal")
			g.busy.Done()
		}
	}
}

// checkpointLoop folds the write-ahead log into the file beside the writer, so that no commit ever does. It is the only
// place that does: SQLite's own (wal_autocheckpoint) would make some commits a hundred times slower than others.
func (s *Store) checkpointLoop(ctx context.Context) {
	tick := s.clock.NewTicker(checkpointEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.Chan():
			s.checkpointOnce(ctx)
		}
	}
}

func (s *Store) checkpointOnce(ctx context.Context) {
	s.mu.RLock()
	g := s.current
	g.busy.Add(1)
	s.mu.RUnlock()
	defer g.busy.Done()
	if err := fold(ctx, g); err != nil && ctx.Err() == nil {
		s.log.Error("failed to checkpoint the state database", "error", err)
		// A bad disk will not get better. Close holds the lock and waits for us: then it ends by itself.
		if badDisk(err) && s.writing.TryLock() {
			defer s.writing.Unlock()
			if s.failed == nil {
				s.fail(err)
			}
		}
	}
}

// fold puts into the file what the log holds, beside the writers. A log that has become long begins anew: that holds writers up until the
// last page is in the file and the file is synced, so most must be there before. It would be useless while a long reader is pinned.
func fold(ctx context.Context, g *generation) error {
	left, done, err := checkpoint(ctx, g.check, "PASSIVE")
	if err != nil || g.pinned.Load() > 0 || left+done <= restartAbove {
		return err
	}
	// SQLite syncs the file only after the last page. While writers keep adding pages it never does, and would sync all of it with
	// the writers waiting: seconds, after a large table was copied. Each round here syncs beside them what the round before wrote, which is
	// less each time.
	unsynced := done
	for round := 0; left > 0 && left+unsynced > restartLeft && round < foldRounds; round++ {
		if err := g.file.Sync(); err != nil {
			return fault.Wrap(err, fault.Internal, "checkpoint", "sync of the state file")
		}
		before := done
		if left, done, err = checkpoint(ctx, g.check, "PASSIVE"); err != nil {
			return err
		}
		unsynced = max(done-before, 0)
	}
	if left > 0 && left+unsynced > restartLeft && left+done <= restartAnyway {
		return nil
	}
	mode := "RESTART"
	if size, err := logSize(g); err != nil {
		return err
	} else if size > truncateAbove {
		mode = "TRUNCATE"
	}
	_, _, err = checkpoint(ctx, g.check, mode)
	return err
}

// logSize is the size of the write-ahead log's file, in bytes; 0 when there is none.
func logSize(g *generation) (int64, error) {
	st, err := os.Stat(g.path + "-wal")
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fault.Wrap(err, fault.Internal, "checkpoint", "size of the write-ahead log")
	}
	return st.Size(), nil
}

// Unfolded is how many bytes wait in the write-ahead log, about. Work that can wait, like copying a table, waits for it to become small: it
// would else write more than the disk takes, until everything waits.
func (s *Store) Unfolded() int64 {
	s.mu.RLock()
	defer s.mu.RUnlock()
	n, _ := logSize(s.current) // an error shows at the next checkpoint
	return n
}

// checkpoint gives how many pages of the log are not in the file yet, and how many are: readers may keep them out for a while, and writers
// add to them.
func checkpoint(ctx context.Context, c *session, mode string) (left, done int, err error) {
	var busy, pages int
	if err := c.QueryRowContext(ctx, "PRAGMA wal_checkpoint("+mode+")").Scan(&busy, &pages, &done); err != nil {
		return 0, 0, fault.Wrap(err, fault.Internal, "checkpoint", "checkpoint of the state file")
	}
	return max(pages-done, busy), done, nil
}
