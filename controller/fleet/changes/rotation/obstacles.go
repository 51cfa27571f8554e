package rotation

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Only readers use the functions in this file. They affect neither Apply nor the hash of a plan.

// planObstacles lists what would block a rotation until an operator acts.
func planObstacles(ctx context.Context, q state.Querier, now time.Time, p RotationPlan) (out []Reason, err error) {
	obstacles, err := registry.Obstacles(ctx, q, now, p.Cluster)
	for _, node := range slices.Sorted(maps.Keys(obstacles)) {
		if !slices.ContainsFunc(p.Members, func(m PlanMember) bool { return m.Node == node }) {
			continue
		}
		for _, o := range obstacles[node] {
			r := Reason{Code: o.Code, Obstacle: o.Code, Node: shortName(node),
				Cause: cause.Cause{Code: cause.MemberObstacle, Node: node, Detail: o.Message, Advice: o.Remedy}}
			switch {
			case o.Code == nodehealth.NotTakenOver, o.Code == nodehealth.NamesRequired: // the rotation fixes the first; its risks list the second
				continue
			case slices.ContainsFunc(p.Holds, func(h Reason) bool { return h.Code == o.Code }): // the plan lists it already
				continue
			case o.Code == nodehealth.NotOnboarded:
				r.Node, r.Cause = "", cause.Cause{Code: cause.NotOnboarded, Advice: o.Remedy}
			}
			if !slices.Contains(out, r) {
				out = append(out, r)
			}
		}
	}
	return out, err
}

// explainWaves replaces the generic reason "waves" with the obstacle or the failed proof that the waves wait for. It adds how to end the wait.
func explainWaves(ctx context.Context, q state.Querier, now time.Time, v View, r *Rotation) error {
	i := slices.IndexFunc(r.Reasons, func(x Reason) bool { return x.Code == "waves" })
	if i < 0 || r.State != "running" || r.Rollout == "" {
		return nil
	}
	waves, err := rollout.Explain(ctx, q, r.Rollout, now)
	if err != nil || len(waves.Awaits) == 0 {
		return err
	}

	first := waves.Awaits[0]
	if first.Obstacle != "" {
		r.Reasons[i].Obstacle, r.Reasons[i].Cause = first.Obstacle, first.Cause
	} else if j := slices.IndexFunc(waves.Awaits, Reason.HasFailedProof); j >= 0 {
		r.Reasons[i].Cause = waves.Awaits[j].Cause
	}
	v.addWayOnOfWaves(&r.Reasons[i].Cause, first)
	r.Reasons[i] = rollout.Worded(r.Cluster, r.Reasons[i:i+1])[0]
	return nil
}
