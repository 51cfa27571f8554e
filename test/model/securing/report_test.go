//go:build unix

package securing

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// health is what an agent has last asked Cassandra. Its answers grow old, as those of a real agent do.
type health struct {
	look    uint64
	process string
	ring    *agentv1.RingView
	facts   *agentv1.HealthFacts
	clients *agentv1.ClientFacts
	links   *agentv1.LinkCheck
	jmx     []string
	listed  []*client
	// watched is when the agent last repeated the check for a migration, and relisted when it last listed the ring.
	watched, relisted time.Time
}

func agentFacts(h *host) *agentv1.AgentFacts {
	return &agentv1.AgentFacts{Version: "v1", Mode: agentv1.Mode_MODE_MANAGE, GenerationCounter: h.agent.starts + 1, Machine: []byte(h.dir)}
}

func instanceFacts(h *host) *agentv1.InstanceFacts {
	facts := &agentv1.InstanceFacts{ClusterName: "ring", Datacenter: h.datacenter, Rack: h.rack, CassandraVersion: "5.0.8",
		ListenAddress: h.listenAddress(), BroadcastAddress: h.address(), LinkSources: []string{h.listenAddress()}, StoragePort: 7000, NativePort: 9042,
		Running: h.running != nil}
	if h.isTranslated {
		facts.RpcAddress, facts.BroadcastRpcAddress = h.listenAddress(), h.address()
	}
	if h.starts > 0 && !h.ownsNoToken {
		facts.HostId = fmt.Sprintf("00000000-0000-0000-0000-%012x", h.number)
	}
	return facts
}

// report sends the agent's facts if they have changed. It connects if the agent has no stream.
func (w *world) report(h *host) {
	a := h.agent
	w.updateHealth(h)

	inst := instanceFacts(h)
	inst.Health, inst.Clients = a.health.facts, a.health.clients
	inst.Migration = a.runner.Facts()
	inst.Migration.IsSeed, inst.Migration.CanRelay = slices.Contains(w.seeds, h.name), true
	inst.Migration.Guard, inst.Migration.Doors, inst.Migration.Links = a.guard.Facts(), w.doorFacts(h), a.health.links

	r := registry.Report{UID: a.UID, Incarnation: a.Incarnation, Agent: agentFacts(h), Instance: inst}
	for _, s := range a.file.Stores {
		r.Stores = append(r.Stores, storeFacts(h, s))
	}
	command, err := r.Encode()
	w.must(err)
	command.RingSha256, command.Ring = w.encodeView(a.health.ring)

	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(command)
	w.must(err)

	switch {
	case a.stream == "":
		a.stream = fmt.Sprint(h.number, "-", w.turns)
		w.must(w.csm.Fleet.Connected(w.ctx, command, "csm1", a.stream))
	case !bytes.Equal(encoded, a.sent):
		w.onController(func() error { return w.csm.Fleet.Reported(w.ctx, command) })
	}
	a.sent = encoded

	if len(a.health.facts.GetWorks()) == 0 {
		a.repairKnownSince = 0
	} else if a.repairKnownSince == 0 {
		a.repairKnownSince = w.turns
	}

	for _, c := range a.health.listed {
		if c.knownSince == 0 {
			c.knownSince = w.turns
		}
	}
	a.health.listed = nil
}

// encodeView encodes a view once, however many agents report it.
func (w *world) encodeView(view *agentv1.RingView) (sum, body []byte) {
	if w.encodedViews[view] == nil {
		w.encodedViews[view] = &clusterv1.AgentReported{}
		w.must(ring.EncodeView(w.encodedViews[view], &agentv1.InstanceFacts{Ring: view}))
	}
	return w.encodedViews[view].RingSha256, w.encodedViews[view].Ring
}

// updateHealth answers a request. Without one, an agent lists the clients every minute, and the ring every ten.
func (w *world) updateHealth(h *host) {
	last := &h.agent.health
	if h.agent.target.GetLook() > last.look || h.process.ID != last.process {
		*last = w.checkHealth(h)
		return
	}

	if w.isWatchDue(h) && w.hasHealthChanged(h) {
		fresh := w.checkHealth(h)
		fresh.facts.Hints, fresh.ring, fresh.relisted = w.hintsLeft(h), last.ring, last.relisted
		*last = fresh
	}
	if w.isListingDue(h) {
		last.ring, last.relisted = w.viewOf(h), w.now()
	}

	if last.clients == nil || w.isLarge || w.now().Sub(last.clients.Time.AsTime()) < time.Minute {
		return
	}
	fresh := w.checkHealth(h)

	isSame := func(a, b *agentv1.SeenClient) bool { return proto.Equal(a, b) }
	if !slices.EqualFunc(fresh.clients.Seen, last.clients.Seen, isSame) || !slices.Equal(fresh.jmx, last.jmx) {
		last.clients, last.jmx, last.listed = fresh.clients, fresh.jmx, fresh.listed
	}
	if w.now().Sub(last.facts.Time.AsTime()) >= 10*time.Minute {
		last.ring = fresh.ring
	}
}

// agentsWatchEvery is how often an agent repeats its check for a migration, and lists a ring in which it saw a node down.
const agentsWatchEvery = 30 * time.Second

func (w *world) isWatchDue(h *host) bool {
	return h.running != nil && h.agent.target.GetMigration().GetWatch() && w.now().Sub(h.agent.health.watched) >= agentsWatchEvery
}

// isListingDue pauses for longer than a real agent at first, and for less later on.
func (w *world) isListingDue(h *host) bool {
	last := h.agent.health
	isDown := func(m *agentv1.RingMember) bool { return !m.Up }
	return w.isLarge && h.running != nil && w.now().Sub(last.relisted) >= 10*agentsWatchEvery && slices.ContainsFunc(last.ring.GetMembers(), isDown)
}

