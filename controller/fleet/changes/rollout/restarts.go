package rollout

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// This file exports the waves and gates of rollouts for package securing, which restarts nodes instead of moving stores.

// Waves orders nodes as a rollout does: one canary, then rack by rack.
func Waves(nodes []storeupdate.NodeStatus) []Wave {
	members := make([]Member, len(nodes))
	for i, n := range nodes {
		members[i] = Member{Node: n.Node, Datacenter: n.Datacenter, Rack: n.Rack}
	}
	return groupIntoWaves(Spec{Canary: 1}, members)
}

// CheckWindows validates maintenance windows.
func CheckWindows(windows []string) error {
	_, err := calendarOf(Spec{Windows: windows})
	return err
}

// IsInWindow reports whether a node may begin now. Windows that cannot be read count as open, so that the gates report them.
func IsInWindow(windows []string, now time.Time) bool {
	c, err := calendarOf(Spec{Windows: windows})
	if err != nil {
		return true
	}
	return len(c.windows) == 0 || slices.ContainsFunc(c.windows, func(w window) bool { return w.includes(now.UTC()) })
}

// GateReasons returns the reasons for which a rollout with this spec would let no node begin now.
func GateReasons(ctx context.Context, q state.Querier, s Spec, nodes []storeupdate.NodeStatus, now time.Time) ([]Reason, error) {
	f := Facts{Now: now, Spec: s, State: Running}
	err := f.readSurroundings(ctx, q, nodes)
	return f.gateReasons(), err
}

// WhyUnable returns why a node's agent cannot act now, or "" if it can.
func WhyUnable(n storeupdate.NodeStatus) string { return whyUnable(n) }
