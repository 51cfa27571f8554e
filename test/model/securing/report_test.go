//go:build unix

package securing

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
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
}

func agentFacts(h *host) *agentv1.AgentFacts {
	return &agentv1.AgentFacts{Version: "v1", Mode: agentv1.Mode_MODE_MANAGE, GenerationCounter: h.agent.starts + 1, Machine: []byte(h.dir)}
}

func instanceFacts(h *host) *agentv1.InstanceFacts {
	facts := &agentv1.InstanceFacts{ClusterName: "ring", Datacenter: h.datacenter, Rack: h.rack, CassandraVersion: "5.0.8",
		ListenAddress: h.address(), BroadcastAddress: h.address(), LinkSources: []string{h.address()}, StoragePort: 7000, NativePort: 9042,
		Running: h.running != nil}
	if h.starts > 0 {
		facts.HostId = fmt.Sprintf("00000000-0000-0000-0000-%012x", h.number)
	}
	return facts
}

// report sends the agent's facts if they have changed. It connects if the agent has no stream.
func (w *world) report(h *host) {
	a := h.agent
	w.updateHealth(h)

	inst := instanceFacts(h)
	inst.Ring, inst.Health, inst.Clients = a.health.ring, a.health.facts, a.health.clients
	inst.Migration = a.runner.Facts()
	inst.Migration.Guard, inst.Migration.Doors, inst.Migration.Links = a.guard.Facts(), w.doorFacts(h), a.health.links

	r := fleet.Report{UID: a.UID, Incarnation: a.Incarnation, Agent: agentFacts(h), Instance: inst}
	if usesTLS(*a.file.Settings()) {
		r.Stores = []*agentv1.StoreFacts{storeFacts(h)}
	}
	command, err := r.Encode()
	w.must(err)
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(command)
	w.must(err)

	switch {
	case a.stream == "":
		a.stream = fmt.Sprint(h.number, "-", w.turns)
		w.must(w.csm.Fleet.Connected(w.ctx, command, "csm1", a.stream))
	case !bytes.Equal(encoded, a.sent):
		w.must(w.csm.Fleet.Reported(w.ctx, command))
	}
	a.sent = encoded

	for _, c := range a.health.listed {
		if c.knownSince == 0 {
			c.knownSince = w.turns
		}
	}
	a.health.listed = nil
}

// updateHealth answers a request. Without one, an agent lists the clients every minute, and the ring every ten.
func (w *world) updateHealth(h *host) {
	last := &h.agent.health
	if h.agent.target.GetLook() > last.look || h.process.ID != last.process {
		*last = w.checkHealth(h)
		return
	}

	if last.clients == nil || w.now().Sub(last.clients.Time.AsTime()) < time.Minute {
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

func (w *world) doorFacts(h *host) *agentv1.DoorFacts {
	a := h.agent
	facts := &agentv1.DoorFacts{FollowsManifest: w.inPods, HostNames: &agentv1.HostNameFacts{}, JmxClients: a.health.jmx,
		JmxNeedsNoLine: a.runner.NeedsNoJMXLine()}
	facts.Keystore, facts.Truststore = a.file.OrdinaryFiles()

	for _, name := range protection.Doors {
		door := &agentv1.Door{Name: name}
		if name != tlschange.NodesOnly && !a.runner.Site.ManageYAML {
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
	out := health{look: look, process: h.process.ID, listed: w.clientsOf(h), links: w.checkLinks(h),
		facts:   &agentv1.HealthFacts{Time: now, Look: look, Placement: &agentv1.Placement{Replicas: 3}},
		clients: &agentv1.ClientFacts{Time: now}}
	if h.running == nil {
		out.clients.Unseen = "Cassandra is not running"
		return out
	}

	out.ring = &agentv1.RingView{Source: "nodetool"}
	for _, m := range w.members() {
		out.ring.Members = append(out.ring.Members, &agentv1.RingMember{HostId: append(make([]byte, 15), m.number),
			Address: []byte{10, 0, 1, m.number}, Up: canLink(h, m), State: agentv1.RingState_RING_STATE_NORMAL})
	}
	if h.isRepairing {
		out.facts.Works = []*agentv1.Work{{Kind: "repair"}}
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

func seenClient(c *client, s tlschange.Settings) *agentv1.SeenClient {
	seen := &agentv1.SeenClient{Address: []byte{10, 9, 0, c.number}, User: "anonymous", Driver: "java", Connections: 1}
	if s.Authenticator != tlschange.NoLogins {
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
		case peer.running.Internode.Mode == "all":
			check.Encrypted++
		default:
			check.Plaintext++
			check.PlaintextPeers = append(check.PlaintextPeers, peer.address())
		}

		if asked.Handshake && check.HandshakeError == "" {
			check.HandshakePeer = peer.address()
			if !peer.running.Internode.AcceptsTLS() {
				check.HandshakeError = "it accepts no TLS"
			}
		}
	}

	for _, name := range asked.Attempts {
		check.Attempts = append(check.Attempts, &agentv1.AccessAttempt{Name: name, Refused: w.refuses(*h.running, name)})
	}
	return check
}
