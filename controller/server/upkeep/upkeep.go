// Package upkeep holds the loops that each controller runs for itself: it opens its keyring, renews its identity, steers
// its agents and looks after its disk and memory. The loops of features are in their own folders.
package upkeep

import (
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cassandra-security-manager/csm/controller/fleet/agentapi"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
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

// Run runs all loops until ctx ends.
func (u *Upkeep) Run(ctx context.Context, agents *agentapi.Server) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return u.unsealLoop(ctx) })
	group.Go(func() error { return u.identityLoop(ctx) })
	group.Go(func() error { return u.verifyLoop(ctx) })
	group.Go(func() error { return u.agentsLoop(ctx, agents) })
	group.Go(func() error { return u.regionsLoop(ctx, agents) })
	group.Go(func() error { return memoryLoop(ctx) })
	group.Go(func() error { return u.reserveLoop(ctx) })
	group.Go(func() error { return u.ticketLoop(ctx) })
	group.Go(func() error { return u.systemCALoop(ctx, agents) })
	return group.Wait()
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
