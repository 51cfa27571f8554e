package state

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state/sqlconn"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	checkpointEvery = time.Second
	// Fewer than fewPages of the WAL wait for up to idleCheckpointEvery. An idle controller changes the same pages again and
	// again, and each checkpoint would write them all.
	fewPages            = 128
	idleCheckpointEvery = 5 * time.Minute
	// restartAbove is the WAL length, in pages, above which a checkpoint briefly blocks writers to restart the WAL.
	// restartLeft is how many pages may still need copying or syncing at that point. Writers wait for all of them.
	restartAbove = 16_000
	restartLeft  = 2000
	// foldRounds is how many times one checkpoint tries to shrink that remainder before it restarts the WAL.
	foldRounds = 8
	// restartAnyway is the WAL length, in pages, above which the WAL restarts however many pages remain.
	restartAnyway = 500_000
	// truncateAbove is the WAL file size, in bytes, above which the file is truncated. A smaller file is reused,
	// because overwriting is cheaper for the file system than allocating.
	truncateAbove = 128 << 20
	// writeOutEvery is how often new WAL pages are flushed. Otherwise a checkpoint would flush them all at once and
	// stall the raft log on the same disk.
	writeOutEvery = 50 * time.Millisecond
)

// writeOutLoop starts WAL writeback at regular intervals. It does not wait for the disk: checkpoints give durability.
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
			sqlconn.WriteOut(g.path + "-wal")
			g.busy.Done()
		}
	}
}

// checkpointLoop checkpoints the WAL in the background, so that commits never have to. SQLite's wal_autocheckpoint is
// off because it makes some commits a hundred times slower than others.
func (s *Store) checkpointLoop(ctx context.Context) {
	due := s.clock.NewTimer(checkpointEvery) // a fake clock that skips a year would fire a ticker for each second of it
	defer due.Stop()
	for last := s.clock.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-due.Chan():
			due.Reset(checkpointEvery)
			if s.clock.Since(last) < idleCheckpointEvery {
				s.checkpointOnce(ctx, fewPages)
				continue
			}
			s.checkpointOnce(ctx, 0)
			last = s.clock.Now()
		}
	}
}

// checkpointOnce does nothing if the WAL has fewer than minPages and its file is small.
func (s *Store) checkpointOnce(ctx context.Context, minPages int) {
	s.mu.RLock()
	g := s.current
	g.busy.Add(1)
	s.mu.RUnlock()
	defer g.busy.Done()

	left, done, err := checkpoint(ctx, g.check, "NOOP")
	short := err == nil && left+done < minPages
	if short && !g.hasLargeLog() {
		return
	}

	if err := fold(ctx, g); err != nil && ctx.Err() == nil {
		s.log.Error("failed to checkpoint the state database", "error", err)
		// A disk error is permanent, so stop the store. Use TryLock because Close holds the lock while it waits for us.
		if sqlconn.IsBadDisk(err) && s.writing.TryLock() {
			defer s.writing.Unlock()
			if s.failed == nil {
				s.fail(err)
			}
		}
	}
}

// fold copies the WAL into the database file without blocking writers, and restarts a WAL that is long or has a large
// file. A restart blocks writers until the last page is copied and synced, so fold copies most pages first. It skips the
// restart while a long read transaction is pinned, because the restart could not succeed.
func fold(ctx context.Context, g *generation) error {
	left, done, err := checkpoint(ctx, g.check, "PASSIVE")
	if err != nil || g.pinned.Load() > 0 {
		return err
	}
	if left+done <= restartAbove && !g.hasLargeLog() {
		return nil
	}
	// SQLite syncs the file only after the last page, which it never reaches while writers keep adding pages. The
	// restart would then sync everything with writers blocked, for seconds after a large table copy. Instead, each
	// round syncs the previous round's pages without blocking writers, and the remainder shrinks.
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
	if g.hasLargeLog() {
		mode = "TRUNCATE"
	}
	_, _, err = checkpoint(ctx, g.check, mode)
	return err
}

// hasLargeLog reports whether the WAL file is due to be truncated. Its size says nothing about the length of the WAL,
// because SQLite restarts a fully copied WAL in place. A file whose size cannot be read counts as large, because it may be.
func (g *generation) hasLargeLog() bool {
	st, err := os.Stat(g.path + "-wal")
	if err != nil {
		return !errors.Is(err, os.ErrNotExist)
	}
	return st.Size() > truncateAbove
}

// Backlogged reports whether writes have outrun the checkpoints. Background work, such as a table copy, should pause
// until the next checkpoints end that. Otherwise it outruns the disk and stalls all writes.
func (s *Store) Backlogged() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.current.hasLargeLog()
}

// checkpoint runs a WAL checkpoint and returns how many pages are left and how many were copied. Pages can be left
// because readers hold them back or writers add more.
func checkpoint(ctx context.Context, c *session, mode string) (left, done int, err error) {
	var busy, pages int
	if err := c.QueryRowContext(ctx, "PRAGMA wal_checkpoint("+mode+")").Scan(&busy, &pages, &done); err != nil {
		return 0, 0, fault.Wrap(err, fault.Internal, "checkpoint", "checkpoint of the state file")
	}
	return max(pages-done, busy), done, nil
}
