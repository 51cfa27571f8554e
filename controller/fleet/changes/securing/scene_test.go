package securing

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
)

// The files named scene* test single rules on facts in memory. The other tests take whole runs through a controller.

// A scene is a run with the facts of one decision. Each node has a letter as its name.
type scene struct {
	*run
	facts
	seen *ring.SeenClients
}

// A change makes a scene differ from a healthy ring.
type change func(*scene)

const (
	// twoDatacenters has racks that are separated by spaces.
	twoDatacenters = "ab cd ef|g h i"
	// lastRequest is the health request that all agents have answered.
	lastRequest = 5
	clientHost  = "192.0.2.1"
)

var stockSettings = settings{Authenticator: nodeconfig.NoLogins, Internode: nodeconfig.Internode{Mode: "none", ClientAuth: "false"},
	Client: nodeconfig.Client{ClientAuth: "false"}, Access: nodeconfig.Access{Authorizer: nodeconfig.NoPermissions}}

// newScene returns a healthy ring at the beginning of a pass. Its clients have been watched for longer than the quiet period.
func newScene(goal string, level int, racks string) *scene {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	s := &scene{seen: &ring.SeenClients{}}
	s.run = &run{name: "run", Spec: Spec{Goal: goal, Quiet: time.Hour}, State: Running, Level: level, HealthSeq: lastRequest}
	s.facts = facts{now: now, index: 9, width: ring.RackWidth, frozen: map[string]string{}, datacenterSizes: map[string]int{},
		byName: map[string]*storeupdate.NodeStatus{}, clients: func() ring.SeenClients { return *s.seen }, isRelease13: true}
	s.Progress, s.Asked, s.Listed, s.Watched = s.ago(5*time.Minute), s.ago(0), s.ago(0), s.ago(2*time.Hour)
	if goal == Secure {
		s.Secure = &securing{RolesWritten: true}
	}

	for d, datacenter := range strings.Split(racks, "|") {
		for r, rack := range strings.Fields(datacenter) {
			for _, name := range letters(rack) {
				s.addNode(name, fmt.Sprint("dc", d), fmt.Sprint("r", r))
				s.datacenterSizes[name] = len(strings.ReplaceAll(datacenter, " ", ""))
			}
		}
	}

	for i, m := range s.members {
		s.byName[m.node] = &s.nodes[i]
		s.health.Members = append(s.health.Members, s.healthOf(m.node))
		runsAt(m.node, max(level-1, 0))(s)
	}
	s.noteMissing()
	return s
}

func (s *scene) addNode(name, datacenter, rack string) {
	links := &agentv1.LinkCheck{Look: lastRequest, Encrypted: 1, HandshakePeer: "peer", Watches: true}
	s.nodes = append(s.nodes, storeupdate.NodeStatus{Node: name, Agent: fleetdb.Active, Mode: "manage", Connected: true, Running: true, Met: true,
		Datacenter: datacenter, Rack: rack, Version: "5.0.8",
		Migration: &agentv1.MigrationFacts{Hook: true, ManageYaml: true, Links: links, Doors: &agentv1.DoorFacts{}}})

	s.members = append(s.members, &member{node: name, Origin: stockSettings})
	s.seen.Looks = append(s.seen.Looks, ring.Look{Node: name, Time: s.now, History: &agentv1.ClientHistory{}})
}

func (s *scene) healthOf(node string) ring.MemberHealth {
	h := ring.MemberHealth{Node: node, HostID: node, Address: node, HealthSeq: lastRequest, Seen: s.now}
	for _, m := range s.members {
		if m.node != node {
			h.Witnesses = append(h.Witnesses, ring.Witness{Node: m.node, Up: true, State: "normal", HealthSeq: lastRequest, Seen: s.now})
		}
	}
	return h
}

func letters(nodes string) []string { return strings.Split(nodes, "") }

func (s *scene) ago(d time.Duration) int64 { return s.now.Add(-d).UnixMilli() }

func (s *scene) some(nodes string) (out []*member) {
	for _, name := range letters(nodes) {
		out = append(out, s.member(name))
	}
	return out
}

// step returns a step of some nodes in the current pass. The step beforePass is that which has begun this pass.
func (s *scene) step(at moment, nodes string) step {
	if at == beforePass {
		return s.newStep(s.facts, at, s.members, s.previousLevel(), s.Level)
	}
	return s.stepOf(s.facts, at, s.some(nodes))
}

