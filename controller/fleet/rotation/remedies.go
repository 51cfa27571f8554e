package rotation

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// This file tells the operator how to end a wait that can last for days. Only readers use it.

// nodeWaits are the codes of gates and waves that wait for one node, and that an operator ends by going on without it.
var nodeWaits = []string{"enrolled", "installed", "still", "trust-proved", "leaf-proved",
	"told", "agent", "agent-away", "member-down", "unproved", "other-unproved"}

// offerWaiver adds the exception that ends a wait to its remedy.
func offerWaiver(r *Reason, waiver string) {
	r.Remedy += ". To go on regardless: `" + resumeCommand(waiver) + "`"
}

// offerToSkip adds to a remedy how an emergency goes on without a member. The member must stop first, because its peers would refuse it.
func offerToSkip(r *Reason, member string) {
	r.Remedy += ". To go on without it, stop its Cassandra and run `csm rotation set-aside " + member + " --reason ...`"
}

// addWaysOn extends the remedies of the gates' reasons.
func (v View) addWaysOn(reasons []Reason, members map[string]Member) {
	for i := range reasons {
		r := &reasons[i]
		m := members[r.Node]

		switch {
		case r.Code == "settled" && m.isChangingRanges():
			offerWaiver(r, rollout.WaiveStreams)
		case !v.Emergency:
		case r.Code == "started":
			offerToSkip(r, r.Node)
		case r.Code == "links" && r.Except == "":
			r.Remedy += ". To go on and leave old connections open: `" + resumeCommand(exceptLinks) + "`"
		case !slices.Contains(nodeWaits, r.Code) || !m.Up:
		case m.State == "joining":
			r.Remedy = "it is joining the ring, and an agent changes no files until Cassandra's CQL port is open"
			offerToSkip(r, r.Node)
		case r.Code == "enrolled" || v.Rollout.State == rolloutDone: // otherwise the waves have yet to reach it
			offerToSkip(r, r.Node)
		}
	}
}

// addWayOnOfWaves extends the remedy of the reason "waves". cause is the first thing that the waves wait for.
func (v View) addWayOnOfWaves(r *Reason, cause Reason) {
	switch {
	case cause.Waiver() != "":
		offerWaiver(r, cause.Waiver())
	case v.Emergency && cause.Node != "" && slices.Contains(nodeWaits, cause.Code):
		offerToSkip(r, shortName(cause.Node))
		r.Remedy += ", or `csm node remove` if it has left the ring"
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

	return rollout.Worded(cluster, []Reason{{Code: "rollout-runs",
		Message: "the rollout " + name + " has not ended, and a cluster runs one rollout at a time",
		Remedy:  "the rotation renews every node, so end that rollout: `csm rollout abort --reason ...`"}}), nil
}
