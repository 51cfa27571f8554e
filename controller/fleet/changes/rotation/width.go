package rotation

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
)

// paceNote returns the plan's note on how many nodes get a leaf at once.
func (s *viewLoader) paceNote() string {
	if why := s.topology.WhyOneByOne(storeupdate.Placed(s.statuses)); why != "" {
		return "new certificates go to one node after the other: " + why
	}

	return fmt.Sprintf("new certificates go to at most %d nodes of one rack at once, never to more than have been proved: "+
		"a rack costs no more queries than one node", ring.WidthOf(len(s.statuses)))
}

// setWidth sets the width of the waves. Nodes of a rack move together if that affects at most one replica of each range,
// and the waves start with one node. A rollback stays at one node, because other replicas may be down.
func (s *viewLoader) setWidth(w *rollout.Spec, v View) {
	if width := v.waveWidth(w.Kind); width > 0 {
		w.Width = width
	} else if w.Kind == rollout.Trust {
		w.Width = ring.WidthOf(len(s.statuses))
	} else if !w.Undo {
		w.Width, w.Gradual = s.rackWidth(), true
	}
}
