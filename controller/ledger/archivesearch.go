package ledger

import (
	"cmp"
	"context"
	"encoding/hex"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// position is a certificate's place in any Order.
type position struct {
	expiry int64
	seq    uint64
}

func positionOf(c *Certificate) position { return position{c.NotAfter.UnixMilli(), c.Recorded} }

func (o Order) compare(a, b position) int {
	switch o {
	case ByOldest:
		return cmp.Compare(a.seq, b.seq)
	case ByExpiry:
		return cmp.Or(cmp.Compare(a.expiry, b.expiry), cmp.Compare(a.seq, b.seq))
	case ByExpiryLast:
		return ByExpiry.compare(b, a)
	}
	return cmp.Compare(b.seq, a.seq)
}

// span returns two positions between which all certificates of a segment lie.
func (o Order) span(s archive.Segment) (first, last position) {
	first, last = position{s.Oldest.UnixMilli(), s.FirstKey}, position{s.Newest.UnixMilli(), s.LastKey}
	if o.compare(first, last) > 0 {
		return last, first
	}
	return first, last
}

// archiveSearch adds archived certificates to a result from the state. Call selectSegments in the transaction that
// reads the state, and merge or count after it: reading segments may take longer than a transaction may.
type archiveSearch struct {
	ledger *Replicated
	filter Filter
	// also is a further condition. It may be nil.
	also func(*archived) bool
	// after is where the previous page ended, or nil. limit is the length of the result of merge.
	after *position
	limit int
	// skipRing is Earlier.SkipRing.
	skipRing bool

	segments []archive.Segment
}

// selectSegments finds the segments that can add to inState. A full page of recent certificates usually needs none.
func (s *archiveSearch) selectSegments(ctx context.Context, q state.Querier, inState []*Certificate) (err error) {
	f := s.filter
	if s.ledger.archive == nil || f.State == Active || f.Revocable || f.System && f.Tenant != "" {
		return nil
	}
	query := archive.Query{Kind: archive.Certificates, From: f.ExpiresAfter, To: f.ExpiresBefore}
	if f.Tenant != "" || f.System {
		query.Tenant = &f.Tenant
	}
	if n := len(inState); n > 0 && n == s.limit {
		switch last := inState[n-1]; f.Order {
		case "", ByNewest:
			query.FromKey = last.Recorded
		case ByOldest:
			query.BeforeKey = last.Recorded
		case ByExpiry:
			query.To = last.NotAfter
		case ByExpiryLast:
			query.From = last.NotAfter
		}
	}
	s.segments, err = archive.Segments(ctx, q, query)
	s.segments = slices.DeleteFunc(s.segments, func(segment archive.Segment) bool { return s.skipRing && segment.InLedger })
	return err
}

// matches returns the certificates of a segment that the search selects.
func (s *archiveSearch) matches(ctx context.Context, m *matcher, segment archive.Segment) (found []*archived, err error) {
	if !m.Scopes.touch(segment.Tenant) {
		return nil, nil
	}
	terms, err := s.ledger.archive.Terms(ctx, segment)
	if err != nil || !m.mayMatch(terms) {
		return nil, cmp.Or(partial.Omit(ctx, segment.Tenant, err), ctx.Err())
	}
	records, err := s.ledger.archive.Records(ctx, segment)
	if err != nil {
		return nil, err
	}
	for _, r := range records {
		if s.after != nil && s.filter.Order.compare(position{r.Time.UnixMilli(), r.Key}, *s.after) <= 0 {
			continue
		}
		a, err := decodeArchived(r)
		if err != nil {
			return nil, err
		}
		if m.match(a) && (s.also == nil || s.also(a)) {
			found = append(found, a)
		}
	}
	return found, ctx.Err()
}

// merge returns the first certificates of inState and of the segments together. It reads segments in the list's order,
// and stops when no further one can change the result.
func (s *archiveSearch) merge(ctx context.Context, inState []*Certificate) ([]*Certificate, error) {
	order, m, page := s.filter.Order, newMatcher(s.filter), inState
	slices.SortFunc(s.segments, func(a, b archive.Segment) int {
		firstA, _ := order.span(a)
		firstB, _ := order.span(b)
		return order.compare(firstA, firstB)
	})
	segmentOf := map[uint64]archive.Segment{}
	for _, segment := range s.segments {
		first, last := order.span(segment)
		if len(page) == s.limit && order.compare(first, positionOf(page[s.limit-1])) > 0 {
			break
		}
		if s.after != nil && order.compare(last, *s.after) <= 0 {
			continue
		}
		found, err := s.matches(ctx, m, segment)
		if err != nil {
			return nil, err
		}
		for _, a := range found {
			page, segmentOf[a.record.Key] = append(page, a.certificate()), segment
		}
		slices.SortFunc(page, func(a, b *Certificate) int { return order.compare(positionOf(a), positionOf(b)) })
		page = page[:min(len(page), s.limit)]
	}
	return page, s.addBodies(ctx, page, segmentOf)
}

// addBodies reads each segment once, and copies the bodies so that a page does not keep whole segments in memory.
func (s *archiveSearch) addBodies(ctx context.Context, page []*Certificate, segmentOf map[uint64]archive.Segment) error {
	for _, next := range page {
		if !next.Archived || next.DER != nil {
			continue
		}
		bodies, err := s.ledger.archive.Bodies(ctx, segmentOf[next.Recorded])
		if err != nil {
			return err
		}
		for _, c := range page {
			if der, ok := bodies[c.Recorded]; ok {
				c.DER = slices.Clone(der)
				s.ledger.complete(c)
			}
		}
		next.Withheld = next.DER == nil // it was archived after its tenant's key was shredded
	}
	return nil
}

func (s *archiveSearch) count(ctx context.Context) (n int64, err error) {
	f, m := s.filter, newMatcher(s.filter)
	everything := s.also == nil && f == Filter{Tenant: f.Tenant, System: f.System, Leaves: f.Leaves, Order: f.Order}
	for _, segment := range s.segments {
		if everything {
			n += int64(segment.Records)
			continue
		}
		found, err := s.matches(ctx, m, segment)
		if err != nil {
			return 0, err
		}
		n += int64(len(found))
	}
	return n, nil
}

// getArchived returns nil if the archive has no such certificate.
func (l *Replicated) getArchived(ctx context.Context, tenant string, sha256 []byte) (*Certificate, error) {
	s := archiveSearch{ledger: l, limit: 1, filter: Filter{Tenant: tenant, System: tenant == "", Text: hex.EncodeToString(sha256)},
		also: func(a *archived) bool { return slices.Equal(a.Sha256, sha256) }}
	err := l.store.View(ctx, func(ctx context.Context, q state.Querier) error { return s.selectSegments(ctx, q, nil) })
	if err != nil {
		return nil, err
	}
	found, err := s.merge(ctx, nil)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return found[0], nil
}
