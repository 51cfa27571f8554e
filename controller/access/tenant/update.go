package tenant

import (
	"cmp"
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// Update changes a tenant's display name, unless that is nil.
func (s *Tenants) Update(ctx context.Context, id string, displayName *string, actor string) error {
	return s.propose(ctx, id, actor, "", &clusterv1.UpdateTenant{Tenant: id, DisplayName: displayName})
}

func applyUpdate(a *state.Apply, c *clusterv1.UpdateTenant) (*clusterv1.Empty, error) {
	t, err := readLive(a, c.Tenant)
	if err != nil {
		return nil, err
	}
	displayName := *cmp.Or(c.DisplayName, &t.DisplayName)
	touch(a, state.Updated, t.ID)
	a.Record(eventUpdate.On(t.Name()).Changed(events.Values{"displayName": t.DisplayName}, events.Values{"displayName": displayName}))
	_, err = a.Exec(`UPDATE tenants SET display_name = ?, revision = ? WHERE id = ?`, displayName, a.Index, t.ID)
	return &clusterv1.Empty{}, err
}
