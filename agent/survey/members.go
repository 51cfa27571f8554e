package survey

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/shared/cassandra/cql"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
)

// Each node probes the members that follow it, ordered by data centre and host ID. It takes the next probed of the
// whole ring, so that each member has three readers. It also takes the next probedHere of its own data centre, so that
// a local quorum is checked even where the order leaves that data centre.
const (
	probed     = 3
	probedHere = 2
)

const maxMembers = 5000

// member is a node from system.local or system.peers_v2.
type member struct {
	hostID []byte
	peer   netip.Addr
	port   int
	dc     string
	// tokens are loaded on demand, because those of a large ring take megabytes.
	tokens []int64
	read   bool
}

// members holds all members of a ring, this node first. A member without tokens (join_ring: false) holds no replica.
type members struct {
	reader Reader
	all    []*member
}

func membersOf(ctx context.Context, r Reader) (ms members, partitioner string, err error) {
	ms.reader = r
	rows, _, err := r.Query(ctx, `SELECT host_id, data_center, partitioner FROM system.local`, cql.One, 1)
	if err != nil || len(rows) == 0 {
		return ms, "", unread(err, "system.local")
	}
	ms.all, partitioner = []*member{{hostID: rows[0].UUID("host_id"), dc: rows[0].Text("data_center")}}, rows[0].Text("partitioner")
	rows, isCut, err := r.Query(ctx, `SELECT peer, peer_port, host_id, data_center FROM system.peers_v2`, cql.One, maxMembers)
	if isCut {
		err = fmt.Errorf("it has more than %d rows", maxMembers)
	}
	if err != nil {
		return ms, "", unread(err, "system.peers_v2")
	}
	for _, x := range rows {
		m := &member{hostID: x.UUID("host_id"), peer: x.Address("peer"), port: x.Int("peer_port"), dc: x.Text("data_center")}
		if m.hostID != nil && m.peer.IsValid() {
			ms.all = append(ms.all, m)
		}
	}
	return ms, partitioner, nil
}

// Datacenters returns the data centre of each other member, and the number of members in the node's own.
func Datacenters(ctx context.Context, r Reader) (peers map[netip.AddrPort]string, here int, err error) {
	ms, _, err := membersOf(ctx, r)
	if err != nil {
		return nil, 0, err
	}

	peers, here = map[netip.AddrPort]string{}, 1
	for _, m := range ms.all[1:] {
		peers[netip.AddrPortFrom(m.peer.Unmap(), uint16(m.port))] = m.dc
		if m.dc == ms.self().dc {
			here++
		}
	}
	return peers, here, nil
}

func (ms members) self() *member { return ms.all[0] }

// next returns the members whose ranges this node probes.
func (ms members) next() []*member {
	self := ms.self()
	order := func(a, b *member) int { return cmp.Or(cmp.Compare(a.dc, b.dc), bytes.Compare(a.hostID, b.hostID)) }
	sorted := slices.SortedFunc(slices.Values(ms.all[1:]), order)
	at, _ := slices.BinarySearchFunc(sorted, self, order)
	around := slices.Concat(sorted[at:], sorted[:at])
	out := slices.Clone(around[:min(len(around), probed)])
	here := slices.DeleteFunc(around, func(m *member) bool { return m.dc != self.dc })
	for _, m := range here[:min(len(here), probedHere)] {
		if !slices.Contains(out, m) {
			out = append(out, m)
		}
	}
	return out
}

// tokensOf reads the tokens of one member, once.
func (ms members) tokensOf(ctx context.Context, m *member) ([]int64, error) {
	if m.read {
		return m.tokens, nil
	}
	from, statement := "system.local", `SELECT tokens FROM system.local`
	if m != ms.self() {
		from, statement = "system.peers_v2", fmt.Sprintf(`SELECT tokens FROM system.peers_v2 WHERE peer = '%s' AND peer_port = %d`,
			m.peer, m.port)
	}
	rows, _, err := ms.reader.Query(ctx, statement, cql.One, 1)
	if err != nil {
		return nil, unread(err, from)
	}
	for _, row := range rows {
		for _, s := range row.Texts("tokens") {
			if n, err := strconv.ParseInt(s, 10, 64); err == nil {
				m.tokens = append(m.tokens, n)
			}
		}
	}
	m.read = true
	return m.tokens, nil
}

// owners counts the members that match among and have tokens. It stops at enough.
func (ms members) owners(ctx context.Context, enough int, among func(*member) bool) (n int, err error) {
	for _, m := range ms.all {
		if n >= enough {
			break
		}
		if !among(m) {
			continue
		}
		tokens, err := ms.tokensOf(ctx, m)
		if err != nil {
			return 0, err
		}
		n += min(len(tokens), 1)
	}
	return n, nil
}

// vnodes reads all tokens of the ring. An owner is an index into ms.all.
func (ms members) vnodes(ctx context.Context) (out topology.Vnodes, err error) {
	for i, m := range ms.all {
		tokens, err := ms.tokensOf(ctx, m)
		if err != nil {
			return nil, err
		}
		for _, t := range tokens {
			out = append(out, topology.Vnode{Token: t, Owner: i})
		}
	}
	return out.Sorted(), nil
}

// anyToken picks the token to probe: the smallest readable one, so that the choice does not depend on other members.
func anyToken(tokens []int64) (token int64, ok bool) {
	token = math.MaxInt64
	for _, t := range tokens {
		token, ok = min(token, readable(t)), true
	}
	return token, ok
}

// readable returns a token in the range that ends at t. The minimum token ends the wrapping range, and no key has it.
func readable(t int64) int64 {
	if t == math.MinInt64 {
		return math.MaxInt64
	}
	return t
}
