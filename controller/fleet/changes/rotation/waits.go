package rotation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

var (
	rotationHalted = health.Define(health.Kind{Type: "rotation-halted", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckAgents, Advice: true, WaitsFor: "rotation:resume", Doc: "A rotation or take-over has halted, because a node failed."})
	rotationBlocked = health.Define(health.Kind{Type: "rotation-blocked", Scope: health.Cluster, Severity: health.Warning,
		Check: health.CheckAgents, Advice: true, WaitsFor: "rotation:resume",
		Doc: "A rotation or take-over waits for something that a person must correct or waive."})
	rotationPaused = health.Define(health.Kind{Type: "rotation-paused", Scope: health.Cluster, Severity: health.Info,
		Check: health.CheckAgents, Alerting: health.AdvanceNotice, WaitsFor: "rotation:resume", Doc: "A person has paused a rotation or take-over."})
	retireDue = health.Define(health.Kind{Type: "rotation-retire-due", Scope: health.Cluster, Severity: health.Info,
		Check: health.CheckAgents, Alerting: health.AdvanceNotice, WaitsFor: "rotation:retire",
		Doc: "All nodes have new certificates, and a person must confirm the last phase."})
	takeoverDue = health.Define(health.Kind{Type: "takeover-due", Scope: health.Cluster, Severity: health.Info,
		Check: health.CheckAgents, Alerting: health.AdvanceNotice, WaitsFor: "rotation:start",
		Doc: "The nodes of an onboarded cluster trust CSM's CA, and a person must start the take-over."})
)

// needsPerson lists the gates that do not open by themselves.
var needsPerson = []string{"enrolled", "one-version", "signer", "kept", "clients", "bundles", "bundle-trust"}

// Waits reports the rotations that wait for a person, and the take-overs that a person must start.
func (r *Rotations) Waits(ctx context.Context) ([]health.Condition, error) {
	now := r.clock.Now()
	return state.Read(ctx, r.read, func(ctx context.Context, q state.Querier) ([]health.Condition, error) {
		out, err := dueTakeovers(ctx, q, now)
		if err != nil {
			return nil, fmt.Errorf("find due take-overs: %w", err)
		}

		rows, err := queryRows(ctx, q, `WHERE ended_ms = 0 ORDER BY name`)
		if err != nil {
			return nil, fmt.Errorf("list running rotations: %w", err)
		}

		for _, x := range rows {
			c, waits, err := r.waitOf(ctx, q, x, now)
			if err != nil {
				return nil, fmt.Errorf("read rotation %s: %w", x.name, err)
			}
			if waits {
				out = append(out, c)
			}
		}
		return out, nil
	})
}

// waitOf runs every few seconds. While waves run and need no person, it leaves out the view, which has every client of every node.
func (r *Rotations) waitOf(ctx context.Context, q state.Querier, x row, now time.Time) (c health.Condition, waits bool, err error) {
	var waves rollout.Rollout
	if x.hasWaves() {
		if waves, err = rollout.Explain(ctx, q, x.rollout, now); err != nil {
			return c, false, fmt.Errorf("read its waves: %w", err)
		}
	}

	awaitsWaves := waves.State == rollout.Running && !x.paused && !x.isIdle() && x.phase != phases.Reissued
	if awaitsWaves && waves.Blocker(now) == nil {
		return c, false, nil
	}

	detailed, err := r.withDetails(ctx, q, x)
	if err != nil {
		return c, false, err
	}
	c, waits = detailed.wait(waves, now)
	return c, waits, nil
}

// dueTakeovers covers the hand-over from an operator, who may onboard a cluster but not start its take-over.
func dueTakeovers(ctx context.Context, q state.Querier, now time.Time) (out []health.Condition, err error) {
	candidates, err := state.Collect(ctx, q, state.Text,
		`SELECT l.cluster FROM cluster_lives l CROSS JOIN nodes n ON n.cluster = l.cluster CROSS JOIN stores s ON s.node = n.name
		JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation AND g.state = 'active'
		WHERE l.onboarded_ms > 0 AND l.released_ms = 0 AND length(s.leaf_sha256) > 0 AND coalesce(length(s.wanted_sha256), 0) = 0
		AND NOT EXISTS (SELECT 1 FROM rotations r WHERE r.cluster = l.cluster AND r.ended_ms = 0)
		GROUP BY l.cluster HAVING min(s.installed) > 0 ORDER BY l.cluster`)
	if err != nil {
		return nil, err
	}

	for _, cluster := range candidates {
		// The query also finds a node that has rejoined with CSM's own certificate.
		foreign, err := newViewLoader(ctx, q, now, row{cluster: cluster}).countForeignStores()
		if err != nil {
			return nil, fmt.Errorf("read the stores of %s: %w", cluster, err)
		}

		if foreign > 0 {
			out = append(out, takeoverDue.On(cluster, "the nodes trust CSM's CA; a security officer must start the take-over").
				Run("csm cluster adopt "+shortName(cluster)).Via(health.AdoptCluster))
		}
	}
	return out, nil
}

