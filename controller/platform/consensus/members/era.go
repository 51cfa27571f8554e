package members

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// EraLeap is the least distance between the last index and a new era. Agents reject an index lower than one they have seen, so a
// restored state must start above anything that the lost state may have sent. A billion entries last days at full load
// and years when idle.
const EraLeap = 1 << 30

// EraStart returns the first index of an era that follows last. The lost state may itself have begun an era, as when one backup is
// restored twice. So an era also starts at the time in milliseconds, which grows faster than a log.
func EraStart(last uint64, now time.Time) uint64 {
	return max(last+EraLeap, uint64(max(now.UnixMilli(), 0)))
}

// eraSlack is the largest gap between the applied index and an entry of the same log: one batch, plus a wide margin.
const eraSlack = 1 << 20

const eraSchema = `
CREATE TABLE eras (
	era INTEGER PRIMARY KEY,
	idx INTEGER NOT NULL,
	cause TEXT NOT NULL,
	source TEXT NOT NULL,
	begun_ms INTEGER NOT NULL
) STRICT;`

// Era is a new start of the state after a restore or recovery. A system that had neither has no eras.
type Era struct {
	Number uint64
	// Index is the raft index at which the era began.
	Index         uint64
	Cause, Source string
	Begun         time.Time
}

// LastEra returns the newest era, or the zero Era if there is none.
func LastEra(ctx context.Context, q state.Querier) (e Era, err error) {
	err = q.QueryRowContext(ctx, "SELECT era, idx, cause, source, begun_ms FROM eras ORDER BY era DESC LIMIT 1").
		Scan(&e.Number, &e.Index, &e.Cause, &e.Source, state.Millis(&e.Begun))
	if errors.Is(err, sql.ErrNoRows) {
		return Era{}, nil
	}
	return e, err
}

// Former returns the names, by their keys, of the controllers that an era has left behind. Those were removed at its very time.
func Former(ctx context.Context, q state.Querier) (map[[32]byte]string, error) {
	scan := func(row state.Scanner) (m Member, err error) {
		var key []byte
		err = row.Scan(&key, &m.Name)
		copy(m.Key[:], key)
		return m, err
	}
	all, err := state.Collect(ctx, q, scan, "SELECT key, name FROM removed_members WHERE removed_ms IN (SELECT begun_ms FROM eras)")
	if err != nil {
		return nil, fmt.Errorf("list the former controllers: %w", err)
	}

	names := map[[32]byte]string{}
	for _, m := range all {
		names[m.Key] = m.Name
	}
	return names, nil
}

// beginEra replaces the members table with the surviving members and fences the keys of all others. It is refused
// unless its index is far above the last one, because in a running log it would evict live members.
func beginEra(a *state.Apply, c *clusterv1.BeginEra) (*clusterv1.EraReply, error) {
	last, err := state.Revision(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	if a.Index < last+eraSlack {
		return nil, fault.New(fault.Refused, "not-an-era", "a new era begins only outside of a running log").
			Do("use `csm-controller recover` or `csm-controller backup restore`")
	}
	if len(c.GetMembers()) == 0 {
		return nil, fault.New(fault.Invalid, "bad-era", "a new era needs a controller that goes on")
	}
	keep := map[[32]byte]bool{}
	var next []Member
	for _, p := range c.GetMembers() {
		m := FromProto(p)
		if err := check(m); err != nil {
			return nil, err
		}
		keep[m.Key] = true
		next = append(next, m)
	}
	removed, err := fence(a, keep)
	if err != nil {
		return nil, err
	}
	for _, m := range next {
		m.State, m.Voter = Unsealed, true
		m.Joined, m.Approved, m.Unsealed = a.Now, a.Now, a.Now
		if _, err := a.Exec("DELETE FROM removed_members WHERE key = ?", m.Key[:]); err != nil {
			return nil, err
		}
		if err := insert(a, m, ""); err != nil {
			return nil, err
		}
		a.Touch(state.Created, resource.Controller(m.Name))
	}
	if _, err := a.Exec("DELETE FROM controller_join_tokens"); err != nil {
		return nil, err
	}
	e, err := LastEra(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	a.KeepTime() // revocation lists are dated by it
	_, err = a.Exec("INSERT INTO eras (era, idx, cause, source, begun_ms) VALUES (?, ?, ?, ?, ?)", e.Number+1,
		int64(a.Index), c.GetCause(), c.GetSource(), a.Now.UnixMilli())
	return &clusterv1.EraReply{Era: e.Number + 1, Removed: removed}, err
}

// fence empties the members table and permanently bans the keys that are not in keep.
func fence(a *state.Apply, keep map[[32]byte]bool) (removed []string, err error) {
	all, err := List(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	for _, m := range all {
		if _, err := a.Exec("DELETE FROM members WHERE name = ?", m.Name); err != nil {
			return nil, err
		}
		if keep[m.Key] {
			continue
		}
		removed = append(removed, m.Name)
		if _, err := a.Exec("INSERT INTO removed_members (key, id, name, removed_ms) VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING",
			m.Key[:], m.ID, m.Name, a.Now.UnixMilli()); err != nil {
			return nil, err
		}
		a.Touch(state.Deleted, resource.Controller(m.Name))
	}
	return removed, nil
}
