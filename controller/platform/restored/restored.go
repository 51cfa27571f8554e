// Package restored tells whether a state was restored, and whether it still waits for a person. Every gate that holds work
// back after a restore asks here. Package ops/restore ends the wait, and its README explains the design.
package restored

import (
	"context"
	"fmt"
	"regexp"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The causes of eras that begin with a hold. An era that is stored with another cause is not held.
const (
	FromBackup = "restore-backup"
	FromDisk   = "restore-disk"
)

// Status describes the newest restore. It is zero if there was none.
type Status struct {
	// Index is the first Raft index after the restore. Anything with a lower one is from the backup or the lost period.
	Index  uint64
	Source string
	Time   time.Time
	// Settled is true once the backup's rollouts and migrations have ended. Held is true until a person resumes the system.
	Settled, Held bool
}

// DiskSource names the state of a controller that goes on in a new era. Like a backup's ID, the name ends with the state's index.
func DiskSource(controller string, index uint64) string {
	return fmt.Sprintf("the state of %s at index %d", controller, index)
}

var indexOfSource = regexp.MustCompile(`(?:^backup \w+-| at index )(\d+)$`)

// SourceIndex returns the index of the state that was restored.
func (s Status) SourceIndex() uint64 {
	if found := indexOfSource.FindStringSubmatch(s.Source); found != nil {
		if index, err := strconv.ParseUint(found[1], 10, 64); err == nil {
			return index
		}
	}
	return s.Index - members.EraLeap // an era whose source names no index began a fixed leap after it
}

// Read returns the status of the state that q reads.
func Read(ctx context.Context, q state.Querier) (s Status, err error) {
	s.Held, err = state.Found(q.QueryRowContext(ctx, `SELECT idx, source, begun_ms FROM eras WHERE cause IN (?,?)
		ORDER BY era DESC LIMIT 1`, FromBackup, FromDisk).Scan(&s.Index, &s.Source, state.Millis(&s.Time)))
	if err != nil || !s.Held {
		return s, err
	}
	s.Settled, err = state.Found(q.QueryRowContext(ctx, `SELECT resumed_ms = 0 FROM restores WHERE idx = ?`, s.Index).Scan(&s.Held))
	return s, err
}

// IsHeld reports whether the state waits for a person.
func IsHeld(ctx context.Context, store state.Viewer) (bool, error) {
	s, err := state.Read(ctx, store, Read)
	return s.Held, err
}

// Remedy says how a hold ends.
const Remedy = "read `csm backup review`, then run `csm backup resume`"

// ErrLocked returns the refusal of work that waits for a person.
func ErrLocked() *fault.Error {
	return fault.New(fault.Refused, "restore-held", "the system was restored, and this change waits for a review").Do("%s", Remedy)
}

// ErrRehearsal returns the refusal of work that a rehearsal never does.
func ErrRehearsal() *fault.Error {
	return fault.New(fault.Refused, "rehearsal", "this is a rehearsal copy: it is read-only and reaches no node or cluster").
		Do("use the original system; to replace it, restore again without --rehearsal")
}

// EraIndex returns the first index after the newest restore or recovery, or 0.
func EraIndex(ctx context.Context, q state.Querier) (uint64, error) {
	era, err := members.LastEra(ctx, q)
	return era.Index, err
}
