package rotation

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// exceptLinks names the exception that accepts internode connections from before the new leaves.
const exceptLinks = "links"

// loadLinks returns each node's internode connections from before the new leaves, by full node name.
func (s *viewLoader) loadLinks() (map[string]ring.NodeLinks, error) {
	list, err := ring.Links(s.ctx, s.q, s.r.cluster)
	out := map[string]ring.NodeLinks{}
	for _, l := range list {
		out[l.Node] = l
	}
	return out, err
}

// setOldLinks fills in OldLinks, Links and Cycling.
func (m *Member) setOldLinks(all map[string]ring.NodeLinks, now time.Time) {
	l, ok := all[m.Node]
	switch {
	case !ok:
		m.OldLinks, m.Links = -1, "nobody tells of them"
	case l.Unseen != "":
		m.OldLinks, m.Links = -1, l.Unseen
	case l.Old > 0:
		m.OldLinks, m.Links = int(l.Old), l.Uncuttable
		switch {
		case l.Request == nil:
		case l.Cycled < l.Request.Generation:
			m.Cycling, m.Links = now.Before(l.Request.Until), l.WaitsFor
		case l.Result != "done":
			m.Links = l.Detail // the node tried and failed, so an operator must act
		}
	}
}

// nextNodeToCycle returns the next node whose old connections must be closed. Nodes go one at a time, once every leaf is
// proved.
func nextNodeToCycle(v View) string {
	next := ""
	for _, m := range v.Members {
		switch {
		case m.Cycling:
			return ""
		case next == "" && m.OldLinks > 0 && m.Links == "" && m.Active && m.Up:
			next = m.Node
		}
	}
	return next
}

// cycleLinks asks a node to close its old connections, and records that in the timeline.
func (m machine) cycleLinks(a *state.Apply, r row, node string) error {
	if _, err := fleet.RequestLinkCycle(a, node, shortName(r.name)); err != nil {
		return err
	}
	return addEvent(a, r, fmt.Sprintf("%s ends its connections from before the swap, one peer after the other", shortName(node)))
}
