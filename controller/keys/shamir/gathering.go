package shamir

import (
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// GatherFor is how long shares are kept, counted from the first one.
const GatherFor = 15 * time.Minute

// Gathering keeps the custodians' shares, one for each person, until there are enough or GatherFor has passed. The zero
// value is ready to use.
type Gathering struct {
	mu    sync.Mutex
	began time.Time
	given []givenShare
}

type givenShare struct {
	actor string
	share Share
}

// expire drops the shares once GatherFor has passed. g.mu must be held.
func (g *Gathering) expire(now time.Time) {
	if now.Sub(g.began) > GatherFor {
		g.given = nil
	}
}

// Have returns the number of shares collected so far.
func (g *Gathering) Have(now time.Time) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.expire(now)
	return len(g.given)
}

// Check returns the error with which Add would refuse the share, if any.
func (g *Gathering) Check(now time.Time, actor string, one Share) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.check(now, actor, one)
}

func (g *Gathering) check(now time.Time, actor string, one Share) error {
	g.expire(now)
	for _, other := range g.given {
		if other.share.Set() != one.Set() {
			return fault.New(fault.Conflict, "other-share",
				"this share belongs to another secret than the %d that were handed in", len(g.given)).
				Do("use shares that were made together, or wait %s", GatherFor)
		}
		if other.share.Number == one.Number && other.actor == actor {
			return fault.New(fault.Conflict, "share-used", "you have handed in share %d already, and it counts", one.Number).
				Do("another custodian must log in and hand in his own")
		}
		if other.share.Number == one.Number {
			return fault.New(fault.Conflict, "share-used", "share %d was handed in already", one.Number).
				Do("each custodian hands in his own share")
		}
	}
	for _, other := range g.given {
		if other.actor == actor {
			return fault.New(fault.Refused, "one-custodian", "you have handed in a share already").
				Do("another custodian must log in and hand in his own")
		}
	}
	return nil
}

// Add adds actor's share. If that makes enough shares, it returns the secret and forgets them. Otherwise secret is nil.
func (g *Gathering) Add(now time.Time, actor string, one Share) (have int, secret []byte, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if err := g.check(now, actor, one); err != nil {
		return 0, nil, err
	}
	if len(g.given) == 0 {
		g.began = now
	}
	g.given = append(g.given, givenShare{actor, one})
	have = len(g.given)
	if have < one.Need {
		return have, nil, nil
	}
	var all []Share
	for _, s := range g.given {
		all = append(all, s.share)
	}
	g.given = nil
	secret, err = Join(all)
	for _, s := range all {
		clear(s.Value)
	}
	return have, secret, err
}
