package upkeep

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/agentapi"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// keysEvery is how often this controller checks that it can use a CA's keys.
const keysEvery = 5 * time.Second

// Able reports whether this controller accepts agents and can issue. It is called to answer pings, so it returns cached
// values.
func (u *Upkeep) Able() (takesAgents, issues bool) { return u.takesAgents.Load(), u.issues.Load() }

// regionsLoop refreshes the values that able returns, and sends the controllers' addresses to the connected agents.
func (u *Upkeep) regionsLoop(ctx context.Context, agents *agentapi.Server) error {
	var looked time.Time
	for ok := true; ok; ok = wait(ctx, nil, time.Second) {
		u.takesAgents.Store(u.Ready())
		if time.Since(looked) >= keysEvery {
			looked = time.Now()
			soon, cancel := context.WithTimeout(ctx, keysEvery)
			err := u.Domain.Outages.Check(soon, u.Node.Health().OthersIssue)
			cancel()
			if err != nil && ctx.Err() == nil {
				u.Logger.Debug("failed to look for a CA that can sign", "error", err)
			}
			u.issues.Store(err == nil && u.Domain.Outages.Signs())
		}
		var places []*agentv1.ControllerPlace
		for _, d := range u.Node.AgentEndpoints() {
			places = append(places, &agentv1.ControllerPlace{Name: d.Name, Region: d.Region, Address: d.Address, Ready: d.Ready})
		}
		agents.SetControllers(places)
	}
	return nil
}

// Ready reports whether this controller can serve agents.
func (u *Upkeep) Ready() bool {
	return u.Node.Age() <= withoutLeader && u.Domain.Keyring.Unsealed()
}

// withoutLeader is how long this controller may be cut off from a leader before its agents are sent to another one, which
// may have a quorum.
const withoutLeader = 20 * time.Second

// agentsLoop sends agents to other controllers when this one has been without a leader for too long.
func (u *Upkeep) agentsLoop(ctx context.Context, agents *agentapi.Server) error {
	for wait(ctx, nil, withoutLeader/4) {
		if age := u.Node.Age(); age > withoutLeader {
			if n := agents.CloseStreams(); n > 0 {
				u.Logger.Warn("no leader: sending agents to other controllers", "agents", n)
			}
		}
	}
	return nil
}