// isCheckDue repeats the agent's check, and reports whether it has something to report.
func (w *world) isCheckDue(h *host) bool {
	if w.isWatchDue(h) && !w.hasHealthChanged(h) {
		h.agent.health.watched = w.now()
	}
	if w.now().Sub(h.agent.health.relisted) >= 10*agentsWatchEvery && !w.isListingDue(h) {
		h.agent.health.relisted = w.now()
	}
	return w.isWatchDue(h) || w.isListingDue(h)
}

func (w *world) hasHealthChanged(h *host) bool {
	last := h.agent.health.facts
	now := &agentv1.HealthFacts{Works: w.worksOf(h), Hints: w.hintsLeft(h)}
	return !proto.Equal(now, &agentv1.HealthFacts{Works: last.GetWorks(), Hints: last.GetHints()})
}

// hintsLeft returns those of the last answer that are not delivered yet.
func (w *world) hintsLeft(h *host) *agentv1.Hints {
	return &agentv1.Hints{HostIds: slices.DeleteFunc(slices.Clone(h.agent.health.facts.GetHints().GetHostIds()), func(id []byte) bool {
		return !slices.ContainsFunc(w.hinted, func(x *host) bool { return bytes.Equal(x.hostID(), id) })
	})}
}

func (w *world) viewOf(h *host) *agentv1.RingView {
	if view := w.views[w.linkKindOf(h)]; view != nil {
		return view
	}

	view := &agentv1.RingView{Source: "nodetool"}
	for _, m := range w.owners() {
		view.Members = append(view.Members, &agentv1.RingMember{HostId: m.hostID(), Address: m.addressBytes(), Up: canLink(h, m),
			State: agentv1.RingState_RING_STATE_NORMAL, Datacenter: m.datacenter, Rack: m.rack})
	}

	if w.views == nil {
		w.views = map[linkKind]*agentv1.RingView{}
	}
	w.views[w.linkKindOf(h)] = view
	return view
}

func (w *world) doorFacts(h *host) *agentv1.DoorFacts {
	a := h.agent
	facts := &agentv1.DoorFacts{FollowsManifest: w.inPods, HostNames: &agentv1.HostNameFacts{}, JmxClients: a.health.jmx,
		JmxNeedsNoLine: a.runner.NeedsNoJMXLine()}
	facts.Keystore, facts.Truststore = a.file.OrdinaryFiles()

	for _, name := range protection.Conditional {
		door := &agentv1.Door{Name: name}
		if name != nodeconfig.NodesOnly && !a.runner.Site.ManageYAML {
			door.Obstacle = "the agent may not edit cassandra-env.sh"
		}
		facts.Doors = append(facts.Doors, door)
	}
	return facts
}

// clientsOf returns the clients that are connected to a node.
func (w *world) clientsOf(h *host) []*client {
	return slices.DeleteFunc(slices.Clone(w.clients), func(c *client) bool { return h.running == nil || !w.connects(c, *h.running) })
}

func (w *world) checkHealth(h *host) health {
	look, now := h.agent.target.GetLook(), timestamppb.New(w.now())
	out := health{look: look, process: h.process.ID, listed: w.clientsOf(h), links: w.checkLinks(h), watched: w.now(), relisted: w.now(),
		facts:   &agentv1.HealthFacts{Time: now, Look: look, Keyspaces: w.keyspaces()},
		clients: &agentv1.ClientFacts{Time: now}}
	if h.running == nil {
		out.clients.Unseen = "Cassandra is not running"
		return out
	}

	out.ring, out.facts.Works, out.facts.Hints = w.viewOf(h), w.worksOf(h), w.hintsOf(h)
	if !w.hasLogin(h) {
		out.facts.Keyspaces, out.listed, out.clients.Unseen = nil, nil, "the agent has no login"
	}

	for _, c := range out.listed {
		if c.usesJMX {
			out.jmx = append(out.jmx, c.address())
		} else {
			out.clients.Seen = append(out.clients.Seen, seenClient(c, *h.running))
		}
	}
	return out
}

func seenClient(c *client, s nodeconfig.Settings) *agentv1.SeenClient {
	seen := &agentv1.SeenClient{Address: []byte{10, 9, 0, c.number}, User: "anonymous", Driver: "java", Connections: 1}
	if s.Authenticator != nodeconfig.NoLogins {
		seen.User = c.role
	}
	if c.hasTLS {
		seen.Tls = "TLSv1.3"
	}
	return seen
}

func (w *world) checkLinks(h *host) *agentv1.LinkCheck {
	asked := h.agent.target.GetMigration()
	if asked == nil {
		return nil
	}

	check := &agentv1.LinkCheck{Look: h.agent.target.Look, Watches: asked.Watch}
	if h.running == nil {
		return check
	}

	for _, peer := range w.runningHosts() {
		switch {
		case peer == h:
			continue
		case encrypts(peer, h):
			check.Encrypted++
		default:
			if check.Plaintext++; len(check.PlaintextPeers) < 16 {
				check.PlaintextPeers = append(check.PlaintextPeers, peer.address())
			}
		}

		isRefused := !peer.running.Internode.AcceptsTLS()
		if asked.Handshake && check.HandshakeError == "" && (check.HandshakePeer == "" || isRefused) {
			check.HandshakePeer = peer.address()
			if isRefused {
				check.HandshakeError = "it accepts no TLS"
			}
		}
	}

	for _, name := range asked.Attempts {
		check.Attempts = append(check.Attempts, &agentv1.AccessAttempt{Name: name, Refused: w.refuses(*h.running, name)})
	}
	return check
}
