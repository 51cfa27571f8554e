package topology

import (
	"cmp"
	"fmt"
	"slices"
)

// This file says which reads a healthy ring must answer, so that an agent's probe fails only for a real outage.

// All is the level that needs every replica.
const All Level = "ALL"

// Spread holds how many replicas each range has while all members are up, and how many the keyspace asks for. A ring with too
// few members can never reach some levels.
type Spread struct {
	All, Wanted int
	// Here is the fewest replicas that any range has in the reader's data centre. WantedHere is the base of LOCAL_QUORUM.
	Here, WantedHere int
}

// Levels returns the levels above ONE at which a healthy ring answers for every range. It includes LOCAL_QUORUM only for
// members in the reader's data centre, because that level shows nothing about others.
func (s Spread) Levels(isMemberHere bool) (out []Level) {
	if isMemberHere && (Factor{Replicas: s.WantedHere}).HasQuorum(s.Here) {
		out = append(out, LocalQuorum)
	}
	if (Factor{Replicas: s.Wanted}).HasQuorum(s.All) {
		out = append(out, Quorum)
	}
	if s.Wanted > 0 && s.All >= s.Wanted {
		out = append(out, All)
	}
	return out
}

func (s Spread) String() string {
	return fmt.Sprintf("it wants %d replicas, and the ring has members for %d", s.Wanted, s.All)
}

// Vnode is a token with the number of its owner.
type Vnode struct {
	Token int64
	Owner int
}

// Vnodes are all tokens of a ring in their order. They place replicas as SimpleStrategy does.
type Vnodes []Vnode

// Sorted puts the tokens into their order.
func (v Vnodes) Sorted() Vnodes {
	slices.SortFunc(v, func(a, b Vnode) int { return cmp.Compare(a.Token, b.Token) })
	return v
}

// ranges calls each for every range, with its end token and its replicas under SimpleStrategy: the token's owner and
// the next distinct owners around the ring. There must be at least as many owners as replicas. holders is valid only
// during the call.
func (v Vnodes) ranges(replicas int, each func(token int64, holders []int)) {
	holders := make([]int, 0, replicas)
	for i := range v {
		holders = holders[:0]
		for k := 0; len(holders) < replicas && k < len(v); k++ {
			if o := v[(i+k)%len(v)].Owner; !slices.Contains(holders, o) {
				holders = append(holders, o)
			}
		}
		each(v[i].Token, holders)
	}
}

// Fewest returns the smallest number of replicas that any range has on the owners that match among.
func (v Vnodes) Fewest(replicas int, among func(owner int) bool) int {
	least := replicas
	v.ranges(replicas, func(_ int64, holders []int) { least = min(least, countAmong(holders, among)) })
	return least
}

// Weakest returns the end token of owner's range with the fewest replicas on the owners that match among. That range fails
// first.
func (v Vnodes) Weakest(replicas, owner int, among func(owner int) bool) (token int64, ok bool) {
	least := replicas + 1
	v.ranges(replicas, func(t int64, holders []int) {
		if n := countAmong(holders, among); n < least && slices.Contains(holders, owner) {
			token, least, ok = t, n, true
		}
	})
	return token, ok
}

func countAmong(holders []int, among func(owner int) bool) (n int) {
	for _, o := range holders {
		if among(o) {
			n++
		}
	}
	return n
}
