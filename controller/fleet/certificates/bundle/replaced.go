package bundle

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// UseMargin is a little more than the five minutes to which a last use is recorded.
const UseMargin = 7 * time.Minute

// Uses holds when each version of a bundle last had a session, by its number.
type Uses map[uint32]time.Time

// ReadUses returns the last uses of the versions of a bundle. Apply reads it.
//
// It returns no uses unless the last survey read every node, because an old version may have its sessions on the others.
func ReadUses(ctx context.Context, q state.Querier, b Bundle) (Uses, error) {
	uses := Uses{}
	if len(b.Versions) < 2 { // nothing can have replaced it
		return uses, nil
	}

	var complete bool
	row := q.QueryRowContext(ctx, `SELECT count(*) > 0 FROM databases
		WHERE cluster = ? AND status ->> 'partial' IS NULL AND status ->> 'problem' IS NULL`, b.Cluster)
	if err := row.Scan(&complete); err != nil {
		return nil, fmt.Errorf("read the last survey of %s: %w", b.Cluster, err)
	}
	if !complete {
		return uses, nil
	}

	for _, v := range b.Versions {
		var ms int64
		row := q.QueryRowContext(ctx, `SELECT coalesce(max(last_ms), 0) FROM database_uses WHERE cluster = ? AND role = ?`, b.Cluster, v.Role)
		if err := row.Scan(&ms); err != nil {
			return nil, fmt.Errorf("read the last use of %s: %w", v.Role, err)
		}
		uses[v.Number] = state.Time(ms)
	}
	return uses, nil
}

// Replaced reports whether one of the newer versions had a session at a time when the old one had none.
func (u Uses) Replaced(old Version, newer []Version) bool {
	return slices.ContainsFunc(newer, func(v Version) bool { return u[v.Number].After(u[old.Number].Add(UseMargin)) })
}
