package protection

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// proofValidFor covers the slowest interval of the agents' attempts, six hours, and an hour until their next report.
const proofValidFor = 8 * time.Hour

// Cluster holds all that a judgement needs.
type Cluster struct {
	Name     string
	Declared Declared
	// Nodes have an agent. A released cluster has none.
	Nodes []Report
	Now   time.Time

	// isBefore13 is true until state.Release13 is in force. Only ReadCluster sets it.
	isBefore13 bool
}

// Report is what an agent last reported.
type Report struct {
	Name               string
	Connected, Running bool
	Facts              *agentv1.MigrationFacts
	// Version is Cassandra's. Only the nodes of a Cluster have it, and their data centre.
	Version        string
	Datacenter     string
	DatacenterSize int

	// judged has a finding for each of rules, once Prejudge was called.
	judged []finding
}

// ReadCluster reads the declaration and the reports of a cluster.
func ReadCluster(ctx context.Context, q state.Querier, name string, now time.Time) (c Cluster, err error) {
	c = Cluster{Name: name, Now: now}
	if c.Declared, err = Read(ctx, q, name); err != nil {
		return c, err
	}

	is13, err := state.InForce(ctx, q, state.Release13)
	if err != nil {
		return c, fmt.Errorf("read the schema: %w", err)
	}
	c.isBefore13 = !is13

	life, err := trust.LifecycleOf(ctx, q, name)
	if err != nil || life.Released > 0 {
		return c, err
	}

	nodes, err := storeupdate.NodeStatuses(ctx, q, name, now)
	if err != nil {
		return c, fmt.Errorf("read the nodes of %s: %w", name, err)
	}
	nodes = slices.DeleteFunc(nodes, func(n storeupdate.NodeStatus) bool { return n.Incarnation == 0 || n.Agent == fleetdb.Revoked })

	c.Nodes = NewCluster(name, c.Declared, nodesOf(nodes), now).Nodes
	return c, nil
}

// Available returns the names without the protections that controllers of 1.2 do not know, until the upgrade is finalized.
func (c Cluster) Available(names []string) []string {
	if c.isBefore13 {
		return without(names, extras)
	}
	return names
}

func nodesOf(standings []storeupdate.NodeStatus) (nodes []*Report) {
	for _, n := range standings {
		nodes = append(nodes, &Report{Name: n.Node, Connected: n.Connected, Running: n.Running, Facts: n.Migration, Version: n.Version,
			Datacenter: n.Datacenter})
	}
	return nodes
}

// NewCluster sorts nodes and copies them into a cluster.
func NewCluster(name string, d Declared, nodes []*Report, now time.Time) Cluster {
	slices.SortFunc(nodes, func(a, b *Report) int { return strings.Compare(a.Name, b.Name) })

	counts := map[string]int{}
	for _, n := range nodes {
		counts[n.Datacenter]++
	}

	c := Cluster{Name: name, Declared: d, Now: now, Nodes: slices.Grow([]Report(nil), len(nodes))}
	for _, n := range nodes {
		own := *n
		own.DatacenterSize = counts[n.Datacenter]
		if n.Datacenter == "" { // only the running Cassandra knows what a cloud's snitch says
			own.DatacenterSize = cmp.Or(int(n.Facts.GetDoors().GetDatacenterMembers()), counts[""])
		}
		c.Nodes = append(c.Nodes, own)
	}
	return c
}

// HasDeclaration reports whether the agent knows of required protections.
func (n *Report) HasDeclaration() bool { return len(n.Facts.GetGuard().GetRequired()) > 0 }

// Required returns the declared protections, and those that a restore has lost.
func (c Cluster) Required() []string {
	return Effective(slices.Concat(c.Declared.Required, c.forgotten()))
}

// forgotten returns the further protections that most agents know from a later declaration. A single node must not be able to
// impose any on the others.
func (c Cluster) forgotten() []string {
	knowing := map[string]int{}
	for _, n := range c.Nodes {
		later := n.laterList(c.Declared)
		for i, name := range later {
			if slices.Index(later, name) == i { // a repeated name counts once
				knowing[name]++
			}
		}
	}
	return slices.DeleteFunc(without(c.Available(Names()), c.Declared.Required), func(name string) bool { return 2*knowing[name] <= len(c.Nodes) })
}

