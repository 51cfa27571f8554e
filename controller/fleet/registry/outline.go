package registry

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/cassandra/safety"
)

// Outline is the part of a Node that a diagnosis needs. It comes from a cache, so callers must not modify what it points to.
type Outline struct {
	Name, Liveness     string
	Connected, Running bool
	Conditions         []Condition
	// Removed is true once the agent is revoked, and Pending until one has joined.
	Removed, Pending bool
	// Stores and Frozen are empty if the cluster was released or the agent revoked, because no agent reports them any more.
	Stores []StoreOutline
	Frozen *freeze.Freeze
	Safety safety.Node
}

// StoreOutline is the part of a Store that a diagnosis needs.
type StoreOutline struct {
	Name, State string
	health.Leaf
}

// expectsAgent is false once the cluster is released or the agent is revoked.
func (n Node) expectsAgent() bool { return n.lifecycle.Released == 0 && n.State != fleetdb.Revoked }

func outlineOf(n Node, now time.Time) Outline {
	o := Outline{Name: n.Name, Liveness: n.Liveness, Connected: n.Agent.Connected, Running: n.Instance.Running, Conditions: n.Conditions}
	o.Pending = n.State == fleetdb.Pending
	if !n.expectsAgent() {
		o.Removed = n.State == fleetdb.Revoked
		return o
	}
	for _, s := range n.Stores {
		o.Stores = append(o.Stores, StoreOutline{s.Name, s.State, s.times()})
	}
	o.Frozen = n.Frozen
	if n.Instance.Running || n.Instance.HostID != "" { // the files of a new node change before its first start
		o.Safety = safety.OfNode(n.reported, now)
	}
	return o
}

// Outlines returns the wanted nodes, sorted by name. It reads only the nodes that have changed.
func (f *Fleet) Outlines(ctx context.Context, wanted func(node string) bool) (out []Outline, err error) {
	err = f.eachVerdict(ctx, func(node string, v *verdict) {
		if wanted(node) {
			out = append(out, v.Outline)
		}
	})
	slices.SortFunc(out, func(a, b Outline) int { return strings.Compare(a.Name, b.Name) })
	return out, err
}

// Protections returns the clusters that have or had protections, sorted by name. Like Outlines, it reads only the nodes that have changed.
func (f *Fleet) Protections(ctx context.Context) ([]protection.Cluster, error) {
	nodes := map[string][]*protection.Report{}
	err := f.eachVerdict(ctx, func(_ string, v *verdict) {
		if v.protections != nil {
			nodes[v.cluster] = append(nodes[v.cluster], v.protections)
		}
	})
	if err != nil {
		return nil, err
	}

	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (all []protection.Cluster, _ error) {
		for _, name := range slices.Sorted(maps.Keys(nodes)) {
			declared, err := protection.Read(ctx, q, name)
			if err != nil {
				return nil, fmt.Errorf("read the protections of %s: %w", name, err)
			}
			if declared.Time > 0 || slices.ContainsFunc(nodes[name], (*protection.Report).HasDeclaration) {
				all = append(all, protection.NewCluster(name, declared, nodes[name], f.clock.Now()))
			}
		}
		return all, nil
	})
}

// Explain returns Node.Why for each of the nodes. It depends on other nodes and on the time, so it is not cached.
func (f *Fleet) Explain(ctx context.Context, names []string) (map[string]string, error) {
	why := map[string]string{}
	for page := range slices.Chunk(names, verdictPage) {
		nodes, err := f.readNamed(ctx, page, (*nodeLoader).addDetails)
		if err != nil {
			return nil, err
		}
		for _, n := range nodes {
			why[n.Name] = n.Why
		}
	}
	return why, nil
}
