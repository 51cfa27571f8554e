package survey

import (
	"context"
	"math"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// questions chooses the reads for a keyspace. It includes only reads that a healthy ring can answer.
type questions struct {
	members     members
	replication replication
	spread      topology.Spread
	// ring is loaded only if ranges may differ in their number of local replicas. Otherwise it is nil.
	ring topology.Vnodes
}

var consistencies = map[topology.Level]cql.Consistency{
	topology.LocalQuorum: cql.LocalQuorum, topology.Quorum: cql.Quorum, topology.All: cql.All}

func questionsOf(ctx context.Context, ms members, how replication) (q questions, err error) {
	q = questions{members: ms, replication: how}
	switch how.class {
	case topology.NetworkTopology:
		q.spread, err = ms.byTopology(ctx, how.factors)
	case topology.Simple:
		q.spread, q.ring, err = ms.simply(ctx, how.factors["replication_factor"])
	case topology.Everywhere:
		q.spread, err = ms.everywhere(ctx)
	}
	return q, err
}

// byTopology computes the spread for NetworkTopologyStrategy. Each data centre has its replication factor or its number
// of owners, whichever is less.
func (ms members) byTopology(ctx context.Context, factors map[string]int) (s topology.Spread, err error) {
	for dc, wanted := range factors {
		n, err := ms.owners(ctx, wanted, func(m *member) bool { return m.dc == dc })
		if err != nil {
			return s, err
		}
		s.Wanted, s.All = s.Wanted+wanted, s.All+n
		if dc == ms.self().dc {
			s.WantedHere, s.Here = wanted, n
		}
	}
	return s, nil
}

// simply computes the spread for SimpleStrategy. The strategy ignores data centres, but LOCAL_QUORUM needs a quorum of
// all replicas in the reader's. With owners in several data centres, the tokens decide whether each range has that
// many.
func (ms members) simply(ctx context.Context, wanted int) (s topology.Spread, ring topology.Vnodes, err error) {
	everyone := func(*member) bool { return true }
	n, err := ms.owners(ctx, wanted, everyone)
	if err != nil {
		return s, nil, err
	}
	s = topology.Spread{All: n, Wanted: wanted, Here: n, WantedHere: wanted}
	elsewhere, err := ms.owners(ctx, 1, func(m *member) bool { return m.dc != ms.self().dc })
	if err != nil || elsewhere == 0 {
		return s, nil, err
	}
	if ring, err = ms.vnodes(ctx); err != nil {
		return s, nil, err
	}
	s.Here = ring.Fewest(n, ms.here)
	return s, ring, nil
}

func (ms members) everywhere(ctx context.Context) (s topology.Spread, err error) {
	all, err := ms.owners(ctx, math.MaxInt, func(*member) bool { return true })
	if err != nil {
		return s, err
	}
	here, err := ms.owners(ctx, math.MaxInt, func(m *member) bool { return m.dc == ms.self().dc })
	return topology.Spread{All: all, Wanted: all, Here: here, WantedHere: all}, err
}

// here reports whether an owner is in the reader's data centre.
func (ms members) here(owner int) bool { return ms.all[owner].dc == ms.self().dc }

// of returns the token and the levels for probing a member. It returns no levels if the member holds no replica or no
// read could succeed.
func (q questions) of(ctx context.Context, m *member) (token int64, levels []cql.Consistency, err error) {
	if q.replication.class == topology.NetworkTopology && q.replication.factors[m.dc] == 0 {
		return 0, nil, nil
	}
	tokens, err := q.members.tokensOf(ctx, m)
	if err != nil {
		return 0, nil, err
	}
	token, owns := anyToken(tokens)
	for _, level := range q.spread.Levels(m.dc == q.members.self().dc) {
		levels = append(levels, consistencies[level])
	}
	if !owns || len(levels) == 0 {
		return 0, nil, nil
	}
	if q.ring != nil && levels[0] == cql.LocalQuorum {
		if t, ok := q.ring.Weakest(q.spread.All, slices.Index(q.members.all, m), q.members.here); ok {
			token = readable(t)
		}
	}
	return token, levels, nil
}

// silent returns why no range of the table can be probed, or "" if some can.
func (q questions) silent() string {
	switch c := q.replication.class; {
	case c == localStrategy:
		return "each node holds data of its own there (LocalStrategy)"
	case q.spread.Wanted == 0:
		return "nothing is known of its replication (" + clip.Bytes(c, 64) + ")"
	case len(q.spread.Levels(true)) == 0:
		return "no quorum can be reached while all are up: " + q.spread.String()
	}
	return ""
}