// Model returns the settings from which a repair takes its values.
func (c Cluster) Model() nodeconfig.Settings {
	if len(c.forgotten()) > 0 {
		return c.strongest().Raised(c.Required(), usual)
	}
	return c.Declared.Model
}

// strongest returns the running settings that give the most protections.
func (c Cluster) strongest() (best nodeconfig.Settings) {
	for _, n := range c.Nodes {
		if s := n.running(); s != nil && len(c.Available(s.Protections())) >= len(c.Available(best.Protections())) {
			best = *s
		}
	}
	return best.WithoutAddedOptions() // only a migration chooses them
}

// HasLost reports whether any node was last seen without a protection.
func (c Cluster) HasLost(name string) bool {
	return slices.ContainsFunc(c.Nodes, func(n Report) bool { return n.lacks(name) })
}

func (n Report) id() string { return resource.Last(n.Name) }

// laterList returns the agent's own list if it is newer than the declaration, as after a restore.
func (n Report) laterList(d Declared) []string {
	if g := n.Facts.GetGuard(); g != nil && g.DeclareTime.AsTime().UnixMilli() > d.Time {
		return g.Required
	}
	return nil
}

// usual has the values of `csm cluster secure`. They stand in for a model that a restore has lost.
var usual = nodeconfig.Secured(Conditional...).WithoutAddedOptions()

// obeys returns the protections that the node must have, and their values.
func (n Report) obeys(d Declared) (required []string, model nodeconfig.Settings) {
	if later := n.laterList(d); len(later) > 0 {
		return Effective(later), usual
	}
	if d.Requires(nodeconfig.LocalLogins) && n.isExempt(nodeconfig.LocalLogins) {
		return OutsideSmallDatacenters(d.Required), d.Model
	}
	return d.Required, d.Model
}

// running returns nil if Cassandra is stopped or its settings are unknown.
func (n Report) running() *nodeconfig.Settings {
	if !n.Running {
		return nil
	}
	return nodeconfig.FromProto(n.Facts.GetRunning())
}

func (n Report) proof(name string) *agentv1.ProtectionProof {
	for _, p := range n.Facts.GetProofs().GetProofs() {
		if p.Name == name && n.Running {
			return p
		}
	}
	return nil
}

// has reports whether the running node had a protection at its last report. An attempt outweighs the settings, because nodetool
// can turn the audit log on and off.
func (n Report) has(name string) (has, known bool) {
	if n.isExempt(name) {
		return true, true
	}
	if result := n.proof(name).GetResult(); result != agentv1.ProtectionResult_PROTECTION_RESULT_UNSPECIFIED {
		return result == agentv1.ProtectionResult_PROTECTION_RESULT_KEPT, true
	}
	if n.Running && n.reported(name).GetClosed() { // perhaps by the operator's own settings
		return true, true
	}
	if name == nodeconfig.PostQuantum && n.cannotBeHybrid() {
		return false, true
	}
	if n.reported(name) == nil && slices.Contains(Conditional, name) {
		return false, false
	}
	if s := n.running(); s != nil {
		return s.Has(name)
	}
	return false, false
}

func (n Report) lacks(name string) bool {
	has, known := n.has(name)
	return known && !has
}

// canTry recognises an agent that knows the extras by a protection that came with them.
func (n Report) canTry(name string) bool {
	return !slices.Contains(extras, name) || n.reported(nodeconfig.Endpoints) != nil
}

// whyUntested returns "" if a recent attempt has a result.
func (n Report) whyUntested(name string, now time.Time) string {
	switch p := n.proof(name); {
	case !n.Connected:
		return "its agent is not connected"
	case !n.Running:
		return "Cassandra is not running"
	case !n.canTry(name):
		return "its agent is too old to try it"
	case p == nil:
		return "the first attempt is pending"
	case p.Result == agentv1.ProtectionResult_PROTECTION_RESULT_UNSPECIFIED:
		return "the attempt failed: " + p.Detail
	case now.Sub(p.Time.AsTime()) > proofValidFor:
		return "the last attempt is too old"
	}
	return ""
}

// weakerKeys returns the changes that would give the node's cassandra.yaml the required protections.
func (n Report) weakerKeys(required []string, model nodeconfig.Settings) []nodeconfig.KeyChange {
	file := nodeconfig.FromProto(n.Facts.GetFile())
	if file == nil {
		return nil
	}
	return nodeconfig.Differences(*file, file.Raised(required, model))
}