// those names the members that match.
func (s *scene) those(match func(*member) bool) string {
	return named(slices.DeleteFunc(slices.Clone(s.members), func(m *member) bool { return !match(m) }))
}

func named(members []*member) (nodes string) {
	for _, m := range members {
		nodes += m.node
	}
	return nodes
}

func codes(reasons []Reason) string {
	var all []string
	for _, x := range reasons {
		all = append(all, x.Code)
	}
	return strings.Join(all, " ")
}

// A rule asks one question of scenes that begin alike.
type rule struct {
	t     *testing.T
	start func() *scene
	ask   func(*scene) any
}

// inPass returns a rule for a pass of securing. Each of its scenes gets the changes first.
func inPass(t *testing.T, level int, ask func(*scene) any, changes ...change) rule {
	return ruleOf(t, Secure, level, twoDatacenters, ask, changes...)
}

func ruleOf(t *testing.T, goal string, level int, racks string, ask func(*scene) any, changes ...change) rule {
	return rule{t, func() *scene {
		s := newScene(goal, level, racks)
		all(changes...)(s)
		return s
	}, ask}
}

// gives checks the answer after some changes.
func (r rule) gives(want any, when string, changes ...change) {
	r.t.Helper()
	s := r.start()
	all(changes...)(s)

	if got := r.ask(s); fmt.Sprint(got) != fmt.Sprint(want) {
		r.t.Errorf("%s: got %q, want %q", when, fmt.Sprint(got), fmt.Sprint(want))
	}
}

// gateAt asks one gate about a step of the node a.
func gateAt(at moment, judge func(step) []Reason) func(*scene) any {
	return func(s *scene) any { return codes(judge(s.step(at, "a"))) }
}

// hasCause asks whether a gate's first reason has a code as its cause or its case.
func hasCause(code cause.Code, at moment, judge func(step) []Reason) func(*scene) any {
	return func(s *scene) any {
		why := judge(s.step(at, "a"))[0].Cause
		return why.Code == code || why.Case == code
	}
}

// advises asks whether the words of a gate's first reason have a phrase.
func advises(phrase string, at moment, judge func(step) []Reason) func(*scene) any {
	return func(s *scene) any {
		x := judge(s.step(at, "a"))[0]
		return strings.Contains(x.Cause.Message()+x.Cause.Remedy(s.Spec.Cluster), phrase)
	}
}

func all(changes ...change) change {
	return func(s *scene) {
		for _, c := range changes {
			c(s)
		}
	}
}

func onNodes(nodes string, edit func(*storeupdate.NodeStatus)) change {
	return func(s *scene) {
		for _, name := range letters(nodes) {
			edit(s.node(name))
		}
	}
}

func onMembers(nodes string, edit func(*member)) change {
	return func(s *scene) {
		for _, m := range s.some(nodes) {
			edit(m)
		}
	}
}

func onLinks(nodes string, edit func(*agentv1.LinkCheck)) change {
	return onNodes(nodes, func(n *storeupdate.NodeStatus) { edit(n.Migration.Links) })
}

func (s *scene) wire(node string, level int) *agentv1.TLSSettings {
	if s.Spec.Goal == Restart {
		return s.member(node).Origin.Proto()
	}
	return s.settingsAt(s.member(node), level).Proto()
}

func fileAt(nodes string, level int) change {
	return func(s *scene) {
		onNodes(nodes, func(n *storeupdate.NodeStatus) { n.Migration.File = s.wire(n.Node, level) })(s)
	}
}

func runsAt(nodes string, level int) change {
	return func(s *scene) {
		onNodes(nodes, func(n *storeupdate.NodeStatus) {
			n.Migration.File, n.Migration.Running = s.wire(n.Node, level), s.wire(n.Node, level)
		})(s)
	}
}

// from gives the whole ring other settings before the run.
func from(origin settings) change {
	return func(s *scene) {
		for _, m := range s.members {
			m.Origin = origin
			runsAt(m.node, max(s.Level-1, 0))(s)
		}
	}
}

