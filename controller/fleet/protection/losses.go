package protection

import (
	"slices"

	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
)

// Losses returns the required protections that are lost, by the name of their node. The default password belongs to the cluster.
//
// earlier has the same form. Such a loss lasts until an agent reports its end, the node is removed or the protection is lowered.
func (c Cluster) Losses(earlier map[string][]string) map[string][]string {
	losses, required := map[string][]string{}, c.Required()
	for _, n := range c.Nodes {
		for _, name := range required {
			owner := n.Name
			if name == nodeconfig.NoDefaultPassword {
				owner = c.Name
			}

			has, known := n.has(name)
			isLost := known && !has
			mayLast := !known && slices.Contains(earlier[owner], name) && !c.isShownClosed(owner, name)
			if (isLost || mayLast) && !slices.Contains(losses[owner], name) {
				losses[owner] = append(losses[owner], name)
			}
		}

		if c.hasLostPorts(n, required, slices.Contains(earlier[n.Name], PortsClosed)) {
			losses[n.Name] = append(losses[n.Name], PortsClosed)
		}
	}
	return losses
}

// PortsClosed stands among the losses for a further port that gives control without a login, and that is not accepted.
const PortsClosed = "closed-ports"

// hasLostPorts keeps an earlier loss while the node's ports are unknown.
func (c Cluster) hasLostPorts(n Report, required []string, earlier bool) bool {
	isOpened := func(p port) bool { return n.kindOf(p, required) == portOpened && c.Declared.acceptance(p) == nil }
	if slices.ContainsFunc(n.ports(), isOpened) {
		return true
	}

	why, _ := n.whyPortsUnknown()
	isUnknown := why != "" || !n.Running
	return earlier && isUnknown && len(required) > 0
}

// isShownClosed reports whether any node has a protection that all share, so that a stopped one need not show it.
func (c Cluster) isShownClosed(owner, name string) bool {
	return owner == c.Name && slices.ContainsFunc(c.Nodes, func(n Report) bool {
		has, _ := n.has(name)
		return has
	})
}
