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

// linkCloser is the part of the main loop that records and closes connections that still use old certificates.
type linkCloser struct {
	*instance
	book       *links.Book
	uncuttable error
	action     links.Action
	busy       links.Reason
	asked      time.Time
	// drain is nil until the helper has been asked. settled is links.View.Settled.
	drain   *drainCheck
	settled time.Time
	called  links.RollCall
	// sources are the local addresses of outgoing links, as last seen.
	sources []netip.Addr
	// lacksPorts is true if the last listing does not tell the members on one address apart.
	lacksPorts bool
}

func newLinkCloser(in *instance) *linkCloser {
	return &linkCloser{instance: in, uncuttable: in.linkTable.Cuttable(),
		book: links.Open(filepath.Join(in.folder.Dir(), LinksFile), in.linkTable, in.o.Clock)}
}

// noting is a Reloader that records the connections that keep their old certificates across a reload.
type noting struct {
	reload.Reloader
	links *linkCloser
}

// Reload records connections before the reload, in case the agent is killed. It records them again afterwards, because
// a connection opened during the reload may use either certificate.
func (r noting) Reload(ctx context.Context) (reload.Output, error) {
	r.links.noteLinks()
	defer r.links.noteLinks()
	return r.Reloader.Reload(ctx)
}

func (lc *linkCloser) noteLinks() {
	lc.noteClients()
	p, ok := lc.internode()
	if !ok {
		return
	}
	if err := lc.book.Record(p); err != nil {
		lc.log.Warn("failed to record connections that use pre-reload certificates", "error", err)
	}
}

// internode returns the internode port if it uses TLS.
func (lc *linkCloser) internode() (links.Port, bool) {
	if lc.inst == nil || !lc.inst.Internode.Active() {
		return links.Port{}, false
	}

	lc.mu.Lock()
	defer lc.mu.Unlock()
	return links.PortOf(lc.inst).InRing(lc.ring.view), true
}

// cycle continues a request to close old connections. It returns when to call it again.
func (lc *linkCloser) cycle(ctx context.Context, afterStep func()) time.Time {
	for ctx.Err() == nil {
		v := lc.linkView(ctx)
		a := links.Decide(v)
		if a.Reason != lc.action.Reason && a.Code != "" {
			lc.log.Info("links", "do", a.Step, "reason", a.Code, "why", a.Message)
		}
		lc.action = a
		var err error
		switch a.Step {
		case links.CloseLinks:
			err = lc.endLinks(ctx, v, a)
		case links.CallPeers:
			lc.callPeers(ctx, v.Present)
		case links.PeerReconnected:
			lc.settled = v.Now
			err = lc.book.Back()
		case links.Finish:
			err = lc.book.Finish(v.Request, a.Code, a.Message)
		default:
			return a.Again
		}
		if err != nil {
			lc.log.Error("failed to close old connections", "error", err)
			return lc.o.Clock.Now().Add(firstTick)
		}
		afterStep()
	}
	return time.Time{}
}

func (lc *linkCloser) linkView(ctx context.Context) links.View {
	v := links.View{Now: lc.o.Clock.Now(), Busy: lc.busy, Asked: lc.asked}
	lc.mu.Lock()
	if len(lc.ring.view.GetMembers()) > 0 {
		lc.lacksPorts = cassandra.LacksPorts(lc.ring.view)
	}
	if lc.target != nil {
		v.Request, v.Orders = lc.target.Cycle, links.OrdersFrom(lc.target.CycleOrders)
		if lc.target.CycleUntil != nil {
			v.Until = lc.target.CycleUntil.AsTime()
		}
	}
	lc.mu.Unlock()

	_, v.CanCall = lc.o.Reloader.(reload.SchemaReader)
	v.Called = lc.called

	lc.checkDrain(ctx, v.Request)
	v.Uncuttable = lc.whyUncuttable()

	p, ok := lc.internode()
	if ok {
		v.MustReset, v.Spacing, v.Settled = lc.drain.mustReset(), lc.inst.RequestTimeout, lc.settled
		m := lc.book.Memory()
		v.Present, v.Unread = lc.book.Look(p, m.Cut != nil)
	}
	v.Memory = lc.book.Memory()
	v.Closed = lc.linksClosed()
	return v
}

// linksClosed returns why connections may not be closed now. It checks the gates for changes that need no claim.
func (lc *linkCloser) linksClosed() links.Reason {
	v := decide.View{Now: lc.o.Clock.Now(), Mode: lc.mode(), Copied: lc.folder.Copied(), Store: decide.StoreView{Manageable: true}}
	v.Hold, _ = install.Held(lc.o.Config.HoldFile)
	lc.mu.Lock()
	v.Suspended, v.Frozen, v.Released, v.Connected = lc.suspended, decide.InForce(lc.frozenBy, v.Now), lc.released, lc.online.Connected
	lc.mu.Unlock()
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
	case !lc.presence.Normal():
		return links.Reason{Code: "node-not-normal", Message: "not all of Cassandra's ports listen"}
	}
	for _, f := range lc.stores {
		if f.State == agentv1.InstallState_INSTALL_STATE_MOVING {
			return links.Reason{Code: "moving", Message: "an interrupted install of store " + f.Store + " has to end first"}
		}
	}
	return links.Reason{}
}

