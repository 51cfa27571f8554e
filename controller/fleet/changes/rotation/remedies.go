package rotation

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// This file tells the operator how to end a wait that can last for days. Only readers use it.

// nodeWaits are the codes of gates and waves that wait for one node, and that an operator ends by going on without it.
var nodeWaits = []string{"enrolled", "installed", "still", "trust-proved", "leaf-proved",
	"told", "agent", "agent-away", "member-down", "unproved", "other-unproved"}

// worded returns the gates' reasons as readers see them.
func (v View) worded(cluster string, reasons []Reason) []Reason {
	return rollout.Worded(cluster, v.withWaysOn(reasons))
}

// refusal returns the fault for a step that the gates refuse.
func (v View) refusal(cluster string, reasons []Reason) error {
	return explainGates(cluster, v.withWaysOn(reasons))
}

// withWaysOn returns the gates' reasons, each with how the rotation can go on despite it.
func (v View) withWaysOn(reasons []Reason) []Reason {
	members := make(map[string]Member, len(v.Members))
	for _, m := range v.Members {
		members[m.Name] = m
	}

	out := slices.Clone(reasons)
	for i, r := range out {
		switch m, why := members[r.Node], &out[i].Cause; {
		case r.Code == "settled" && m.isChangingRanges():
			why.WayOn, why.Except = cause.Waive, rollout.WaiveStreams
		case !v.Emergency:
		case r.Code == "started":
			why.WayOn = cause.SetAside
		case r.Code == "links" && r.Except == "":
			why.WayOn = cause.LeaveLinksOpen
		case !slices.Contains(nodeWaits, r.Code) || !m.Up:
		case m.State == "joining":
			why.Case, why.WayOn = cause.StillJoining, cause.SetAside
		case r.Code == "enrolled" || v.Rollout.State == rolloutDone: // otherwise the waves have yet to reach it
			why.WayOn = cause.SetAside
		}
	}
	putLinkObstaclesFirst(out)
	return out
}

// addWayOnOfWaves completes the cause of the reason "waves". first is the first thing that the waves wait for.
func (v View) addWayOnOfWaves(why *cause.Cause, first Reason) {
	switch {
	case first.Waiver() != "":
		why.WayOn, why.Except = cause.Waive, first.Waiver()
	case v.Emergency && first.Node != "" && slices.Contains(nodeWaits, first.Code):
		why.WayOn, why.Name = cause.SetAsideOrDrop, shortName(first.Node)
	}
}

// renewalReasons names a renewal that keeps the waves from starting. A ring runs one rollout at a time.
func renewalReasons(ctx context.Context, q state.Querier, cluster string) ([]Reason, error) {
	name, err := rollout.ActiveRenewal(ctx, q, cluster)
	if err != nil {
		return nil, fmt.Errorf("find the active rollout of %s: %w", cluster, err)
	}
	if name == "" {
		return nil, nil
	}

	return rollout.Worded(cluster, []Reason{{Code: "rollout-runs", Cause: cause.Cause{Code: cause.RenewalRuns, Name: name}}}), nil
}
