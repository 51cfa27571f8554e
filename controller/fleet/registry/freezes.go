package registry

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Freeze stops new changes in a scope (System, a tenant, a cluster or a node). It lasts until it is lifted or, if until
// is not zero, until that time. Reports and probes continue.
func (f *Fleet) Freeze(ctx context.Context, scope, reason string, until time.Time, actor string) error {
	if err := freeze.CheckScope(scope); err != nil {
		return err
	}
	if reason == "" {
		return fault.New(fault.Invalid, "no-reason", "give a reason").Do("add --reason")
	}
	c := &clusterv1.SetFreeze{Scope: scope, Active: true, Reason: reason}
	if !until.IsZero() {
		if !until.After(f.clock.Now()) {
			return fault.New(fault.Invalid, "bad-until", "%s is past", until.Format(time.RFC3339))
		}
		c.UntilMs = until.UnixMilli()
	}
	_, err := f.propose(ctx, scope, actor, reason, c)
	return err
}

// Unfreeze lifts the freeze of exactly this scope; wider and narrower ones stay.
func (f *Fleet) Unfreeze(ctx context.Context, scope, reason, actor string) error {
	if err := freeze.CheckScope(scope); err != nil {
		return err
	}
	_, err := f.propose(ctx, scope, actor, reason, &clusterv1.SetFreeze{Scope: scope, Reason: reason})
	return err
}

// ListFreezes returns the active freezes, sorted by scope, each with the stores that expire during it.
func (f *Fleet) ListFreezes(ctx context.Context) ([]freeze.Freeze, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]freeze.Freeze, error) {
		now := f.clock.Now()
		list, err := freeze.ListInForce(ctx, q, now)
		for i := range list {
			if err != nil {
				break
			}
			var e freeze.Expiry
			e, err = freeze.ExpiringUnder(ctx, q, list[i].Scope, list[i], now)
			list[i].Expiring, list[i].FirstExpiry = e.Stores, e.First
			if e.Stores > 0 {
				list[i].Alarm = e.Message(list[i])
			}
		}
		return list, err
	})
}

// FreezeOn returns the widest freeze that applies to a scope, or nil.
func (f *Fleet) FreezeOn(ctx context.Context, scope string) (*freeze.Freeze, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) (*freeze.Freeze, error) {
		return freeze.Lookup(ctx, q, scope, f.clock.Now().UnixMilli())
	})
}

// WatchFreezes raises an alarm for each freeze under which more stores expire than its last alarm reported. The leader
// calls it periodically, because the number can grow without any command.
func (f *Fleet) WatchFreezes(ctx context.Context) error {
	list, err := f.ListFreezes(ctx)
	if err != nil {
		return err
	}
	for _, z := range list {
		if z.Expiring == 0 {
			continue
		}
		said, err := state.Read(ctx, f.read,
			func(ctx context.Context, q state.Querier) (int, error) { return freeze.CountInLastAlarm(ctx, q, z) })
		if err != nil {
			return err
		}
		if z.Expiring > said {
			if _, err := f.propose(ctx, z.Scope, "freeze watch", "", &clusterv1.AlarmFreeze{Scope: z.Scope}); err != nil {
				return err
			}
		}
	}
	return nil
}
