package rotation

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
)

// Impact says what the rotation does to a running cluster.
func (p RotationPlan) Impact() rollout.PlanImpact {
	out := rollout.NoRestart("a round through all nodes for each phase; it waits for you before the old CA is retired")
	if slices.ContainsFunc(p.Relaxed, func(r Relaxation) bool { return r.Code == relaxByHand }) {
		out = rollout.NoRestart("a round through all nodes for each phase; it retires the old CA without waiting for you")
	}
	out.RestartOutage = p.restartOutage.Text
	if p.restarts > 0 {
		out.Restarts = fmt.Sprintf("%d, by you, before the retire: the agents cannot close old internode connections", p.restarts)
		out.Outage, out.Disrupts = p.restartOutage.Text, p.restartOutage.Disrupts
	}
	if p.undrained > 0 {
		const text = "some queries can time out, because %d of %d nodes may reset internode connections without draining them"
		out.Outage, out.Disrupts = fmt.Sprintf(text, p.undrained, len(p.Members)), true
	}
	if p.Emergency {
		out.Outage, out.Disrupts = "some queries can time out, because an emergency closes all internode connections", true
	}

	isUncounted := func(c PlanClient) bool { return c.Name == exceptUnseen || c.Name == exceptMore }
	switch out.AffectsClients = len(p.Clients) > 0; {
	case slices.ContainsFunc(p.Clients, isUncounted):
		out.Clients = "an unknown number must switch to the new CA"
	case out.AffectsClients:
		out.Clients = fmt.Sprintf("%d must switch to the new CA", len(p.Clients))
	}
	return out
}
