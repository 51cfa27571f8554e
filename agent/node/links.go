package node

import (
	"context"
	"net/netip"
	"path/filepath"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// LinksFile is the record of connections within the node's state folder.
const LinksFile = "links.json"

// maxReportedPeers keeps a report from growing with the ring.
const maxReportedPeers = 32

// linkWork is the main loop's state for connections that still use old certificates.
type linkWork struct {
	book       *links.Book
	table      links.Table
	uncuttable error
	action     links.Action
	busy       links.Reason
	asked      time.Time
	// drain is nil until the helper has been asked. settled is links.View.Settled.
	drain   *drainCheck
	settled time.Time
	called  links.RollCall
	// clients are the connections of applications.
	clients *links.Book
	// sources are the local addresses of outgoing links, as last seen.
	sources []netip.Addr
	// lacksPorts is true if the last listing does not tell the members on one address apart.
	lacksPorts bool
}

func (n *Node) openLinks() {
	t := n.o.Links
	if t == nil {
		t = links.Kernel()
	}
	n.links = linkWork{table: t, book: links.Open(filepath.Join(n.folder.Dir(), LinksFile), t, n.o.Clock), uncuttable: t.Cuttable(),
		clients: links.Open(filepath.Join(n.folder.Dir(), ClientsFile), t, n.o.Clock)}
}

// noting is a Reloader that records the connections that keep their old certificates across a reload.
type noting struct {
	reload.Reloader
	n *Node
}

// Reload records connections before the reload, in case the agent is killed. It records them again afterwards, because
// a connection opened during the reload may use either certificate.
func (r noting) Reload(ctx context.Context) (reload.Output, error) {
	r.n.noteLinks()
	defer r.n.noteLinks()
	return r.Reloader.Reload(ctx)
}

func (n *Node) noteLinks() {
	n.noteClients()
	p, ok := n.internode()
	if !ok {
		return
	}
	if err := n.links.book.Record(p); err != nil {
		n.log.Warn("failed to record connections that use pre-reload certificates", "error", err)
	}
}

// internode returns the internode port if it uses TLS.
func (n *Node) internode() (links.Port, bool) {
	if n.inst == nil || !n.inst.Internode.Active() {
		return links.Port{}, false
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	return links.PortOf(n.inst).InRing(n.ring.view), true
}

// cycle continues a request to close old connections. It returns when to call it again.
func (n *Node) cycle(ctx context.Context) time.Time {
	for ctx.Err() == nil {
		v := n.linkView(ctx)
		a := links.Decide(v)
		if a.Reason != n.links.action.Reason && a.Code != "" {
			n.log.Info("links", "do", a.Step, "reason", a.Code, "why", a.Message)
		}
		n.links.action = a
		var err error
		switch a.Step {
		case links.CloseLinks:
			err = n.endLinks(ctx, v, a)
		case links.CallPeers:
			n.callPeers(ctx, v.Present)
		case links.PeerReconnected:
			n.links.settled = v.Now
			err = n.links.book.Back()
		case links.Finish:
			err = n.links.book.Finish(v.Request, a.Code, a.Message)
		default:
			return a.Again
		}
		if err != nil {
			n.log.Error("failed to close old connections", "error", err)
			return n.o.Clock.Now().Add(firstTick)
		}
		n.prepareHello()
	}
	return time.Time{}
}

func (n *Node) linkView(ctx context.Context) links.View {
	v := links.View{Now: n.o.Clock.Now(), Busy: n.links.busy, Asked: n.links.asked}
	n.mu.Lock()
	if len(n.ring.view.GetMembers()) > 0 {
		n.links.lacksPorts = cassandra.LacksPorts(n.ring.view)
	}
	if n.target != nil {
		v.Request, v.Orders = n.target.Cycle, links.OrdersFrom(n.target.CycleOrders)
		if n.target.CycleUntil != nil {
			v.Until = n.target.CycleUntil.AsTime()
		}
	}
	n.mu.Unlock()

	_, v.CanCall = n.o.Reloader.(reload.SchemaReader)
	v.Called = n.links.called

	n.checkDrain(ctx, v.Request)
	v.Uncuttable = n.whyUncuttable()

	p, ok := n.internode()
	if ok {
		v.MustReset, v.Spacing, v.Settled = n.links.drain.mustReset(), n.inst.RequestTimeout, n.links.settled
		m := n.links.book.Memory()
		v.Present, v.Unread = n.links.book.Look(p, m.Cut != nil)
	}
	v.Memory = n.links.book.Memory()
	v.Closed = n.linksClosed()
	return v
}

// linksClosed returns why connections may not be closed now. It checks the gates for changes that need no claim.
func (n *Node) linksClosed() links.Reason {
	v := decide.View{Now: n.o.Clock.Now(), Mode: n.mode(), Copied: n.folder.Copied(), Store: decide.StoreView{Manageable: true}}
	v.Hold, _ = install.Held(n.o.Config.HoldFile)
	n.mu.Lock()
	v.Suspended, v.Frozen, v.Released, v.Connected = n.suspended, decide.InForce(n.frozenBy, v.Now), n.released, n.online.Connected
	n.mu.Unlock()
	for _, g := range decide.Gates {
		if reason, message, _, closed := g(v, decide.Action{Do: "cycle"}); closed {
			return links.Reason{Code: reason, Message: message}
		}
	}
	switch {
	case v.Released != "":
		return links.Reason{Code: "released", Message: "the cluster was " + v.Released}
	case !v.Connected:
		return links.Reason{Code: "offline", Message: "no controller can be reached: a freeze would not be heard"}
	case !n.presence.Normal():
		return links.Reason{Code: "node-not-normal", Message: "not all of Cassandra's ports listen"}
	}
	for _, f := range n.stores {
		if f.State == agentv1.InstallState_INSTALL_STATE_MOVING {
			return links.Reason{Code: "moving", Message: "an interrupted install of store " + f.Store + " has to end first"}
		}
	}
	return links.Reason{}
}

// callPeers makes Cassandra ask each member for its schema version. Cassandra dials only when it has a message, and a quiet pair of
// a large ring exchanges none for many minutes.
func (n *Node) callPeers(ctx context.Context, open []links.Link) {
	jvm, ok := n.o.Reloader.(reload.SchemaReader)
	if !ok {
		return
	}

	var versions map[netip.AddrPort]string
	out, err := jvm.SchemaVersions(ctx)
	if err == nil {
		versions, err = cassandra.ParseSchemaVersions(out)
	}
	if err != nil {
		n.log.Warn("failed to make Cassandra call its peers; waiting for gossip", "error", err)
	}

	n.links.called = links.RollCall{At: n.o.Clock.Now(), Failed: err != nil, Open: open}
	for member, version := range versions {
		if version == "" {
			n.links.called.Silent = append(n.links.called.Silent, member.Addr())
		}
	}
}

// endLinks closes the connections of an action. Unless the request is urgent, it does nothing while Cassandra streams.
func (n *Node) endLinks(ctx context.Context, v links.View, a links.Action) error {
	n.links.asked, n.links.busy = v.Now, links.Reason{}
	if !v.Orders.Urgent {
		n.links.busy = n.streaming(ctx)
	}
	if n.links.busy.Code != "" {
		return nil
	}
	if closed := n.linksClosed(); closed.Code != "" {
		return nil // a gate closed after the decision; the caller decides again
	}
	if n.o.Cutter == nil {
		return n.links.book.Finish(v.Request, "no-helper", "this agent was started without a helper that may end connections")
	}
	begun := links.Cut{Request: v.Request, Peer: a.Peer, Links: a.Links, At: n.o.Clock.Now().UTC(), Drained: a.Drain,
		Method: v.Orders.Method, Addresses: a.Addresses}
	if earlier := v.Memory.Cut; earlier != nil { // a reset after a drain
		begun.Request, begun.Method = earlier.Request, earlier.Method
	}
	if err := n.links.book.Begin(begun); err != nil {
		return err
	}
	cut, err := n.o.Cutter.CloseLinks(ctx, n.o.Instance.Config, a)
	if err != nil {
		f := fault.From(err)
		return n.links.book.Finish(v.Request, f.Reason, clip.Bytes(f.Error(), 500))
	}
	n.log.Info("links cut", "peer", a.Peer, "cut", cut, "named", len(a.Links), "drained", a.Drain)
	return nil
}

// streaming returns why Cassandra must not be disturbed. An unclear answer also counts as a reason.
func (n *Node) streaming(ctx context.Context) links.Reason {
	s, ok := n.o.Reloader.(reload.Streamer)
	if !ok {
		return links.Reason{Code: "streams-unknown", Message: "this agent has no way to ask whether Cassandra streams"}
	}
	out, err := s.Netstats(ctx)
	var busy links.Reason
	if err == nil {
		busy, err = links.Streaming(out)
	}
	if err != nil {
		f := fault.From(err)
		return links.Reason{Code: f.Reason, Message: clip.Bytes(f.Error(), 400)}
	}
	return busy
}

// linkFacts describes old connections for the controllers.
func (n *Node) linkFacts() *agentv1.LinkFacts {
	if n.links.book == nil {
		return nil
	}
	m := n.links.book.Memory()
	f := &agentv1.LinkFacts{Unseen: clip.Bytes(m.Unseen, 500), Old: uint32(len(m.Old)), Cycled: m.Done, Result: m.Result,
		Detail: clip.Bytes(m.Detail, 500)}
	if n.links.lacksPorts {
		f.Unseen = "members of the ring share an address, and its listing has no ports; check that the agent can run `nodetool -pp status`"
	}
	peers := links.Peers(m.Old)
	f.FollowsOrders, f.PeerCount = true, uint32(len(peers))
	for _, p := range peers[:min(len(peers), maxReportedPeers)] {
		f.Peers = append(f.Peers, p.AsSlice())
	}
	for _, o := range m.Old {
		if f.Since == nil || o.Since.Before(f.Since.AsTime()) {
			f.Since = timestamppb.New(o.Since)
		}
	}
	if !m.Recorded.IsZero() {
		f.Recorded = timestamppb.New(m.Recorded)
	}
	if err := n.whyUncuttable(); err != nil {
		f.Uncuttable = clip.Bytes(fault.From(err).Error(), 500)
	}
	n.addDrainFacts(f)
	if a := n.links.action; a.Step == links.Wait {
		f.Waits, f.WaitsFor = a.Code, clip.Bytes(a.Message, 500)
	}
	return f
}

func (n *Node) linkStatus() *nodestatus.LinkStatus {
	f := n.linkFacts()
	if f == nil {
		return nil
	}
	s := &nodestatus.LinkStatus{Old: int(f.Old), Unseen: f.Unseen, Cycled: f.Cycled, Result: f.Result, Detail: f.Detail,
		WaitsFor: f.WaitsFor}
	for _, p := range links.Peers(n.links.book.Memory().Old) {
		s.Peers = append(s.Peers, p.String())
	}
	if f.Since != nil {
		s.Since = f.Since.AsTime()
	}
	if f.Recorded != nil {
		s.Recorded = f.Recorded.AsTime()
	}
	n.mu.Lock()
	s.Request = n.target.GetCycle()
	n.mu.Unlock()
	return s
}
