package securing_test

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/securing"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/server/resttest"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

var plaintext = nodeconfig.Settings{Authenticator: nodeconfig.Passwords, Internode: nodeconfig.Internode{Mode: "none", ClientAuth: "false"},
	Client: nodeconfig.Client{ClientAuth: "false"}}

// node is a scripted agent. A restart takes it one turn.
type node struct {
	*resttest.Agent
	name                      string
	file, running             nodeconfig.Settings
	facts                     *agentv1.MigrationFacts
	down, fails               bool
	plainFrom, handshakeError string
	clients                   []*agentv1.SeenClient
	clientsUnseen             string
	// accepts is an attempt that the node does not refuse.
	accepts string
	look    uint64
	// cutOff makes the others see the node as down until it restarts.
	cutOff bool
	// cannotWatch makes its agent answer as one that has yet to receive MigrationTarget.watch.
	cannotWatch bool
	works       []*agentv1.Work
	// isSilent makes its agent answer no health request, and isAway makes it do nothing at all.
	isSilent, isAway bool
	// takes is how many more turns its restart needs, during which it is down.
	takes int
	// hintsFor are the positions of the nodes for which it keeps hints.
	hintsFor []int
	// amend changes each answer. It may be nil.
	amend func()
	// place is what the snitch says, whatever the agent reports.
	place       topology.Place
	ownsNoToken bool

	// target holds for the revision, until recheck if that is set.
	target   *agentv1.Target
	revision uint64
	recheck  time.Time
}

// ring is a real state with scripted agents.
type ring struct {
	t *testing.T
	w *resttest.World
	securing.Migrations
	spec  securing.Spec
	name  string
	nodes []*node
	// strangers are members without an agent.
	strangers int
	// keyspaces has the replication of each, as keyspacesOf reads it. If it is nil, the agents cannot read them.
	keyspaces map[string]string
	// restarts lists the nodes that called their hooks; those of one turn are joined by "+".
	restarts []string
}

func newRing(t *testing.T, size int, origin nodeconfig.Settings) *ring {
	return ringOf(t, resttest.New(t, nil), size, origin)
}

func ringOf(t *testing.T, w *resttest.World, size int, origin nodeconfig.Settings) *ring {
	r := &ring{t: t, w: w, Migrations: securing.Migrations{Store: w.Log.Store, Log: w.Log, Clock: w.Log.Clock},
		spec:      securing.Spec{Cluster: w.Cluster("prod"), Goal: securing.MutualTLS},
		keyspaces: map[string]string{"shop": "dc1:3", "system_auth": "dc1:3"}}
	for range size {
		r.join(origin)
	}
	r.turn()
	return r
}

func (r *ring) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func member(i int) *agentv1.RingMember {
	return &agentv1.RingMember{HostId: append(make([]byte, 15), byte(i+1)), Address: []byte{10, 0, 1, byte(i + 1)}, Up: true,
		State: agentv1.RingState_RING_STATE_NORMAL}
}

func (r *ring) join(s nodeconfig.Settings) *node {
	i := len(r.nodes)
	n := &node{name: fmt.Sprint("n", i+1), file: s, running: s, facts: &agentv1.MigrationFacts{ManageYaml: true, Hook: true, StoreFolder: "/tls"}}
	n.Agent = r.w.Join(r.spec.Cluster, n.name)
	n.Instance.HostId, n.Instance.Rack = fmt.Sprintf("00000000-0000-0000-0000-%012x", i+1), fmt.Sprint("r", i%3+1)
	n.place = topology.Place{Datacenter: n.Instance.Datacenter, Rack: n.Instance.Rack}
	r.nodes = append(r.nodes, n)
	return n
}

// turn lets each agent act and report, and then the leader.
func (r *ring) turn() {
	r.w.Log.Clock.Advance(5 * time.Second)
	var restarted []string
	for _, n := range r.nodes {
		if n.isAway {
			continue
		}

		target := r.targetOf(n)
		if n.act(target.Migration) {
			restarted = append(restarted, n.name)
		}
		if target.Look > n.look && !n.isSilent || n.Instance.Ring == nil {
			r.check(n, target)
		}
		n.facts.File, n.facts.Running = n.file.Proto(), n.running.Proto()
		n.Instance.Running, n.Instance.Migration = !n.down, n.facts
		n.ReportChanges()
	}
	if len(restarted) > 0 {
		r.restarts = append(r.restarts, strings.Join(restarted, "+"))
	}
	r.must(r.Watch(r.t.Context()))
}

