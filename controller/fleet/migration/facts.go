package migration

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// Reason says what a migration waits for.
type Reason = rollout.Reason

// facts holds all inputs of a decision other than the run itself.
type facts struct {
	now time.Time
	// index is the log index, which identifies the steps and the health request that this decision creates. Outside Apply
	// it is higher than any real index.
	index uint64
	// nodes are the nodes with an agent, sorted by name.
	nodes []move.Standing
	// withoutAgent has a reason for each ring member without an agent. rolloutGates has the reasons from the gates that
	// migrations share with rollouts.
	withoutAgent, rolloutGates []Reason
	// frozen describes the freeze of each frozen node.
	frozen  map[string]string
	health  ring.RingHealth
	clients ring.SeenClients
	// names maps addresses to short node names.
	names map[string]string
	// width is how many nodes of a rack may restart at once. If the replica placement limits it to 1, whyNarrow says why.
	width     int
	whyNarrow string
	// checksPeers is true once schemaPeerGates is in force.
	checksPeers bool
	// keepsProtections is true once protection.Schema is in force. required and model are those of the cluster.
	keepsProtections bool
	required         []string
	model            tlschange.Settings
	// isForgotten is true if only the agents know some of them, after a restore.
	isForgotten bool
	// seesAuthReads is true once schemaLocalLogins is in force. datacenterSizes has the size of each node's data centre.
	seesAuthReads   bool
	datacenterSizes map[string]int
	// sparesRing is true once ring.SchemaChanges is in force.
	sparesRing bool
	// patchesPods is true once schemaPatches is in force.
	patchesPods bool
}

func readFacts(ctx context.Context, q state.Querier, s Spec, now time.Time) (f facts, err error) {
	if f, err = readFactsWithoutClients(ctx, q, s, now); err == nil {
		f.clients, err = ring.Clients(ctx, q, s.Cluster)
	}
	return f, err
}

// readFactsToAdvance leaves out the clients if advance cannot reach a gate that needs them. Each node has hundreds.
func (r *run) readFactsToAdvance(ctx context.Context, q state.Querier, now time.Time) (facts, error) {
	f, err := readFactsWithoutClients(ctx, q, r.Spec, now)
	if err == nil && r.mayWeighClients(f) {
		f.clients, err = ring.Clients(ctx, q, r.Spec.Cluster)
	}
	return f, err
}

// readFactsToShow is like readFactsToAdvance, but always has the plaintext clients.
func (r *run) readFactsToShow(ctx context.Context, q state.Querier, now time.Time) (facts, error) {
	f, err := r.readFactsToAdvance(ctx, q, now)
	if err == nil && !r.mayWeighClients(f) {
		f.clients, err = ring.PlaintextClients(ctx, q, r.Spec.Cluster)
	}
	return f, err
}

func (r *run) mayWeighClients(f facts) bool {
	staysInPass := func(m *member) bool {
		n := f.node(m.node)
		if m.Done || n == nil {
			return false
		}

		hasRestarted := phaseOf(m, n) == agentv1.StepPhase_STEP_PHASE_DONE || r.hasNewPod(f, m)
		return !hasRestarted
	}

	if r.Spec.Goal == Restart {
		return false
	}
	mayBeginPass := r.Turning || !slices.ContainsFunc(r.members, staysInPass)
	return mayBeginPass || r.restrictsAccess()
}

func readFactsWithoutClients(ctx context.Context, q state.Querier, s Spec, now time.Time) (f facts, err error) {
	f = facts{now: now, index: math.MaxUint64, width: 1, frozen: map[string]string{}}
	if f.checksPeers, err = state.InForce(ctx, q, schemaPeerGates); err != nil {
		return f, err
	}
	if f.sparesRing, err = state.InForce(ctx, q, ring.SchemaChanges); err != nil {
		return f, err
	}
	if f.patchesPods, err = state.InForce(ctx, q, schemaPatches); err != nil {
		return f, err
	}
	if err := f.readProtections(ctx, q, s.Cluster); err != nil {
		return f, err
	}
	if f.nodes, err = move.Standings(ctx, q, s.Cluster, now); err != nil {
		return f, err
	}
	f.nodes = slices.DeleteFunc(f.nodes, func(n move.Standing) bool { return n.Incarnation == 0 || n.Agent == record.Revoked })
	f.datacenterSizes = protection.DatacenterSizes(f.nodes)
	if err := f.hideAuthReads(ctx, q); err != nil {
		return f, err
	}
	if err := f.readGates(ctx, q, s); err != nil {
		return f, err
	}
	if f.health, err = ring.Health(ctx, q, s.Cluster); err != nil {
		return f, err
	}
	f.nameMembers(s.Cluster)
	if !s.ByRack {
		return f, nil
	}
	placement, err := ring.PlacementOf(ctx, q, s.Cluster)
	f.width, f.whyNarrow = rotation.RackWidth(f.nodes, placement)
	return f, err
}

