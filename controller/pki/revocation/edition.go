package revocation

import (
	"context"
	"math"
	"math/big"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// deltaLives is how many successive delta lists fit into the validity of a complete list.
const deltaLives = 7

// mark is a place in the sequence of an issuer's lists: the newest revocation that a list holds, and the date of the list.
type mark struct {
	// floor is the number of the last list that an imported CA signed elsewhere; else 0.
	floor    *big.Int
	revision uint64
	time     time.Time
}

// number grows first with what is revoked and then with time: of two lists from two controllers the one with more
// revocations has the higher number, whatever their clocks say (RFC 5280, 5.2.3).
func (m mark) number() *big.Int {
	n := new(big.Int).SetUint64(m.revision)
	return n.Lsh(n, authority.CRLTimeBits).Add(n, big.NewInt(m.time.Unix())).Add(n, m.floor)
}

// edition is a list before it is signed.
type edition struct {
	mark
	nextUpdate time.Time
	// base is the list that a delta list continues; nil for a complete one.
	base    *mark
	revoked []ledger.Revocation
}

// dated returns a list's date: the time of the newest revocation, advanced by each half of the validity. Controllers
// with the same state thus publish the same list under the same number, and a complete and a delta list of one date
// agree.
func dated(change, now time.Time, validity time.Duration) time.Time {
	if now.Before(change) { // this clock is behind: clients refuse a list that is dated in the future
		return now.Truncate(time.Second)
	}
	return change.Add(now.Sub(change).Truncate(validity / 2)).Truncate(time.Second)
}

// listScope is what one list covers, in one state.
type listScope struct {
	entries ledger.Entries
	// start is the mark of a list without revocations.
	start mark
	// restored is the revision of the last restore, recovery or step back of the clock; 0 without one.
	restored uint64
	newest   mark
}

func (s *Publisher) readScope(ctx context.Context, q state.Querier, i *authority.Issuer, shard int) (scope listScope, err error) {
	if scope.entries, err = s.sharedEntries(ctx, q, i); err != nil {
		return scope, err
	}
	scope.entries.Shard, scope.entries.Shards = shard, i.Lists()
	scope.start.time = i.CreateTime
	if scope.start.floor, err = authority.CRLFloor(ctx, q, scope.entries.Issuers...); err != nil {
		return scope, err
	}
	if s.options.RestoredAt != nil {
		if scope.restored, err = s.options.RestoredAt(ctx, q); err != nil {
			return scope, err
		}
	}
	// A list from before the clock went back may be dated in the future, and its successor needs a higher number.
	stepped, err := state.LastStepBack(ctx, q)
	if err != nil {
		return scope, err
	}
	scope.restored = max(scope.restored, stepped)
	scope.newest, err = scope.lastChange(ctx, q, math.MaxInt64)
	return scope, err
}

// lastChange returns the mark of the last revocation up to a revision. A restore counts as a change too: it loses the newest
// revocations, and its revision is above theirs, so numbers do not go back.
func (c listScope) lastChange(ctx context.Context, q state.Querier, limit uint64) (mark, error) {
	revision, err := ledger.RevocationRevision(ctx, q, c.entries, limit)
	if c.restored <= limit {
		revision = max(revision, c.restored)
	}
	if err != nil || revision == 0 {
		return c.start, err
	}
	at, err := state.AppliedAt(ctx, q, revision)
	if at.IsZero() { // the command did not keep its time; any fixed earlier time dates the list correctly
		at = c.start.time
	}
	return mark{c.start.floor, revision, at}, err
}

// readEdition decides on the next list and reads its entries. validity is that of complete lists; force dates the list now.
func (c listScope) readEdition(
	ctx context.Context, q state.Querier, now time.Time, validity time.Duration, delta, force bool,
) (_ *edition, err error) {
	lives := validity
	if delta {
		lives /= deltaLives
	}
	e := &edition{mark: c.newest}
	if e.time = dated(c.newest.time, now, lives); force {
		e.time = now.UTC().Truncate(time.Second)
	}
	e.nextUpdate = e.time.Add(lives)
	entries := c.entries
	// RFC 5280, 3.3: an entry stays until one list was issued after the certificate has expired.
	entries.Since = e.time.Add(-validity / 2)
	if delta {
		// The base is older than every complete list that is still valid, so a client may combine the delta list with any
		// of them, whichever controller it came from.
		limit, err := state.RevisionAt(ctx, q, e.time.Add(-validity))
		if err != nil {
			return nil, err
		}
		base, err := c.lastChange(ctx, q, limit)
		if err != nil {
			return nil, err
		}
		e.base, entries.After = &base, base.revision
	}
	e.revoked, err = ledger.Revocations(ctx, q, entries)
	for k := range e.revoked {
		if e.revoked[k].Time.After(now) { // Java accepts a certificate until the date of its revocation
			e.revoked[k].Time = e.time
		}
	}
	return e, err
}
