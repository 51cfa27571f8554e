package migration

import (
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/internal/peerca"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/tlschange"
)

// changesOn returns the changes as the agent of a node makes them. Earlier releases cannot know that, so a plan's hash must not
// depend on it.
func changesOn(n *move.Standing, changes []tlschange.KeyChange) []tlschange.KeyChange {
	doors := n.Migration.GetDoors()
	if file := fileSettings(n); doors.GetHasOutboundKeystore() && file != nil && file.Internode.AcceptsTLS() { // or the agent removes it
		changes = peerca.WithOutboundKeystore(changes)
	}

	return slices.DeleteFunc(changes, func(c tlschange.KeyChange) bool {
		isJMXLine := c.Section == tlschange.EnvFile && c.Key == tlschange.JMXClosed
		return isJMXLine && doors.GetJmxNeedsNoLine()
	})
}

// fitToNodes completes a plan after its hash is fixed.
func (p *MigrationPlan) fitToNodes(f facts) {
	for _, pass := range p.Passes {
		for i, n := range pass.Nodes {
			pass.Nodes[i].Changes, pass.Nodes[i].Pod = changesOn(f.node(n.Node), n.Changes), f.isPod(n.Node)
		}
	}
}

// scriptWarnings says what an edit of cassandra-env.sh means for upgrades of Cassandra's package.
func (p *MigrationPlan) scriptWarnings() []string {
	editsScript := func(n PlannedNode) bool {
		return !n.Pod && slices.ContainsFunc(n.Changes, func(c tlschange.KeyChange) bool { return c.Section == tlschange.EnvFile })
	}
	if !slices.ContainsFunc(p.Passes, func(pass PlannedPass) bool { return slices.ContainsFunc(pass.Nodes, editsScript) }) {
		return nil
	}

	return []string{"CSM appends to cassandra-env.sh, so a package upgrade keeps the old script, and a new Cassandra may not start with it. " +
		"At each upgrade install the package's script, then run `csm protection repair " + resource.Last(p.Cluster) +
		"` (docs/guides/doors.md#upgrade-the-cassandra-package)"}
}
