package notify

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/ops/notify/alert"
	"github.com/cassandra-security-manager/csm/controller/ops/notify/sender"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// WouldPage reports whether a working channel that people read would get a critical condition of this type on a resource.
func WouldPage(ctx context.Context, store *state.Store, alertType, name string) (bool, error) {
	pagers, err := Pagers(ctx, store, alertType, name)
	return len(pagers) > 0, err
}

// Pagers returns the channels that WouldPage counts. They are not failing, but may never have delivered anything.
func Pagers(ctx context.Context, store *state.Store, alertType, name string) ([]Channel, error) {
	all, err := Channels.All(ctx, store)
	if err != nil {
		return nil, fmt.Errorf("list channels: %w", err)
	}

	e := alert.Raised.On(name).With(alert.DetailType, alertType)
	e.Severity, e.Tenant = events.High, events.TenantOf(name)
	selects := func(r *clusterv1.ChannelRule) bool { return len(r.Owners) == 0 && matches(r, e) }

	return slices.DeleteFunc(all, func(c Channel) bool {
		reachesPeople := c.Problem == "" && c.kind() != sender.Heartbeat && !c.kind().IsSIEM()
		inScope := c.tenant() == "" || c.tenant() == e.Tenant
		return !reachesPeople || !inScope || !slices.ContainsFunc(c.Spec.Rules, selects)
	}), nil
}
