package rollout

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The functions in this file are only for readers. They find causes that no decision needs.

// Explain is like Get, but names the root cause in each reason that needs an operator. Those reasons come first.
func Explain(ctx context.Context, q state.Querier, name string, now time.Time) (Rollout, error) {
	r, err := Get(ctx, q, name, now)
	if err != nil {
		return r, err
	}
	var waiting []string
	for _, x := range r.Awaits {
		if waitsForAgent(x) {
			waiting = append(waiting, x.Node)
		}
	}
	var obstacles map[string][]registry.Obstacle
	if len(waiting) > 0 {
		if obstacles, err = registry.Obstacles(ctx, q, now, r.Spec.Cluster, waiting...); err != nil {
			return r, err
		}
	}
	if err := addFailedProofs(ctx, q, r.Spec.Cluster, r.Awaits); err != nil {
		return r, err
	}
	r.Awaits = Worded(r.Spec.Cluster, withObstacles(r.Awaits, r.Spec.Kind, obstacles))
	return r, nil
}

// addFailedProofs gives the cause to each reason whose node the neighbours have failed to verify.
func addFailedProofs(ctx context.Context, q state.Querier, cluster string, reasons []Reason) error {
	for i, r := range reasons {
		if r.Cause.Code != cause.Changing { // a probe is expected to fail until Cassandra's own reload
			continue
		}

		why, err := storeupdate.WhyOpen(ctx, q, cluster, r.Node)
		if err != nil {
			return fmt.Errorf("read the proofs of %s: %w", r.Node, err)
		}
		if why != "" {
			reasons[i].Cause.Code, reasons[i].Cause.Detail = cause.ProofFails, why
		}
	}
	return nil
}

// HasFailedProof reports whether Explain has found a failed probe as the cause of this wait.
func (r Reason) HasFailedProof() bool { return r.Cause.Code == cause.ProofFails }

func waitsForAgent(r Reason) bool {
	return r.Node != "" && slices.Contains([]string{"told", "agent", "frozen", "unproved", "other-unproved"}, r.Code)
}

// withObstacles rewrites the reasons that have an obstacle. It keeps their codes, which scripts and alerts match. It is
// pure.
func withObstacles(reasons []Reason, kind string, obstacles map[string][]registry.Obstacle) []Reason {
	var first, rest []Reason
	for _, r := range reasons {
		if o := obstacleTo(kind, obstacles[r.Node]); o != nil && waitsForAgent(r) {
			if r.Obstacle = o.Code; o.Code != r.Code { // the cause of a freeze says the same, and names the operation
				r.Cause = cause.Cause{Code: cause.NodeObstacle, Node: r.Node, Detail: o.Message, Advice: o.Remedy}
			}
		} else if r.Code == "frozen" && r.Node == "" && r.Until.IsZero() {
			r.Obstacle = "frozen"
		}
		if r.Obstacle != "" {
			first = append(first, r)
		} else {
			rest = append(rest, r)
		}
	}
	return append(first, rest...)
}

// obstacleTo returns the first obstacle that stops a move of this kind, or nil.
func obstacleTo(kind string, all []registry.Obstacle) *registry.Obstacle {
	for _, o := range all {
		switch {
		case o.Code == nodehealth.NotTakenOver && kind != Renew:
		case o.Code == nodehealth.NamesRequired && kind != Renew && kind != Leaf:
		default:
			return &o
		}
	}
	return nil
}

// explainPlan adds the nodes' obstacles to the plan or error that planFromState returned.
func explainPlan(ctx context.Context, q state.Querier, now time.Time, p Plan, refused error) (Plan, error) {
	if refused != nil && len(p.Left) == 0 {
		return p, refused
	}
	obstacles, err := registry.Obstacles(ctx, q, now, p.Cluster)
	if err != nil {
		return p, err
	}
	for i, l := range p.Left {
		if o := obstacleTo(p.Kind, obstacles[l.Node]); o != nil {
			p.Left[i].Remedy = o.Remedy
		}
	}
	if refused != nil {
		if remedy := p.Left[0].Remedy; remedy != "" {
			return p, fault.From(refused).Do("%s", remedy)
		}
		return p, refused
	}
	for _, w := range p.Waves {
		for _, m := range w.Nodes {
			if o := obstacleTo(p.Kind, obstacles[m.Node]); o != nil && (o.Code != "frozen" || !slices.ContainsFunc(p.Now, isFreeze)) {
				p.Now = append(p.Now, Reason{Code: "agent", Node: m.Node})
			}
		}
	}
	p.Now = Worded(p.Cluster, withObstacles(p.Now, p.Kind, obstacles))
	return p, nil
}

func isFreeze(r Reason) bool { return r.Code == "frozen" }