// targetOf reads a node's target again only if it may have changed.
func (r *ring) targetOf(n *node) *agentv1.Target {
	isDue := !n.recheck.IsZero() && !r.Clock.Now().Before(n.recheck)
	if revision := r.w.Log.Store.Applied(); n.revision != revision || isDue {
		var err error
		n.target, n.recheck, err = r.w.Fleet.Target(r.t.Context(), n.Node)
		r.must(err)
		n.revision = revision
	}
	return n.target
}

func (n *node) act(t *agentv1.MigrationTarget) (restarts bool) {
	f, want := n.facts, nodeconfig.FromProto(t.GetSettings())
	switch {
	case f.Phase == agentv1.StepPhase_STEP_PHASE_RESTARTING && n.takes > 0:
		n.takes--
		n.down = n.takes > 0
	case f.Phase == agentv1.StepPhase_STEP_PHASE_RESTARTING && n.fails:
		f.Phase, f.Detail, n.file = agentv1.StepPhase_STEP_PHASE_FAILED, "the hook failed", n.running
	case f.Phase == agentv1.StepPhase_STEP_PHASE_RESTARTING:
		f.Phase, n.running, n.plainFrom = agentv1.StepPhase_STEP_PHASE_DONE, n.file, ""
		n.cutOff = false
	case t.GetStep() == 0:
		f.Step, f.Phase = 0, 0
	case t.Step != f.Step:
		if f.Step, f.Phase = t.Step, agentv1.StepPhase_STEP_PHASE_READY; want != nil {
			n.file = *want
		}
		if n.file == n.running && !t.Force {
			f.Phase = agentv1.StepPhase_STEP_PHASE_DONE
		}
	case f.Phase == agentv1.StepPhase_STEP_PHASE_READY && t.RestartUntil != nil:
		f.Phase = agentv1.StepPhase_STEP_PHASE_RESTARTING
		return true
	}
	return false
}

// check answers a health request.
func (r *ring) check(n *node, t *agentv1.Target) {
	now := timestamppb.New(r.Clock.Now())
	n.look, n.Instance.Ring = t.Look, &agentv1.RingView{Source: "nodetool"}
	for i := range len(r.nodes) + r.strangers {
		m := member(i)
		m.Up = i >= len(r.nodes) || !r.nodes[i].down && !r.nodes[i].cutOff
		if i < len(r.nodes) {
			m.Datacenter, m.Rack = r.nodes[i].place.Datacenter, r.nodes[i].place.Rack
		}
		if i >= len(r.nodes) || !r.nodes[i].ownsNoToken {
			n.Instance.Ring.Members = append(n.Instance.Ring.Members, m)
		}
	}
	n.Instance.Health = &agentv1.HealthFacts{Time: now, Look: t.Look, Keyspaces: keyspacesOf(r.keyspaces),
		Works: n.works, Hints: &agentv1.Hints{}}
	for _, i := range n.hintsFor {
		n.Instance.Health.Hints.HostIds = append(n.Instance.Health.Hints.HostIds, member(i).HostId)
	}
	n.Instance.Clients = &agentv1.ClientFacts{Time: now, Seen: n.clients, Unseen: n.clientsUnseen}
	n.facts.Links = &agentv1.LinkCheck{Look: t.Look, Encrypted: 4, Watches: t.Migration.GetWatch() && !n.cannotWatch}
	if n.plainFrom != "" {
		n.facts.Links.Plaintext, n.facts.Links.PlaintextPeers = 1, []string{n.plainFrom}
	}
	for _, name := range t.Migration.GetAttempts() {
		n.facts.Links.Attempts = append(n.facts.Links.Attempts, &agentv1.AccessAttempt{Name: name, Refused: name != n.accepts})
	}
	if t.Migration.GetHandshake() {
		n.facts.Links.HandshakePeer, n.facts.Links.HandshakeError = "10.0.1.3", n.handshakeError
	}
	if n.amend != nil {
		n.amend()
	}
}

