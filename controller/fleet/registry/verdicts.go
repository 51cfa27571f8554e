package registry

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// verdictPage is how many nodes are judged in one read transaction, and changesPage how many changes are read.
	verdictPage, changesPage = 500, 10_000
	// Each call also refreshes up to maxOldVerdicts verdicts older than verdictMaxAge, in case the feed missed a change.
	verdictMaxAge, maxOldVerdicts = 10 * time.Minute, 50
)

// verdicts caches the conditions of every node, because judging a large fleet takes seconds. A node is judged again
// when the change feed names it, when its controller becomes unreachable or reachable, or when a deadline passes.
type verdicts struct {
	mu     sync.Mutex
	byNode map[string]*verdict
	// byNode includes all changes up to this revision of the state.
	revision uint64
	// hasPostponed is true if they lack a change of the whole system. See AfterFreeze.
	hasPostponed bool
}

type afterFreezeKey struct{}

// AfterFreeze returns a context for the answer to a freeze of the system, which must not wait until every node is judged again. Its
// summaries judge the nodes whose certificates expire soon, and leave the others to the next reader.
func AfterFreeze(ctx context.Context) context.Context {
	return context.WithValue(ctx, afterFreezeKey{}, true)
}

// A verdict holds the outline of one node. It also holds the inputs that can change without a change to the node's rows.
type verdict struct {
	Outline
	cluster, version, agentState string
	expiries                     []time.Time
	// protections is nil unless the node has an agent that is expected to report.
	protections *protection.Report
	// controller holds the agent's stream according to the state. orphaned is true if it was unreachable.
	controller string
	orphaned   bool
	leaves     []string
	// made is when the node was judged. deadline is when the conditions can next change without a command, or zero.
	made, deadline time.Time
}

func verdictOf(n Node, now time.Time) *verdict {
	v := &verdict{Outline: outlineOf(n, now), cluster: n.Cluster, agentState: n.agentState(), orphaned: n.Agent.orphaned, made: now}
	if n.expectsAgent() {
		v.version = n.Agent.Version
	}
	if n.expectsAgent() && n.Incarnation > 0 {
		v.protections = &protection.Report{Name: n.Name, Connected: n.Agent.Connected, Running: n.Instance.Running,
			Facts: n.reported.GetMigration(), Version: n.Instance.Version, Datacenter: n.Instance.Datacenter}
		v.protections.Prejudge()
	}
	if n.Agent.Connected || n.Agent.orphaned {
		v.controller = n.Agent.Controller
	}
	deadlines := []time.Time{n.Agent.Transition.Add(nodehealth.MaxAgentAbsence), n.Agent.Joined.Add(nodehealth.MaxAgentAbsence)}
	if n.Agent.Connected {
		deadlines = nil
	}
	for _, s := range n.Stores {
		v.leaves = append(v.leaves, s.Leaf)
		if !s.NotAfter.IsZero() {
			v.expiries = append(v.expiries, s.NotAfter)
		}
		deadlines = append(deadlines, s.NotAfter.Add(-health.LeafWarning), s.NotAfter.Add(-health.LeafError),
			s.NotAfter.Add(-24*time.Hour), s.NotAfter, s.times().OverdueAt())
	}
	if n.Claim != nil {
		deadlines = append(deadlines, n.Claim.Expires)
	}
	if n.Frozen != nil {
		deadlines = append(deadlines, n.Frozen.Until)
	}
	if slices.ContainsFunc(n.failed, func(m failedMove) bool { return m.recent > 0 }) { // failures stop counting after a day
		deadlines = append(deadlines, now.Add(time.Minute))
	}
	if deadlines = slices.DeleteFunc(deadlines, now.After); len(deadlines) > 0 {
		v.deadline = slices.MinFunc(deadlines, time.Time.Compare)
	}
	return v
}

// changeFeed is the part of *state.Store that lists changes. Without it, every node is judged each time.
type changeFeed interface {
	Changes(ctx context.Context, prefix string, since uint64, limit int) (changes []state.Change, oldest uint64, err error)
}

// eachVerdict brings the verdicts up to date and visits them in any order.
func (f *Fleet) eachVerdict(ctx context.Context, visit func(node string, v *verdict)) error {
	c := &f.verdicts
	c.mu.Lock()
	defer c.mu.Unlock()
	ctx = context.WithoutCancel(ctx) // finish even if the caller gives up, so its retry finds the verdicts; each read has a timeout
	revision, err := state.Read(ctx, f.read, state.Revision)
	if err != nil {
		return err
	}
	changed, err := f.changedSince(ctx, revision)
	if err != nil {
		return err
	}
	c.postponeSystem(changed, ctx.Value(afterFreezeKey{}) != nil, f.clock.Now())
	nodes, err := f.outdatedNodes(ctx, changed)
	if err != nil {
		return err
	}
	for page := range slices.Chunk(nodes, verdictPage) {
		if err := f.judgeAgain(ctx, page); err != nil {
			return err
		}
	}
	c.revision, c.hasPostponed = revision, c.hasPostponed && !changed.scopes[fleetdb.System]
	for node, v := range c.byNode {
		visit(node, v)
	}
	return nil
}

