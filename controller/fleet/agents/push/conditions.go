package push

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Conditions reports the targets whose last push failed.
func (p *Pusher) Conditions(ctx context.Context) (out []health.Condition, err error) {
	targets, err := ListTargets(ctx, p.Store, "")
	for _, t := range targets {
		if c, failing := t.condition(p.Clock.Now()); failing {
			out = append(out, c)
		}
	}
	return out, err
}

var pushFailed = health.Define(health.Kind{Type: "push-failed", Scope: health.Node, Severity: health.Warning,
	Worst: health.Error, Check: health.CheckControllers,
	Doc: "A push over SSH failed. It is an error after three missed checks."})

func (t Target) condition(now time.Time) (health.Condition, bool) {
	c := pushFailed.On(t.Node, "the last push to %s failed: %s", resource.Short(t.Node), t.Message).Do(t.Remedy).
		Offer("csm node push run "+resource.Last(t.Node), health.RunPush).
		WorstIf(!t.LastSuccess.IsZero() && now.Sub(t.LastSuccess) > 3*checkEvery)
	return c, t.Failures > 0 && !t.Connected() && !t.dormant && t.AgentState != fleetdb.Revoked
}
