//go:build linux

package fleetsim

import (
	"context"
	"fmt"
	"io"
	"math"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/agent/links"
)

const (
	// busyPeers is about how many peers share a range with a node of 16 tokens. Its other links carry only gossip.
	busyPeers   = 60
	storagePort = 7000
)

// A link is the connection from one member to another. It is closed until back, in Unix milliseconds.
type link struct {
	dials uint32
	back  int64
}

// wires are the connections of a ring: one in each direction between any two members.
type wires struct {
	mu sync.Mutex
	// all has the link from member a to member b at a*nodes+b.
	all []link
}

// table is the kernel of one host. It implements links.Table and links.Drainer.
type table struct{ *host }

func (t table) index() int { return t.number - t.ring.First }

// Links implements links.Table.
func (t table) Links(p links.Port) ([]links.Link, error) {
	if p.Number != storagePort || !t.isUp() {
		return nil, nil
	}

	w, nodes, self, now := &t.ring.wires, t.ring.Nodes, t.index(), time.Now().UnixMilli()
	w.mu.Lock()
	defer w.mu.Unlock()

	all := make([]links.Link, 0, 2*nodes)
	own := Address(t.number)
	for k := range nodes {
		peer := Address(t.ring.First + k)
		if out := self*nodes + k; k != self && w.all[out].back <= now {
			all = append(all, links.Link{Local: netip.AddrPortFrom(own, 40000), Remote: netip.AddrPortFrom(peer, storagePort),
				Cookie: w.cookie(out), Outbound: true})
		}
		if in := k*nodes + self; k != self && w.all[in].back <= now {
			all = append(all, links.Link{Local: netip.AddrPortFrom(own, storagePort), Remote: netip.AddrPortFrom(peer, 40000),
				Cookie: w.cookie(in)})
		}
	}
	return all, nil
}

func (w *wires) cookie(at int) uint64 { return uint64(w.all[at].dials)<<32 | uint64(at) }

// Cuttable implements links.Table.
func (table) Cuttable() error { return nil }

// Cut closes a link. A busy pair dials again at once, and a quiet one when gossip picks it: each end picks one peer a second.
func (t table) Cut(l links.Link) error {
	w, nodes, at := &t.ring.wires, t.ring.Nodes, int(uint32(l.Cookie))
	from, to := at/nodes, at%nodes

	away := 50 * time.Millisecond
	if isQuiet := (from+to)%nodes >= busyPeers; isQuiet {
		away = time.Duration(-math.Log(1-t.draw()) * float64(nodes) / 2 * float64(time.Second))
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	if w.cookie(at) == l.Cookie {
		w.all[at] = link{dials: w.all[at].dials + 1, back: time.Now().Add(away).UnixMilli()}
		t.closed.Add(1)
	}
	return nil
}

// Drainable implements links.Drainer.
func (table) Drainable(links.Port) error { return nil }

// Drain implements links.Drainer.
func (t table) Drain(_ links.Port, all []links.Link) error {
	for _, l := range all {
		if err := t.Cut(l); err != nil {
			return err
		}
	}
	return nil
}

// cutter returns the client of a real helper that works on this table.
func (t table) cutter(config string) (*links.Cutter, error) {
	port := links.Port{Address: Address(t.number), Number: storagePort}
	site := links.Site{Port: func() (links.Port, error) { return port, nil }, Stopped: func() error { return nil }}

	return links.Over(func() (io.ReadWriteCloser, error) {
		agent, helper := net.Pipe()
		go func() { _ = links.Serve(helper, map[string]links.Site{config: site}, t) }() // the agent reports a failed call
		return agent, nil
	})
}

// SchemaVersions is nodetool describecluster. Its question and the answers open this node's links in both directions.
func (l lifelike) SchemaVersions(ctx context.Context) (string, error) {
	w, nodes, self := &l.ring.wires, l.ring.Nodes, table(l).index()

	var members []string
	w.mu.Lock()
	for k := range nodes {
		w.all[self*nodes+k].back, w.all[k*nodes+self].back = 0, 0
		members = append(members, Address(l.ring.First+k).String())
	}
	w.mu.Unlock()

	return fmt.Sprintf("00000000-0000-3000-8000-000000000000: [%s]\n", strings.Join(members, ", ")), l.take(ctx, l.spec.Pace.Ask)
}
