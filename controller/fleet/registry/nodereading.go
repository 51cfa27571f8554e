package registry

import (
	"context"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/region"
)

// A nodeLoader fills in the nodes of one read transaction. It caches the data that they share.
type nodeLoader struct {
	f           *Fleet
	q           state.Querier
	now         time.Time
	freezes     freeze.List
	lifecycles  map[string]trust.Lifecycle
	pushed      map[string]map[string]bool   // by cluster, then by node
	stalled     map[string]map[string]string // by cluster, then by store
	blockers    storeupdate.Blockers
	protections map[string]protection.Declared
	// steps is nil until a node needs it.
	steps health.Steps
}

func newNodeLoader(ctx context.Context, q state.Querier, now time.Time) (r *nodeLoader, err error) {
	r = &nodeLoader{q: q, now: now, lifecycles: map[string]trust.Lifecycle{}, pushed: map[string]map[string]bool{},
		stalled: map[string]map[string]string{}, blockers: storeupdate.Blockers{}, protections: map[string]protection.Declared{}}
	r.freezes, err = freeze.ListAt(ctx, q, r.now)
	return r, err
}

// addStoredState adds the data that comes only from the state: stores, freeze, newest moves and the cluster's lifecycle.
func (r *nodeLoader) addStoredState(ctx context.Context, n *Node) (err error) {
	if n.Stores, err = storeViews(ctx, r.q, n.Name); err != nil {
		return err
	}
	n.Frozen = r.freezes.On(n.Name)
	var known bool
	if n.lifecycle, known = r.lifecycles[n.Cluster]; !known {
		if n.lifecycle, err = trust.LifecycleOf(ctx, r.q, n.Cluster); err != nil {
			return err
		}
		r.lifecycles[n.Cluster] = n.lifecycle
		if r.pushed[n.Cluster], err = fleetdb.PushedNodes(ctx, r.q, n.Cluster); err != nil {
			return err
		}
	}
	n.Agent.Pushed = r.pushed[n.Cluster][n.Name]
	newest, err := readMoves(ctx, r.q, r.now, `m.claim IN
		(SELECT (SELECT claim FROM moves WHERE node = s.node AND store = s.store ORDER BY opened DESC LIMIT 1) FROM stores s WHERE s.node = ?)
		AND (m.state = 'open' OR m.outcome IN (?,?,?))`, n.Name, int(agentv1.MoveOutcome_MOVE_OUTCOME_REFUSED),
		int(agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK), int(agentv1.MoveOutcome_MOVE_OUTCOME_FAILED))
	if err != nil {
		return err
	}

	for _, m := range newest {
		if m.State == fleetdb.MoveOpen && m.Expires.After(r.now) {
			n.Claim = &m
			continue
		}
		recent, err := storeupdate.CountFailures(ctx, r.q, n.Name, m.Store, m.Generation, r.now)
		if err != nil {
			return err
		}
		n.failed = append(n.failed, failedMove{m, recent})
	}
	return nil
}

// A failedMove is the newest move of a store. recent counts the store's failures of the last day.
type failedMove struct {
	Move
	recent int
}

// markOrphaned disconnects an agent whose controller is unreachable. The state has only the time when its stream began, which
// may be weeks ago.
func (f *Fleet) markOrphaned(a *AgentView) {
	if !a.Connected || f.isReachable(a.Controller) {
		return
	}
	a.Connected, a.orphaned = false, true

	silentSince := f.reachable.SilentSince(a.Controller)
	if silentSince.After(a.Transition) {
		a.Transition = silentSince.UTC()
	}
}

// addConditions adds a node's conditions and the data that they are based on.
func (r *nodeLoader) addConditions(ctx context.Context, n *Node) (err error) {
	r.f.markOrphaned(&n.Agent)

	if err := r.addStoredState(ctx, n); err != nil {
		return err
	}
	if err := r.f.markRevoked(ctx, r.q, n.Stores); err != nil {
		return err
	}

	facts := n.healthFacts()
	if facts.Recorded, err = readConditions(ctx, r.q, n.Name, n.Frozen, r.now); err != nil {
		return fmt.Errorf("read the conditions of %s: %w", n.Name, err)
	}
	losses, err := r.judgeProtections(ctx, n)
	if err != nil {
		return err
	}

	facts.Recorded = append(facts.Recorded, losses...)
	n.Conditions, n.Liveness = facts.Conditions(r.now), facts.Liveness()
	return nil
}

func (r *nodeLoader) judgeProtections(ctx context.Context, n *Node) (_ []Condition, err error) {
	if !n.expectsAgent() {
		return nil, nil
	}

	declared, known := r.protections[n.Cluster]
	if !known {
		if declared, err = protection.Read(ctx, r.q, n.Cluster); err != nil {
			return nil, err
		}
		r.protections[n.Cluster] = declared
	}

	node := protection.Report{Name: n.Name, Connected: n.Agent.Connected, Running: n.Instance.Running, Facts: n.reported.GetMigration()}
	return node.Conditions(declared, r.now), nil
}

// addDetails adds everything that the API shows for a node.
func (r *nodeLoader) addDetails(ctx context.Context, n *Node) (err error) {
	if err := r.addConditions(ctx, n); err != nil {
		return err
	}
	if n.Agent.Connected && n.Agent.chooses && r.f.regions != nil {
		n.Agent.WhyController = region.Why(n.Agent.Controller, r.f.regions(n.Agent.Controller), n.Agent.Region,
			region.Source(n.Agent.RegionSource))
	}
	if n.Links != nil {
		if n.Links.Request, err = ring.LinkRequestOf(ctx, r.q, n.Name, n.Incarnation); err != nil {
			return err
		}
	}
	for i := range n.Stores {
		if err := addVerifiers(ctx, r.q, n.Name, &n.Stores[i]); err != nil {
			return err
		}
	}
	if n.Generation, err = targetGeneration(ctx, r.q, n.Name); err != nil {
		return err
	}
	b, err := r.blockers.Of(ctx, r.q, n.Name, n.Cluster, r.now.UnixMilli())
	if err != nil {
		return err
	}
	var turn nodehealth.Turn
	if b != nil {
		turn = nodehealth.Turn{Node: b.Node, Unproved: b.Unproved != ""}
	}

	if err := r.markStalled(ctx, n); err != nil {
		return err
	}

	facts := n.healthFacts()
	if facts.Restarting, err = r.dropPlannedRestart(ctx, n); err != nil {
		return err
	}
	if all := facts.Obstacles(); len(all) > 0 {
		n.Obstacle = &all[0]
	}
	n.Why = facts.Explain(n.Conditions, turn, r.now)
	for i, f := range n.Instance.Findings {
		n.Instance.Findings[i] = f.Shown(n.Name, n.Conditions)
	}
	return nil
}
