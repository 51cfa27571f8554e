//go:build linux && components

package replicas

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
)

// A set has a bit for each member of a ring.
type set uint32

func (s set) has(member int) bool { return s>>member&1 == 1 }

func (s set) members() (out []int) {
	for i := 0; s>>i != 0; i++ {
		if s.has(i) {
			out = append(out, i)
		}
	}
	return out
}

func (s set) hostIDs() (out []string) {
	for _, i := range s.members() {
		out = append(out, strconv.Itoa(i))
	}
	return out
}

type member struct {
	Datacenter string  `json:"datacenter"`
	Rack       string  `json:"rack"`
	Tokens     []int64 `json:"tokens,omitempty"`
}

// A query is a read at a level. Only a local level has the data centre of its coordinator.
type query struct {
	Level      topology.Level `json:"level"`
	Datacenter string         `json:"datacenter,omitempty"`
}

// keyspace is the name of each ring's only keyspace.
const keyspace = "k"

func (q query) loss() topology.Loss {
	return topology.Loss{Keyspace: keyspace, Level: q.Level, Datacenter: q.Datacenter}
}

// all shows each replica of a range, since the read fails without any one of them. Lost does not judge it.
const all topology.Level = "ALL"

// A stop takes down some members of a rack while others are down already.
type stop struct{ rack, stopping, down set }

// A sample is a generated ring with one keyspace. Judge.java reads its exported fields.
type sample struct {
	Members  []member          `json:"members"`
	Strategy string            `json:"strategy"`
	Options  map[string]string `json:"options"`
	Sets     []set             `json:"sets"`
	Queries  []query           `json:"queries"`

	seed      uint64
	hasVnodes bool
	factors   map[string]topology.Factor
	racks     []set
	stops     []stop
}

func pick[T any](random *rand.Rand, from ...T) T { return from[random.IntN(len(from))] }

func generate(seed uint64) *sample {
	random := rand.New(rand.NewPCG(seed, 0))
	s := &sample{seed: seed, hasVnodes: seed%2 == 1, Queries: []query{{Level: topology.One}, {Level: topology.Quorum}, {Level: all}}}

	datacenters := []string{"dc1", "dc2", "dc3"}[:1+random.IntN(3)]
	for _, datacenter := range datacenters {
		s.addMembers(random, datacenter)
		s.Queries = append(s.Queries, query{topology.LocalOne, datacenter}, query{topology.LocalQuorum, datacenter})
	}

	s.dealTokens(random)
	s.chooseKeyspace(random, datacenters)
	s.chooseSets(random)
	return s
}

// addMembers adds at most nine, so that three data centres fit in a set.
func (s *sample) addMembers(random *rand.Rand, datacenter string) {
	size, racks, isEven := pick(random, 1, 2, 3, 4, 5, 6, 6, 7, 9), pick(random, 1, 2, 3, 3, 3, 4, 5), random.IntN(2) == 0
	for i := range size {
		rack := i % racks
		if !isEven {
			rack = random.IntN(racks)
		}
		s.Members = append(s.Members, member{Datacenter: datacenter, Rack: fmt.Sprint("r", rack+1)})
	}
}

func (s *sample) dealTokens(random *rand.Rand) {
	count, hasTokenless := 1, random.IntN(3) == 0
	if s.hasVnodes {
		count = pick(random, 4, 8, 16)
	}

	// Operators who set initial_token space the tokens evenly, and let racks and data centres take turns.
	isSpaced := !s.hasVnodes && random.IntN(2) == 0
	positions := map[string]int64{}

	for i := range s.Members {
		m := &s.Members[i]
		switch {
		case i > 0 && hasTokenless && random.IntN(4) == 0:
		case isSpaced:
			m.Tokens = []int64{positions[m.Datacenter]*(math.MaxInt64/10) + int64(i)}
			positions[m.Datacenter]++
		default:
			for range count {
				m.Tokens = append(m.Tokens, int64(random.Uint64()))
			}
		}
	}
}

func (s *sample) chooseKeyspace(random *rand.Rand, datacenters []string) {
	s.Options, s.factors = map[string]string{}, map[string]topology.Factor{}
	choose := func(option, datacenter string) {
		f := topology.Factor{Replicas: pick(random, 0, 1, 2, 3, 3, 3, 3, 3, 4, 5, 7)}
		s.Options[option] = strconv.Itoa(f.Replicas)

		// Cassandra refuses transient replicas with vnodes.
		if !s.hasVnodes && f.Replicas > 1 && random.IntN(3) == 0 {
			f.Transient = 1 + random.IntN(f.Replicas-1)
			s.Options[option] = fmt.Sprintf("%d/%d", f.Replicas, f.Transient)
		}
		s.factors[datacenter] = f
	}

	if random.IntN(4) == 0 {
		s.Strategy = topology.Simple
		choose("replication_factor", "")
		return
	}

	s.Strategy = topology.NetworkTopology
	for _, datacenter := range datacenters {
		if random.IntN(8) > 0 {
			choose(datacenter, datacenter)
		}
	}
	if random.IntN(8) == 0 {
		choose("removed", "removed")
	}
}

func (s *sample) chooseSets(random *rand.Rand) {
	one := func() set { return 1 << random.IntN(len(s.Members)) }
	everyone := set(1)<<len(s.Members) - 1

	racks := map[string]set{}
	s.Sets = []set{0}
	for i, m := range s.Members {
		racks[m.Datacenter+"/"+m.Rack] |= 1 << i
		s.Sets = append(s.Sets, 1<<i)
	}
	s.racks = slices.Sorted(maps.Values(racks))
	s.Sets = append(s.Sets, s.racks...)

	for range 4 {
		first, second := one(), one()
		half, other := set(random.Uint32()), set(random.Uint32())
		s.Sets = append(s.Sets, first|second, everyone&half&pick(random, everyone, other))

		rack := pick(random, s.racks...)
		stopping := pick(random, rack, rack&half, set(1)<<pick(random, rack.members()...))
		down := pick(random, 0, first, first, first|second) &^ stopping
		s.stops = append(s.stops, stop{rack, stopping, down})
		s.Sets = append(s.Sets, down, stopping|down)
	}

	slices.Sort(s.Sets)
	s.Sets = slices.Compact(s.Sets)
}

// tokens returns the end of each range, in the order of Judge.java.
func (s *sample) tokens() (out []int64) {
	for _, m := range s.Members {
		out = append(out, m.Tokens...)
	}
	slices.Sort(out)
	return out
}

// topology returns what CSM knows of the ring, which excludes the tokens.
func (s *sample) topology() topology.Ring {
	var members []topology.Member
	for i, m := range s.Members {
		members = append(members, topology.Member{HostID: strconv.Itoa(i), State: topology.Normal, OwnsTokens: len(m.Tokens) > 0,
			Place: topology.Place{Datacenter: m.Datacenter, Rack: m.Rack}})
	}

	r := topology.New(members)
	r.Keyspaces = []topology.Keyspace{{Name: keyspace, Strategy: s.Strategy, Factors: s.factors}}
	return r
}

func (s *sample) String() string {
	var members []string
	for i, m := range s.Members {
		members = append(members, fmt.Sprintf("%d=%s/%s(%d)", i, m.Datacenter, m.Rack, len(m.Tokens)))
	}
	return fmt.Sprintf("seed %d, %s %v, members (tokens) %s", s.seed, s.Strategy, s.Options, strings.Join(members, " "))
}
