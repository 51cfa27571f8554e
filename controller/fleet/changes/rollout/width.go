package rollout

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// SafeWidth is how many nodes of a rack may move at once, so that at most one replica of any range moves.
type SafeWidth struct {
	Nodes int
	// Why explains a width of one. It is empty if each rack holds one replica.
	Why string
}

// SafeWidth returns the width that the ring of a cluster allows now.
func (r *Rollouts) SafeWidth(ctx context.Context, cluster string) (SafeWidth, error) {
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) (safe SafeWidth, err error) {
		nodes, err := storeupdate.NodeStatuses(ctx, q, cluster, r.clock.Now())
		if err != nil {
			return safe, fmt.Errorf("read the nodes of %s: %w", cluster, err)
		}
		ringTopology, err := ring.TopologyOf(ctx, q, cluster, r.clock.Now())
		if err != nil {
			return safe, err
		}

		if why := ringTopology.WhyOneByOne(storeupdate.Placed(nodes)); why != "" {
			return SafeWidth{Nodes: 1, Why: why}, nil
		}
		return SafeWidth{Nodes: ring.WidthOf(len(nodes))}, nil
	})
}

// replicaRisk says why this width can move two replicas of a range at once, or returns "".
func (p Plan) replicaRisk(width int, safe SafeWidth) string {
	switch {
	case width == 1 || p.largestWave() == 1:
		return ""
	case safe.Why != "":
		return safe.Why
	case slices.ContainsFunc(p.Waves, Wave.spansRacks):
		return "the first wave has nodes of several racks"
	}
	return ""
}

// widestSafe returns the largest useful width that moves one replica at a time.
func (p Plan) widestSafe(safe SafeWidth) int {
	width := max(min(safe.Nodes, p.largestWave()), 1)
	if p.replicaRisk(width, safe) != "" {
		return 1
	}
	return width
}

func (p Plan) largestWave() (nodes int) {
	for _, w := range p.Waves {
		nodes = max(nodes, len(w.Nodes))
	}
	return nodes
}

func (w Wave) spansRacks() bool {
	return slices.ContainsFunc(w.Nodes, func(m Member) bool { return m.Datacenter != w.Nodes[0].Datacenter || m.Rack != w.Nodes[0].Rack })
}

// widthAdvice names the widest safe width and its duration. It is empty if no width would change the plan.
func (p Plan) widthAdvice(safe SafeWidth) string {
	if p.largestWave() == 1 {
		return ""
	}

	widest := p.widestSafe(safe)
	advice := fmt.Sprintf(". The widest safe width is %d", widest)
	if widest != p.Width {
		advice += " (" + p.durationAt(widest) + ")"
	}
	if why := p.replicaRisk(widest+1, safe); why != "" && p.Width == 1 { // otherwise the warning gives the reason
		advice += ": " + why
	}
	return advice
}

func (p Plan) durationAt(width int) string {
	start := p.End.Add(-time.Duration(p.Seconds * float64(time.Second)))
	p.Width = width
	p.estimateDuration(start, p.pace)
	return p.duration()
}