// callPeers makes Cassandra ask each member for its schema version. Cassandra dials only when it has a message, and a quiet pair of
// a large ring exchanges none for many minutes.
func (lc *linkCloser) callPeers(ctx context.Context, open []links.Link) {
	jvm, ok := lc.o.Reloader.(reload.SchemaReader)
	if !ok {
		return
	}

	var versions map[netip.AddrPort]string
	out, err := jvm.SchemaVersions(ctx)
	if err == nil {
		versions, err = cassandra.ParseSchemaVersions(out)
	}
	if err != nil {
		lc.log.Warn("failed to make Cassandra call its peers; waiting for gossip", "error", err)
	}

	lc.called = links.RollCall{At: lc.o.Clock.Now(), Failed: err != nil, Open: open}
	for member, version := range versions {
		if version == "" {
			lc.called.Silent = append(lc.called.Silent, member.Addr())
		}
	}
}

// endLinks closes the connections of an action. Unless the request is urgent, it does nothing while Cassandra streams.
func (lc *linkCloser) endLinks(ctx context.Context, v links.View, a links.Action) error {
	lc.asked, lc.busy = v.Now, links.Reason{}
	if !v.Orders.Urgent {
		lc.busy = lc.streaming(ctx)
	}
	if lc.busy.Code != "" {
		return nil
	}
	if closed := lc.linksClosed(); closed.Code != "" {
		return nil // a gate closed after the decision; the caller decides again
	}
	if lc.o.Cutter == nil {
		return lc.book.Finish(v.Request, "no-helper", "this agent was started without a helper that may end connections")
	}
	begun := links.Cut{Request: v.Request, Peer: a.Peer, Links: a.Links, At: lc.o.Clock.Now().UTC(), Drained: a.Drain,
		Method: v.Orders.Method, Addresses: a.Addresses}
	if earlier := v.Memory.Cut; earlier != nil { // a reset after a drain
		begun.Request, begun.Method = earlier.Request, earlier.Method
	}
	if err := lc.book.Begin(begun); err != nil {
		return err
	}
	cut, err := lc.o.Cutter.CloseLinks(ctx, lc.o.Instance.Config, a)
	if err != nil {
		f := fault.From(err)
		return lc.book.Finish(v.Request, f.Reason, clip.Bytes(f.Error(), 500))
	}
	lc.log.Info("links cut", "peer", a.Peer, "cut", cut, "named", len(a.Links), "drained", a.Drain)
	return nil
}

// streaming returns why Cassandra must not be disturbed. An unclear answer also counts as a reason.
func (lc *linkCloser) streaming(ctx context.Context) links.Reason {
	s, ok := lc.o.Reloader.(reload.Streamer)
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
func (lc *linkCloser) linkFacts() *agentv1.LinkFacts {
	if lc.book == nil {
		return nil
	}
	m := lc.book.Memory()
	f := &agentv1.LinkFacts{Unseen: clip.Bytes(m.Unseen, 500), Old: uint32(len(m.Old)), Cycled: m.Done, Result: m.Result,
		Detail: clip.Bytes(m.Detail, 500)}
	if lc.lacksPorts {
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
	if err := lc.whyUncuttable(); err != nil {
		f.Uncuttable = clip.Bytes(fault.From(err).Error(), 500)
	}
	lc.addDrainFacts(f)
	if a := lc.action; a.Step == links.Wait {
		f.Waits, f.WaitsFor = a.Code, clip.Bytes(a.Message, 500)
	}
	return f
}

func (lc *linkCloser) linkStatus() *nodestatus.LinkStatus {
	f := lc.linkFacts()
	if f == nil {
		return nil
	}
	s := &nodestatus.LinkStatus{Old: int(f.Old), Unseen: f.Unseen, Cycled: f.Cycled, Result: f.Result, Detail: f.Detail,
		WaitsFor: f.WaitsFor}
	for _, p := range links.Peers(lc.book.Memory().Old) {
		s.Peers = append(s.Peers, p.String())
	}
	if f.Since != nil {
		s.Since = f.Since.AsTime()
	}
	if f.Recorded != nil {
		s.Recorded = f.Recorded.AsTime()
	}
	lc.mu.Lock()
	s.Request = lc.target.GetCycle()
	lc.mu.Unlock()
	return s
}
