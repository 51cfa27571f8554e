package push

import (
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/restoredrift"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// holdBack changes the targets of a held state so that only a due renewal, or a request from after the restore, starts a push.
func holdBack(ctx context.Context, q state.Querier, cluster string, targets []Target, now time.Time) error {
	status, err := restored.Read(ctx, q)
	if err != nil || !status.Held {
		return err
	}
	stores, err := restoredrift.Stores(ctx, q, cluster, cluster, status.Index)
	due := slices.ContainsFunc(stores, func(s restoredrift.Store) bool {
		return s.Renewing || !s.Foreign && len(s.Trusted) > 0 && now.Add(renewalLead).After(s.Due)
	})
	for i := range targets {
		if t := &targets[i]; t.Requested < status.Index {
			t.Requested, t.InstallAgent, t.StayUntil, t.dormant = t.Served, false, time.Time{}, t.dormant || !due
		}
	}
	return err
}
