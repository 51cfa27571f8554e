package registry

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/health/older"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Obstacle is a state of a node that stops its certificates from changing until an operator acts.
type Obstacle = nodehealth.Obstacle

// healthFacts returns what package nodehealth needs to judge the node.
func (n Node) healthFacts() nodehealth.Facts {
	a, i := n.Agent, n.Instance
	out := nodehealth.Facts{Name: n.Name, State: n.State, StateReason: n.StateReason, Onboarded: n.lifecycle.Onboarded > 0,
		Running: i.Running, PortsKnown: i.StoragePort > 0, HasHostID: i.HostID != "", Findings: i.Findings,
		InPod: n.reported.GetMigration().GetDoors().GetFollowsManifest(),
		Agent: nodehealth.Agent{Version: a.Version, Mode: a.Mode, Hold: a.Hold, Controller: a.Controller, Connected: a.Connected,
			Orphaned: a.orphaned, Pushed: a.Pushed, Transition: a.Transition, Joined: a.Joined}}
	for _, s := range n.Stores {
		out.Stores = append(out.Stores, n.storeHealthFacts(s))
	}

	if n.lifecycle.Released > 0 {
		out.Released = &nodehealth.ClusterRelease{Actor: n.lifecycle.Releaser, Reason: n.lifecycle.Reason}
	}
	if z := n.Frozen; z != nil {
		out.Frozen = &nodehealth.ActiveFreeze{Scope: z.Scope, Actor: z.Actor, Reason: z.Reason, Until: z.Until}
	}
	if c := n.Claim; c != nil {
		out.Claim = &nodehealth.Claim{Store: c.Store, Opened: c.Opened, Expires: c.Expires}
		if i.Reload != nil && i.Reload.Waits == c.Store {
			out.Claim.ReloadBy = i.Reload.Until
		}
	}
	return out
}

func (n Node) storeHealthFacts(s Store) nodehealth.Store {
	out := nodehealth.Store{ID: resource.Last(s.Name), State: s.State, Detail: s.Detail, Leaf: s.times(),
		Generation: s.Generation, Installed: s.Installed, Issued: s.Wanted != "", Proved: s.Proven != "", Readable: s.Leaf != "",
		Foreign: s.foreign, Revoked: s.Revoked, Rotating: s.rotating, Planned: s.planned, OrderedFrom: s.ordered, Stalled: s.stalled,
		MissingNames: slices.DeleteFunc(slices.Clone(s.required), func(name string) bool { return slices.Contains(n.Names.All(), name) })}

	for _, m := range n.failed {
		if m.Store != out.ID || m.Generation != s.Generation {
			continue
		}
		reason, _ := older.CutCode(m.Detail)
		out.Failure = nodehealth.Failure{Outcome: m.Outcome, Reason: reason, Detail: m.Detail, Time: m.Closed,
			Attempts: m.recent, GaveUp: m.recent >= storeupdate.MaxFailures}
	}
	return out
}

func (s Store) times() health.Leaf { return health.Leaf{RenewAt: s.moveAt, NotAfter: s.NotAfter} }

// Obstacles reads the obstacles of the named nodes of a cluster, or of all its nodes, by full name.
func Obstacles(ctx context.Context, q state.Querier, now time.Time, cluster string, nodes ...string) (map[string][]Obstacle, error) {
	r, err := newNodeLoader(ctx, q, now)
	if err != nil {
		return nil, err
	}
	list, err := state.Collect(ctx, q, scanNodeView, nodeViewColumns+` WHERE n.cluster = ?`, cluster)
	if err != nil {
		return nil, err
	}
	out := map[string][]Obstacle{}
	for _, n := range list {
		if len(nodes) > 0 && !slices.Contains(nodes, n.Name) {
			continue
		}
		if err := r.addStoredState(ctx, &n); err != nil {
			return nil, err
		}
		out[n.Name] = n.healthFacts().Obstacles()
	}
	return out, nil
}
