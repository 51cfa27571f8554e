package securing

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Reason says what a migration waits for.
type Reason = rollout.Reason

// facts holds all inputs of a decision other than the run itself.
type facts struct {
	// isRelease13 is true once state.Release13 is in force.
	isRelease13 bool

	now time.Time
	// index is the log index, which identifies the steps and the health request that this decision creates. Outside Apply
	// it is higher than any real index.
	index uint64
	// nodes are the nodes with an agent, sorted by name.
	nodes  []storeupdate.NodeStatus
	byName map[string]*storeupdate.NodeStatus
	// withoutAgent has a reason for each ring member without an agent, and window one if no window is open. rolloutGates has
	// those of the other gates that migrations share with rollouts.
	withoutAgent, window, rolloutGates []Reason
	// frozen describes the freeze of each frozen node.
	frozen map[string]string
	health ring.RingHealth
	// clients reads them at its first call, because each node has hundreds. A decision is void if that has set clientsErr.
	clients    func() ring.SeenClients
	clientsErr *error
	// names maps addresses to short node names. Several instances can share an address.
	names map[string]string
	// width is how many nodes of a rack may restart at once. If the replica placement limits it to 1, whyNarrow says why.
	width     int
	whyNarrow string
	topology  ring.Topology
	// hasLogins is true if a node reads system_auth, and hasWeakAuth if the loss of one rack can then lock roles out.
	hasLogins, hasWeakAuth bool
	// missing has the code of each host that may not serve its replicas.
	missing map[string]string
	// datacenterSizes has the size of each node's data centre. stopped counts, by its name, the nodes that do not run there.
	datacenterSizes, stopped map[string]int
	// cluster has the protections that the nodes show. required are those that it must keep, with the values of model.
	cluster  protection.Cluster
	required []string
	model    settings
}

// readFacts returns facts that are valid for as long as q is.
func readFacts(ctx context.Context, q state.Querier, s Spec, now time.Time) (f facts, err error) {
	f = facts{now: now, index: math.MaxUint64, frozen: map[string]string{}, stopped: map[string]int{}, clientsErr: new(error)}
	f.clients = sync.OnceValue(func() (seen ring.SeenClients) {
		seen, *f.clientsErr = ring.Clients(ctx, q, s.Cluster)
		return seen
	})

	if f.isRelease13, err = state.InForce(ctx, q, state.Release13); err != nil {
		return f, fmt.Errorf("read the schema: %w", err)
	}
	if f.cluster, err = protection.ReadCluster(ctx, q, s.Cluster, now); err != nil {
		return f, err
	}
	f.required, f.model = f.cluster.Required(), f.cluster.Model()

	if f.nodes, err = storeupdate.NodeStatuses(ctx, q, s.Cluster, now); err != nil {
		return f, err
	}
	f.nodes = slices.DeleteFunc(f.nodes, func(n storeupdate.NodeStatus) bool { return n.Incarnation == 0 || n.Agent == fleetdb.Revoked })
	f.byName = make(map[string]*storeupdate.NodeStatus, len(f.nodes))
	for i := range f.nodes {
		f.byName[f.nodes[i].Node] = &f.nodes[i]
	}
	if err := f.readTopology(ctx, q, s.Cluster); err != nil {
		return f, err
	}

	if err := f.readGates(ctx, q, s); err != nil {
		return f, err
	}
	if f.health, err = ring.Health(ctx, q, s.Cluster); err != nil {
		return f, err
	}
	f.nameMembers()
	f.noteMissing()
	return f, nil
}

func (f *facts) readGates(ctx context.Context, q state.Querier, s Spec) (err error) {
	spec := rollout.Spec{Cluster: s.Cluster, Windows: s.Windows}
	for _, n := range f.nodes {
		if storesOutOfUse(n) {
			spec.Aside = append(spec.Aside, n.Node)
		}
		if !n.Running && n.Datacenter != "" && !f.ownsNoToken(n.Node) { // without a name, the size comes from the ring
			f.stopped[n.Datacenter]++
		}
	}
	if f.rolloutGates, err = rollout.GateReasons(ctx, q, spec, f.nodes, f.now); err != nil {
		return err
	}
	for i := range f.rolloutGates {
		switch r := &f.rolloutGates[i]; r.Code {
		case "other-moves":
			r.Cause.Code, r.Cause.Case = cause.Changing, cause.OneByOne
		case "other-unproved":
			r.Cause.Code = cause.Unverified
		case memberDown:
			if r.Cause.Code == cause.MemberUnreported {
				continue
			}
			r.Cause.Case = cause.MemberMayBeGone
			if r.Node != "" {
				r.Cause.Case = cause.NodeMayBeGone
			}
		}
	}
	if len(f.rolloutGates) > 0 && isWindow(f.rolloutGates[0]) {
		f.window, f.rolloutGates = f.rolloutGates[:1:1], f.rolloutGates[1:]
	}

	freezes, err := freeze.ListAt(ctx, q, f.now)
	for _, n := range f.nodes {
		if z := freezes.On(n.Node); z != nil {
			f.frozen[n.Node] = z.Describe()
		}
	}
	return err
}

func (f *facts) nameMembers() {
	f.names = map[string]string{}

	// A node is matched with its member by the host ID, which its agent reads over JMX.
	unmatched := slices.IndexFunc(f.health.Members, func(m ring.MemberHealth) bool {
		return m.HostID == "" && f.node(m.Node) != nil && f.node(m.Node).Running
	})

	for _, m := range f.health.Members {
		if f.node(m.Node) != nil && m.Address != "" {
			f.names[m.Address] = strings.TrimPrefix(f.names[m.Address]+" or "+resource.Last(m.Node), " or ")
		} else if m.Address != "" && unmatched >= 0 {
			f.withoutAgent = append(f.withoutAgent, Reason{Code: "no-agent",
				Cause: cause.Cause{Code: cause.Unmatched, Name: m.Address, Node: f.health.Members[unmatched].Node}})
		} else if m.Address != "" {
			f.withoutAgent = append(f.withoutAgent, Reason{Code: "no-agent", Cause: cause.Cause{Code: cause.AgentLacking, Node: m.Address}})
		}
	}
}

// storesOutOfUse reports whether the node's Cassandra has a port without TLS. A store for that port cannot be proved
// before the restart, so the restart must not wait for its proof.
func storesOutOfUse(n storeupdate.NodeStatus) bool {
	s := runningSettings(&n)
	if s == nil {
		return false
	}

	usesBothStores := s.Internode.AcceptsTLS() && s.Client.AcceptsTLS()
	awaitsPeerStores := uint32(s.Internode.Peers) != n.Migration.GetFile().GetPeerTrust()
	return !usesBothStores || awaitsPeerStores
}

func (f facts) node(name string) *storeupdate.NodeStatus { return f.byName[name] }

// describePeer formats an address for a message, with the name of its node if it belongs to a member.
func (f facts) describePeer(address string) string {
	if name := f.names[address]; name != "" {
		return name + " (" + address + ")"
	}
	return address
}

// allAnswered reports whether every connected agent has answered the given health request or a later one.
func (f facts) allAnswered(seq uint64) bool {
	return !slices.ContainsFunc(f.nodes, func(n storeupdate.NodeStatus) bool { return n.Connected && n.Migration.GetLinks().GetLook() < seq })
}

func fileSettings(n *storeupdate.NodeStatus) *settings {
	return nodeconfig.FromProto(n.Migration.GetFile())
}

func runningSettings(n *storeupdate.NodeStatus) *settings {
	return nodeconfig.FromProto(n.Migration.GetRunning())
}
