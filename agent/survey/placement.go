package survey

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/internal/cql"
)

// The replication strategies whose replica placement and quorums this package knows.
const (
	simpleStrategy     = "SimpleStrategy"
	topologyStrategy   = "NetworkTopologyStrategy"
	everywhereStrategy = "EverywhereStrategy"
	localStrategy      = "LocalStrategy"
)

// replication is how a keyspace is replicated, as system_schema.keyspaces has it.
type replication struct {
	// class of the strategy, without its package.
	class string
	// factors are the replication factors, by data centre or under "replication_factor". They include transient
	// replicas.
	factors map[string]int
}

func replicationOf(options map[string]string) replication {
	class := options["class"]
	r := replication{class: class[strings.LastIndexByte(class, '.')+1:], factors: map[string]int{}}
	for k, v := range options {
		full, _, _ := strings.Cut(v, "/") // "3/1": three replicas, one of them transient
		if n, err := strconv.Atoi(full); err == nil && n > 0 {
			r.factors[k] = n
		}
	}
	return r
}

// spread holds how many replicas each range has while all members are up, and how many the keyspace asks for. Cassandra
// computes quorums from the latter, so a ring with too few members can never reach some levels.
type spread struct {
	all, wanted int
	// here is the fewest replicas that any range has in the reader's data centre. wantedHere is the base of
	// LOCAL_QUORUM.
	here, wantedHere int
}

// levels returns the consistency levels at which a healthy ring answers for every range. It includes LOCAL_QUORUM only
// for members in the reader's data centre, because that level shows nothing about others.
func (s spread) levels(sameDC bool) (out []cql.Consistency) {
	if sameDC && s.wantedHere > 0 && s.here >= s.wantedHere/2+1 {
		out = append(out, cql.LocalQuorum)
	}
	if s.wanted > 0 && s.all >= s.wanted/2+1 {
		out = append(out, cql.Quorum)
	}
	if s.wanted > 0 && s.all >= s.wanted {
		out = append(out, cql.All)
	}
	return out
}

func (s spread) String() string {
	return fmt.Sprintf("it wants %d replicas, and the ring has members for %d", s.wanted, s.all)
}

// vnode is a token with the number of its owner.
type vnode struct {
	token int64
	owner int
}

// vnodes are all tokens of a ring in their order.
type vnodes []vnode

func sorted(v vnodes) vnodes {
	slices.SortFunc(v, func(a, b vnode) int { return cmp.Compare(a.token, b.token) })
	return v
}

// ranges calls each for every range, with its end token and its replicas under SimpleStrategy: the token's owner and
// the next distinct owners around the ring. There must be at least as many owners as replicas. holders is valid only
// during the call.
func (v vnodes) ranges(replicas int, each func(token int64, holders []int)) {
	holders := make([]int, 0, replicas)
	for i := range v {
		holders = holders[:0]
		for k := 0; len(holders) < replicas && k < len(v); k++ {
			if o := v[(i+k)%len(v)].owner; !slices.Contains(holders, o) {
				holders = append(holders, o)
			}
		}
		each(v[i].token, holders)
	}
}

// fewest returns the smallest number of replicas that any range has on the owners that match among.
func (v vnodes) fewest(replicas int, among func(owner int) bool) int {
	least := replicas
	v.ranges(replicas, func(_ int64, holders []int) { least = min(least, count(holders, among)) })
	return least
}

// weakest returns the token of owner's range with the fewest replicas on the owners that match among. That range fails
// first.
func (v vnodes) weakest(replicas, owner int, among func(owner int) bool) (token int64, ok bool) {
	least := replicas + 1
	v.ranges(replicas, func(t int64, holders []int) {
		if n := count(holders, among); n < least && slices.Contains(holders, owner) {
			token, least, ok = readable(t), n, true
		}
	})
	return token, ok
}

func count(holders []int, among func(owner int) bool) (n int) {
	for _, o := range holders {
		if among(o) {
			n++
		}
	}
	return n
}
