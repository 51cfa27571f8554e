package push

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/record"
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

func (t Target) condition(now time.Time) (health.Condition, bool) {
	c := health.Condition{Type: "push-failed", Severity: health.Warning, Resource: t.Node, Remedy: t.Remedy,
		Message: "the last push to " + resource.Short(t.Node) + " failed: " + t.Message}
	if !t.LastSuccess.IsZero() && now.Sub(t.LastSuccess) > 3*checkEvery {
		c.Severity = health.Error
	}
	return c, t.Failures > 0 && !t.Connected() && !t.dormant && t.AgentState != record.Revoked
}