func inPhase(nodes string, phase agentv1.StepPhase) change {
	return func(s *scene) {
		fileAt(nodes, s.Level)(s)
		onMembers(nodes, func(m *member) { m.Step = 7 })(s)
		onNodes(nodes, func(n *storeupdate.NodeStatus) { n.Migration.Step, n.Migration.Phase = 7, phase })(s)
	}
}

func ready(nodes string) change { return inPhase(nodes, agentv1.StepPhase_STEP_PHASE_READY) }

func permitted(nodes string) change {
	return func(s *scene) {
		onMembers(nodes, func(m *member) { m.Until, s.Last = s.ago(-time.Minute), m.node })(s)
	}
}

func restarting(nodes string) change {
	return all(inPhase(nodes, agentv1.StepPhase_STEP_PHASE_RESTARTING), permitted(nodes))
}

func done(nodes string) change {
	return func(s *scene) {
		all(inPhase(nodes, agentv1.StepPhase_STEP_PHASE_DONE), runsAt(nodes, s.Level))(s)
		onMembers(nodes, func(m *member) { m.Done, s.Last = true, m.node })(s)
	}
}

func closing(code, nodes string) change {
	return func(s *scene) {
		for _, name := range letters(nodes) {
			s.rolloutGates = append(s.rolloutGates, Reason{Code: code, Node: name})
		}
		s.noteMissing()
	}
}

func seenDown(nodes string) change { return closing(memberDown, nodes) }

func stopped(nodes string) change {
	return all(onNodes(nodes, func(n *storeupdate.NodeStatus) { n.Running = false }), seenDown(nodes))
}

func away(nodes string) change {
	return all(onNodes(nodes, func(n *storeupdate.NodeStatus) { n.Connected = false }), closing(agentAway, nodes))
}

func pods(nodes string) change {
	return onNodes(nodes, func(n *storeupdate.NodeStatus) { n.Migration.Doors.FollowsManifest = true })
}

func byHand(nodes string) change {
	return onNodes(nodes, func(n *storeupdate.NodeStatus) { n.Migration.Hook = false })
}

func unanswered(nodes string) change {
	return onLinks(nodes, func(l *agentv1.LinkCheck) { l.Look = 0 })
}

func working(node, kind string) change {
	return func(s *scene) {
		s.health.Members[slices.Index(s.members, s.member(node))].Works = []ring.Work{{Kind: kind}}
	}
}

func skipping(stages ...string) change { return func(s *scene) { s.Secure.Skipped = stages } }
func allowing(client string) change    { return func(s *scene) { s.Allowed = []string{client} } }
func askedAgo(d time.Duration) change  { return func(s *scene) { s.Asked = s.ago(d) } }

func byRack(s *scene)        { s.Spec.ByRack = true }
func goingBack(s *scene)     { s.Back = true }
func turning(s *scene)       { s.Back, s.Turning = true, true }
func outsideWindow(s *scene) { s.window = []Reason{{Code: "window"}} }
func justRestarted(s *scene) { s.Progress = s.Asked }

// ringWith lets one member stand for each node. So the ring loses these keyspaces with any node, and nothing more with a second.
func ringWith(singleReplica ...string) change {
	return func(s *scene) {
		s.topology.Ring = topology.New([]topology.Member{{Place: topology.Place{Datacenter: "dc0", Rack: "r0"}, State: topology.Normal, OwnsTokens: true}})
		for _, name := range singleReplica {
			s.topology.Keyspaces = append(s.topology.Keyspaces,
				topology.Keyspace{Name: name, Strategy: topology.NetworkTopology, Factors: map[string]topology.Factor{"dc0": {Replicas: 1}}})
		}
	}
}

// client adds one with a connection to each of these nodes.
func client(nodes string, c ring.Client) change {
	return func(s *scene) {
		c := c
		c.Address, c.Nodes = clientHost, letters(nodes)
		if c.Last.IsZero() {
			c.Last = s.now
		}
		for _, name := range c.Nodes {
			c.Sights = append(c.Sights, ring.ClientSight{Node: name, Last: c.Last, Connections: 1})
		}
		s.seen.Clients = append(s.seen.Clients, c)
	}
}

func onLook(node string, edit func(*ring.Look)) change {
	return func(s *scene) { edit(&s.seen.Looks[slices.Index(s.members, s.member(node))]) }
}

func blind(node string) change {
	return onLook(node, func(l *ring.Look) { l.Reason, l.Unseen = "cql-no-login", "it has no login" })
}
