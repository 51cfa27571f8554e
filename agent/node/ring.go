package node

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/backoff"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Intervals for listing the ring while Cassandra runs. Each listing starts a JVM for a second or two.
const (
	ringEvery = 10 * time.Minute
	// ringSoon is the delay after a port opens or closes. The ring shows a node's start or stop a little later.
	ringSoon = 20 * time.Second
	// ringAgain is the delay after a listing that failed or showed a member that is down or not normal. It doubles up
	// to ringEvery. Listings often fail together when many nodes start on busy hosts, and a view from that time should
	// not block other nodes for ten minutes.
	ringAgain = 30 * time.Second
	// relistAfter is the least delay after a failed listing while a restart waits for the ring.
	relistAfter = 5 * time.Second
)

// ring is Cassandra's view of its ring.
type ring struct {
	view *agentv1.RingView
	// took is how long the listing took.
	took time.Duration
	// failed is when a listing last failed.
	failed time.Time
}

type ringWatcher struct{ *shared }

// watchRing lists the ring periodically until ctx ends.
func (rw *ringWatcher) watchRing(ctx context.Context) {
	if _, ok := rw.o.Reloader.(reload.Lister); !ok {
		return
	}
	for unsettled := 0; ; {
		wait := ringEvery
		rw.mu.Lock()
		if settled(rw.ring.view) && !rw.jvm.failed {
			unsettled = 0
		} else {
			wait, unsettled = backoff.Policy{First: ringAgain, Max: ringEvery}.Pause(unsettled), unsettled+1
		}
		rw.mu.Unlock()
		timer := rw.o.Clock.NewTimer(time.Duration(float64(wait) * (0.9 + 0.2*rw.o.Jitter())))
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-timer.Chan():
		case <-rw.ringAsked:
			timer.Stop()
			select {
			case <-ctx.Done():
				return
			case <-rw.o.Clock.After(time.Duration(float64(ringSoon) * (0.5 + rw.o.Jitter()))):
			}
		}
		rw.listRing(ctx)
	}
}

// settled reports whether the listing succeeded and all members are up and normal.
func settled(v *agentv1.RingView) bool {
	for _, m := range v.GetMembers() {
		if !m.Up || m.State != agentv1.RingState_RING_STATE_NORMAL {
			return false
		}
	}
	return v.GetError() == ""
}

// noteNeighbour schedules a listing if the last one lacks a neighbour's address. A pod has a new one after each restart.
func (pr *prober) noteNeighbour(port *agentv1.Port) {
	address, err := netip.ParseAddr(port.GetAddress())
	if err == nil && port.GetKind() == agentv1.PortKind_PORT_KIND_INTERNODE && !slices.Contains(pr.memberAddresses(), address) {
		pr.ringAsked.send()
	}
}

// listRing lists the ring once, if Cassandra runs. While Cassandra is down the last view stays: its host ID is still
// valid, and the controllers use the other nodes' views for the rest.
func (sh *shared) listRing(ctx context.Context) {
	l, ok := sh.o.Reloader.(reload.Lister)
	sh.mu.Lock()
	up := sh.up
	sh.mu.Unlock()
	if !ok || !up {
		return
	}
	sh.askJVM(ctx)
	began := sh.o.Clock.Now()
	out, err := l.Ring(ctx)
	took := sh.o.Clock.Since(began)
	var v *agentv1.RingView
	if err == nil {
		v, err = cassandra.ParseRing(out)
	}
	if err != nil {
		if ctx.Err() != nil {
			return
		}
		sh.log.Warn("failed to list the ring", "error", err)
		v = &agentv1.RingView{Source: "nodetool", Error: clip.Bytes(fault.From(err).Error(), 512)}
	}
	sh.mu.Lock()
	if err != nil {
		sh.ring.failed = sh.o.Clock.Now()
	}
	same := proto.Equal(sh.ring.view, v)
	if sh.ring.took = took; !same { // an unchanged view keeps its identity, so reports can leave it out
		sh.ring.view = v
	}
	sh.mu.Unlock()
	if !same {
		sh.poke()
	}
}

// memberAddresses returns the addresses from the last listing of the ring.
func (sh *shared) memberAddresses() (out []netip.Addr) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	for _, m := range sh.ring.view.GetMembers() {
		if a, ok := netip.AddrFromSlice(m.Address); ok {
			out = append(out, a.Unmap())
		}
	}
	return out
}

// datacenter returns the node's data centre, or "" while it is unknown.
func (sh *shared) datacenter() string {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	if sh.lastInst == nil {
		return ""
	}
	return cmp.Or(sh.lastInst.Member(sh.ring.view).GetDatacenter(), sh.lastInst.Datacenter)
}

// own returns the agent's region. It is empty until the agent has learnt the controllers' regions.
func (n *Node) own() connection.Own {
	if n.client == nil {
		return connection.Own{}
	}
	return n.client.Own()
}

// knownControllers returns the controllers learnt in this run or the previous one.
func (n *Node) knownControllers() connection.Known {
	if n.client == nil {
		return n.known
	}
	return n.client.Known()
}
