package node

import (
	"bytes"
	"crypto/sha256"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/links"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// ClientsFile is the file in the node's state folder that records application connections.
const ClientsFile = "clients.json"

// A rotation waits for applications to reconnect. So for clientsFor after a reload, the agent checks more often while
// pre-reload connections remain, or the last check failed. The interval doubles up to clientsEvery.
const (
	clientsFor   = time.Hour
	clientsEvery = time.Minute
	// swapWithin is how soon after a reload a health check sees the new leaf. A leaf that first appears later was
	// loaded by Cassandra's poll or by a restart.
	swapWithin = 10 * time.Minute
)

// clientPort returns the CQL port if it uses TLS. The address is left unset, so that connections of applications on the
// node itself count too.
func clientPort(inst *cassandra.Instance) (links.Port, bool) {
	if inst == nil || !inst.NativeTransport || !inst.Client.Active() {
		return links.Port{}, false
	}
	return links.Port{Number: inst.NativePort, PID: inst.Process.PID}, true
}

// noteClients records the open application connections, which keep their certificates across a reload.
func (lc *linkCloser) noteClients() {
	p, ok := clientPort(lc.inst)
	if !ok {
		return
	}
	if err := lc.clientBook.Record(p); err != nil {
		lc.log.Debug("failed to record application connections", "error", err)
	}
	lc.mu.Lock()
	lc.health.reloaded = lc.o.Clock.Now()
	lc.mu.Unlock()
	lc.healthAsked.send()
}

// everyHealth returns the delay until the next health check.
func (hc *healthChecker) everyHealth(every time.Duration) time.Duration {
	hc.mu.Lock()
	since := hc.o.Clock.Since(hc.health.reloaded)
	failed := hc.health.clients.GetReason() == "cql-failed"
	hc.mu.Unlock()
	if since < clientsFor && (failed || len(hc.clientBook.Memory().Old) > 0) {
		return min(every, clientsEvery, max(healthPause, since))
	}
	return every
}

// freshClients returns a function that reports whether a connection was certainly opened after Cassandra began to serve
// leaf. If that cannot be determined, it returns nil and puts the reason in c.
func (hc *healthChecker) freshClients(inst *cassandra.Instance, leaf []byte, c *agentv1.ClientFacts) func(netip.AddrPort) bool {
	p, ok := clientPort(inst)
	if !ok || len(leaf) == 0 {
		c.FreshUnseen = "the CQL port speaks no TLS"
		return nil
	}
	book := hc.clientBook
	changed := !bytes.Equal(hc.leaf, leaf)
	hc.leaf = leaf
	if m := book.Memory(); changed && hc.o.Clock.Since(m.Recorded) > swapWithin {
		if err := book.Record(p); err != nil { // the time of the swap is unknown, so all open connections count as old
			c.FreshUnseen = clip.Bytes(fault.From(err).Error(), 500)
			return nil
		}
	}
	_, err := book.Look(p, false)
	m := book.Memory()
	switch {
	case err != nil:
		c.FreshUnseen = clip.Bytes(fault.From(err).Error(), 500)
		return nil
	case m.Unseen != "":
		c.FreshUnseen = clip.Bytes(m.Unseen, 500)
		return nil
	}
	old := map[netip.AddrPort]bool{}
	for _, o := range m.Old {
		old[netip.AddrPortFrom(o.Remote.Addr().Unmap(), o.Remote.Port())] = true
	}
	sum := sha256.Sum256(leaf)
	c.LeafSha256 = sum[:]
	return func(a netip.AddrPort) bool { return !old[a] }
}

// maxSources is the bound of InstanceFacts.link_sources.
const maxSources = 16

// linkSources returns the local addresses of the links that Cassandra has opened. While it has none, the last result holds.
func (lc *linkCloser) linkSources(inst *cassandra.Instance) []netip.Addr {
	lc.mu.Lock()
	port := links.PortOf(inst).InRing(lc.ring.view)
	lc.mu.Unlock()

	all, _ := lc.linkTable.Links(port) // LinkFacts.unseen reports a table that cannot be read
	var sources []netip.Addr
	for _, l := range all {
		if l.Outbound {
			sources = append(sources, l.Local.Addr().Unmap().WithZone(""))
		}
	}
	slices.SortFunc(sources, netip.Addr.Compare)
	if sources = slices.Compact(sources); len(sources) > 0 {
		lc.sources = sources[:min(len(sources), maxSources)]
	}
	return lc.sources
}
