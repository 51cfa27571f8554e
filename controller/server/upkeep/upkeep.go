// Package upkeep holds the loops that each controller runs for itself: it opens its keyring, renews its identity, steers
// its agents and looks after its disk and memory. The loops of features are in their own folders.
package upkeep

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/agents/agentapi"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
	"github.com/cassandra-security-manager/csm/controller/server/domain"
	"github.com/cassandra-security-manager/csm/controller/server/settings"
)

// Upkeep is the background work of one controller.
type Upkeep struct {
	Config       settings.Config
	Installation datadir.Installation
	Identity     *datadir.Identity
	// Node and Domain must be set before any method but Able is called.
	Node   *consensus.Node
	Domain *domain.Domain
	Logger *slog.Logger

	// takesAgents and issues are what this controller can do for its region.
	takesAgents, issues atomic.Bool
}

// Loops returns all loops. Each runs until its context ends.
func (u *Upkeep) Loops(agents *agentapi.Server) []feature.Loop {
	withAgents := func(run func(context.Context, *agentapi.Server) error) func(context.Context) error {
		return func(ctx context.Context) error { return run(ctx, agents) }
	}

	return []feature.Loop{
		{Name: "open the keyring", Run: u.unsealLoop},
		{Name: "renew the controller's identity", Run: u.identityLoop},
		{Name: "compare the states of the controllers", Run: u.verifyLoop},
		{Name: "send agents away without a leader", Run: withAgents(u.agentsLoop)},
		{Name: "list the controllers for agents", Run: withAgents(u.regionsLoop)},
		{Name: "tune the garbage collector", Run: memoryLoop},
		{Name: "reserve disk space", Run: u.reserveLoop},
		{Name: "rotate the session ticket keys", Run: u.ticketLoop},
		{Name: "serve the rotation of the system CA", Run: withAgents(u.systemCALoop)},
	}
}

// wait blocks until wake is signalled, d has passed or ctx is done. It returns false if ctx is done.
func wait(ctx context.Context, wake <-chan struct{}, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-wake:
	case <-t.C:
	}
	return true
}