// Title names the rotation in a sentence.
func (r Rotation) Title() string {
	if r.Kind == Takeover {
		return "take-over"
	}
	return "rotation"
}

// DescribeStep names the phase and, between two phases, the first gate that is closed.
func (r Rotation) DescribeStep() string {
	text := "phase " + string(r.Phase)
	if r.State == "running" || len(r.Reasons) == 0 {
		return text
	}
	return text + "; " + strings.TrimSpace(r.Reasons[0].Node+" "+r.Reasons[0].Message)
}

// wait returns the rotation's condition, if only a person can end its wait. waves is zero if the phase has none.
func (r Rotation) wait(waves rollout.Rollout, now time.Time) (health.Condition, bool) {
	const resume = "csm rotation resume --reason ..."

	since := r.PhaseTime
	if n := len(r.Timeline); n > 0 {
		since = r.Timeline[n-1].Time
	}
	if waves.StateTime.After(since) {
		since = waves.StateTime
	}
	report := func(k *health.Kind, text string) health.Condition {
		return k.On(r.Cluster, "the %s %s", r.Title(), text).From(since)
	}

	oldLinks := slices.IndexFunc(r.Reasons, func(x Reason) bool { return x.Code == "links" && x.Except == "" })

	switch {
	case r.State == "paused":
		return report(rotationPaused, "is paused until an operator resumes it").Run(resume).Via(health.OpenCluster), true
	case r.State == "halted":
		return report(rotationHalted, "has halted, and waits for an operator"+detailSuffix(waves.Note)).
			Fix("correct the cause, then run {}", resume).Via(health.OpenCluster), true
	case oldLinks >= 0 && r.Reasons[oldLinks].Obstacle != "":
		x := r.Reasons[oldLinks]
		if x.Obstacle == linksAgentAway && now.Sub(since) < nodehealth.MaxAgentAbsence { // agents reconnect after a controller's restart
			return health.Condition{}, false
		}
		return x.Advise(report(rotationBlocked, "waits for an operator: "+x.Node+" "+x.Message), "csm rotation explain"), true
	case r.ClosesLinks && (r.Phase == phases.Reissued || oldLinks >= 0):
		return health.Condition{}, false
	case r.Phase == phases.Reissued && oldLinks < 0 && !slices.Contains(r.Relaxed, relaxByHand):
		return report(retireDue, "has replaced all certificates, and waits for a security officer to finish it").
			Run("csm rotation retire --dry-run").Via(health.RetireRotation.On(r.Name)), true
	}

	blocker := r.blocker(waves, since, now)
	if blocker == nil {
		return health.Condition{}, false
	}

	c := report(rotationBlocked, "waits for an operator: "+blocker.Message)
	if blocker.Except == exceptUnseen {
		waive := "csm rotation " + r.Phase.ExceptionVerb() + " --except " + exceptUnseen + " --reason ..."
		action := health.OpenCluster
		if r.Phase == phases.Reissued {
			action = health.RetireRotation.On(r.Name)
		}
		return c.Fix(cause.UnseenClientsAdvice+"{}", waive).Via(action), true
	}
	return blocker.Advise(c, "csm rotation explain"), true
}

// blocker returns the reason that needs a person, with its node in the message, or nil.
func (r Rotation) blocker(waves rollout.Rollout, since, now time.Time) *Reason {
	if r.State == "running" { // the phase's gates stay closed until its waves have ended
		return waves.Blocker(now)
	}

	reasons := slices.Clone(r.Reasons)
	for i, x := range reasons {
		reasons[i].Message = strings.TrimSpace(x.Node + " " + x.Message)
		if x.Except == exceptUnseen { // a client that was seen may still reconnect
			reasons[i].Obstacle = x.Code
		}
	}
	return rollout.Blocker(reasons, now.Sub(since), needsPerson...)
}