func (r *ring) disconnect(n *node) {
	links, err := r.w.Fleet.LinksOf(r.t.Context(), "csm1")
	r.must(err)

	l := links[slices.IndexFunc(links, func(l registry.Link) bool { return l.Node == n.Node })]
	r.must(r.w.Fleet.Disconnected(r.t.Context(), l.UID, l.Incarnation, l.Stream))
	n.isAway = true
}

// remove takes the last node out of the ring and out of CSM.
func (r *ring) remove() {
	r.must(r.w.Fleet.Revoke(r.t.Context(), r.nodes[len(r.nodes)-1].Node, "test", "ada"))
	r.nodes = r.nodes[:len(r.nodes)-1]
}

func (r *ring) plan() securing.MigrationPlan {
	p, err := r.Plan(r.t.Context(), r.spec)
	r.must(err)
	return p
}

func (r *ring) start() {
	r.t.Helper()
	hash, err := hex.DecodeString(r.plan().Hash)
	r.must(err)
	r.name, err = r.Start(r.t.Context(), r.spec, hash, "test", "ada")
	r.must(err)
}

func (r *ring) set(verb string, clients, restart []string) error {
	return r.Set(r.t.Context(), &clusterv1.SetMigration{Migration: r.name, Verb: verb, Reason: "test", AllowClients: clients, Restart: restart}, "ada")
}

func (r *ring) status() securing.Migration {
	m, err := r.Get(r.t.Context(), r.name)
	r.must(err)
	return m
}

// until takes turns until the migration is in a state, or waits with a message that contains text.
func (r *ring) until(text string) {
	r.t.Helper()
	for range 150 {
		m := r.status()
		if m.State == text || slices.ContainsFunc(m.Awaits, func(w securing.Reason) bool { return strings.Contains(w.Message, text) }) {
			return
		}
		r.turn()
	}

	m, waits := r.status(), ""
	for _, x := range m.Awaits {
		waits += "\n" + x.Message
	}
	r.t.Fatalf("got the state %s (%s), want %q; it waits for:%s", m.State, m.Note, text, waits)
}

// stuckAt waits for text, and checks that no node restarts from then on.
func (r *ring) stuckAt(text, restarts string) {
	r.t.Helper()
	r.until(text)
	for range 6 {
		r.turn()
	}
	r.until(text)
	r.restarted(restarts)
}

// untilCause runs until the migration waits for a cause with the fields that want has set. Its Node is the node's ID.
func (r *ring) untilCause(want cause.Cause) {
	r.t.Helper()
	fits := func(got, want string) bool { return want == "" || got == want }
	isWanted := func(x securing.Reason) bool {
		c := x.Cause
		return c.Code == want.Code && fits(resource.Last(c.Node), want.Node) && fits(c.Name, want.Name) &&
			fits(c.Others, want.Others) && fits(c.Client, want.Client) && fits(c.Detail, want.Detail)
	}

	for range 150 {
		if slices.ContainsFunc(r.status().Awaits, isWanted) {
			return
		}
		r.turn()
	}

	m := r.status()
	r.t.Fatalf("got the state %s (%s) and the waits %+v, want the cause %+v", m.State, m.Note, m.Awaits, want)
}

// stuckOn waits for a cause, and checks that no node restarts from then on.
func (r *ring) stuckOn(want cause.Cause, restarts string) {
	r.t.Helper()
	r.untilCause(want)
	for range 6 {
		r.turn()
	}
	r.untilCause(want)
	r.restarted(restarts)
}

// restarted checks the restarts since the last call.
func (r *ring) restarted(want string) {
	r.t.Helper()
	if got := strings.Join(r.restarts, " "); got != want {
		r.t.Fatalf("restarts %q; want %q", got, want)
	}
	r.restarts = nil
}

func (r *ring) allRun(want nodeconfig.Settings) {
	r.t.Helper()
	for _, n := range r.nodes {
		if n.file != want || n.running != want {
			r.t.Errorf("%s has %+v and runs %+v; want %+v", n.name, n.file, n.running, want)
		}
	}
}