// postponeSystem takes a change of the whole system out of changed, or puts a postponed one back.
func (c *verdicts) postponeSystem(changed changedNames, postpone bool, now time.Time) {
	if !changed.scopes[fleetdb.System] && !c.hasPostponed {
		return
	}
	if !postpone || c.revision == 0 {
		changed.scopes[fleetdb.System] = true
		return
	}

	c.hasPostponed = true
	delete(changed.scopes, fleetdb.System)

	expiresSoon := func(s StoreOutline) bool {
		return !s.NotAfter.IsZero() && s.NotAfter.Before(now.Add(health.LeafWarning))
	}
	for node, v := range c.byNode {
		if slices.ContainsFunc(v.Stores, expiresSoon) {
			changed.nodes[node] = true
		}
	}
}

// changedNames holds the resources that appear in the change feed.
type changedNames struct {
	// scopes are the system, tenants, clusters and trust domains. leaves are fingerprints of certificates.
	nodes, scopes, leaves map[string]bool
}

func (c changedNames) add(change state.Change) {
	switch name := change.Resource; {
	case name == fleetdb.System:
		c.scopes[name] = true
	case !strings.HasPrefix(name, "tenants/"):
	case resource.Segment(name, "nodes") == resource.Last(name):
		c.nodes[name] = true
	case resource.Segment(name, "pushTargets") != "":
		c.nodes[resource.Parent(name)+"/nodes/"+resource.Last(name)] = true
	case resource.Segment(name, "certificates") != "":
		if change.Verb != state.Created {
			c.leaves[resource.Last(name)] = true
		}
	case resource.Segment(name, "rotations") != "": // a rotation sets the authority of every store
		c.scopes[resource.Parent(name)] = true
	case resource.Segment(name, "clusters") == resource.Last(name), name == resource.Tenant(resource.Last(name)):
		c.scopes[name] = true
	}
}

// changedSince reads the changes between the verdicts' revision and the given one. If the feed lacks some of them, it
// drops all verdicts and marks the whole system as changed.
func (f *Fleet) changedSince(ctx context.Context, revision uint64) (changedNames, error) {
	c := changedNames{map[string]bool{}, map[string]bool{}, map[string]bool{}}
	feed, ok := f.read.(changeFeed)
	since := f.verdicts.revision
	complete := ok && since > 0 && since <= revision
	for complete && since < revision {
		changes, oldest, err := feed.Changes(ctx, state.Everything, since, changesPage)
		if err != nil {
			return c, err
		}
		for _, change := range changes {
			c.add(change)
		}
		if complete = since >= oldest; len(changes) < changesPage {
			break
		}
		since = changes[len(changes)-1].Revision
	}
	if !complete {
		f.verdicts.byNode, f.verdicts.revision, c.scopes[fleetdb.System] = map[string]*verdict{}, 0, true
	}
	return c, nil
}

// outdatedNodes returns the nodes to judge again, sorted. Some may no longer exist.
func (f *Fleet) outdatedNodes(ctx context.Context, c changedNames) ([]string, error) {
	now, old, lost := f.clock.Now(), 0, map[string]bool{"": false}
	for node, v := range f.verdicts.byNode {
		if _, known := lost[v.controller]; !known {
			lost[v.controller] = !f.isReachable(v.controller)
		}
		switch {
		case lost[v.controller] != v.orphaned, !v.deadline.IsZero() && !now.Before(v.deadline), now.Before(v.made),
			len(c.leaves) > 0 && slices.ContainsFunc(v.leaves, func(leaf string) bool { return c.leaves[leaf] }):
			c.nodes[node] = true
		case old < maxOldVerdicts && now.Sub(v.made) > verdictMaxAge:
			c.nodes[node], old = true, old+1
		}
	}
	for scope := range c.scopes {
		nodes, err := state.Select(ctx, f.read, state.Text, `SELECT n.name FROM clusters c CROSS JOIN nodes n ON n.cluster = c.name
			WHERE ?1 IN (?2, c.name, c.trust_domain) OR c.name BETWEEN ?1 || '/' AND ?1 || '0'`, scope, fleetdb.System)
		if err != nil {
			return nil, err
		}
		for _, node := range nodes {
			c.nodes[node] = true
		}
	}
	return slices.Sorted(maps.Keys(c.nodes)), nil
}

// judgeAgain replaces the verdicts of some nodes, and drops those of nodes that no longer exist.
func (f *Fleet) judgeAgain(ctx context.Context, names []string) error {
	now := f.clock.Now()
	nodes, err := f.readNamed(ctx, names, (*nodeLoader).addConditions)
	if err != nil {
		return err
	}
	for _, name := range names {
		delete(f.verdicts.byNode, name)
	}
	for _, n := range nodes {
		f.verdicts.byNode[n.Name] = verdictOf(n, now)
	}
	return nil
}

// readNamed reads up to verdictPage nodes in one transaction.
func (f *Fleet) readNamed(ctx context.Context, names []string, fill func(*nodeLoader, context.Context, *Node) error) ([]Node, error) {
	list, err := json.Marshal(names)
	if err != nil {
		return nil, err
	}
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]Node, error) {
		return f.readNodes(ctx, q, fill, `n.name IN (SELECT value FROM json_each(?))`, verdictPage, string(list))
	})
}