func (f *facts) readProtections(ctx context.Context, q state.Querier, cluster string) (err error) {
	if f.keepsProtections, err = state.InForce(ctx, q, protection.Schema); !f.keepsProtections {
		return err
	}

	c, err := protection.ReadCluster(ctx, q, cluster, f.now)
	f.required, f.model = c.Required(), c.Model()
	f.isForgotten = len(f.required) > len(c.Declared.Required)
	return err
}

func (f *facts) readGates(ctx context.Context, q state.Querier, s Spec) (err error) {
	spec := rollout.Spec{Cluster: s.Cluster, Windows: s.Windows}
	for _, n := range f.nodes {
		if storesOutOfUse(n) {
			spec.Aside = append(spec.Aside, n.Node)
		}
	}
	if f.rolloutGates, err = rollout.GateReasons(ctx, q, spec, f.nodes, f.now); err != nil {
		return err
	}
	for i := range f.rolloutGates {
		switch r := &f.rolloutGates[i]; r.Code {
		case "other-moves":
			r.Message = resource.Short(r.Node) + " is on the move"
		case "other-unproved":
			r.Message = resource.Short(r.Node) + " has moved and is not proved"
		case "member-down":
			r.Remedy = "start it; if it is gone for good, run `nodetool removenode` and `csm node remove`"
		}
	}
	freezes, err := freeze.ListAt(ctx, q, f.now)
	for _, n := range f.nodes {
		if z := freezes.On(n.Node); z != nil {
			f.frozen[n.Node] = z.Describe()
		}
	}
	return err
}

func (f *facts) nameMembers(cluster string) {
	f.names = map[string]string{}

	// A node is matched with its member by the host ID, which its agent reads over JMX.
	unmatched := slices.IndexFunc(f.health.Members, func(m ring.MemberHealth) bool {
		return m.HostID == "" && f.node(m.Node) != nil && f.node(m.Node).Running
	})

	for _, m := range f.health.Members {
		if f.node(m.Node) != nil {
			f.names[m.Address] = resource.Last(m.Node)
		} else if m.Address != "" && unmatched >= 0 && f.keepsProtections {
			id := resource.Last(f.health.Members[unmatched].Node)
			f.withoutAgent = append(f.withoutAgent, Reason{Code: "no-agent",
				Message: fmt.Sprintf("the ring member %s may be %s, whose agent has not listed the ring", m.Address, id),
				Remedy:  fmt.Sprintf("check the jmx settings in agent.yaml of %s; its log has the cause", id)})
		} else if m.Address != "" {
			f.withoutAgent = append(f.withoutAgent, Reason{Code: "no-agent", Message: "the ring member " + m.Address + " has no agent",
				Remedy: fmt.Sprintf("enrol it: `csm cluster join-command %s/NODE --ip %s`", resource.Last(cluster), m.Address)})
		}
	}
}

// storesOutOfUse reports whether the node's Cassandra has a port without TLS. A store for that port cannot be proved
// before the restart, so the restart must not wait for its proof.
func storesOutOfUse(n move.Standing) bool {
	s := runningSettings(&n)
	if s == nil {
		return false
	}

	usesBothStores := s.Internode.AcceptsTLS() && s.Client.AcceptsTLS()
	awaitsPeerStores := uint32(s.Internode.Peers) != n.Migration.GetFile().GetPeerTrust()
	return !usesBothStores || awaitsPeerStores
}

func (f facts) node(name string) *move.Standing { return move.StandingOf(f.nodes, name) }

// describePeer formats an address for a message, with the name of its node if it belongs to a member.
func (f facts) describePeer(address string) string {
	if name := f.names[address]; name != "" {
		return name + " (" + address + ")"
	}
	return address
}

// allAnswered reports whether every connected agent has answered the given health request or a later one.
func (f facts) allAnswered(look uint64) bool {
	return !slices.ContainsFunc(f.nodes, func(n move.Standing) bool { return n.Connected && n.Migration.GetLinks().GetLook() < look })
}

func fileSettings(n *move.Standing) *tlschange.Settings {
	return tlschange.FromProto(n.Migration.GetFile())
}

func runningSettings(n *move.Standing) *tlschange.Settings {
	return tlschange.FromProto(n.Migration.GetRunning())
}

// unfitReasons returns why a node cannot take a step now.
func unfitReasons(n *move.Standing) []Reason {
	r := Reason{Code: "agent", Node: n.Node, Message: rollout.WhyUnable(*n), Remedy: "see `csm node get " + resource.Short(n.Node) + "`"}
	switch {
	case r.Message != "" && n.Mode != "manage":
		r.Remedy = "run `csm-agent mode manage` on the node"
	case r.Message != "":
	case n.Migration == nil:
		r.Message, r.Remedy = "its agent is too old, or cannot read cassandra.yaml", "upgrade the agent; "+r.Remedy
	case n.Migration.Problem != "":
		r.Code, r.Message, r.Remedy = "node-problem", n.Migration.Problem, ""
	case !n.Running:
		r.Code, r.Message, r.Remedy = "not-running", "Cassandra is not running", "start it, or take it out with `csm node remove`"
	default:
		return nil
	}
	r.Message = resource.Last(n.Node) + ": " + r.Message
	return []Reason{r}
}
