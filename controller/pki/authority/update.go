package authority

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Updated is the audit event of Update.
var Updated = events.Type{Name: "authority.update", Doc: "The display name of a CA changed."}

// Update changes an authority's display name, unless that is nil. Its certificates keep their subjects.
func (s *Authorities) Update(ctx context.Context, name string, displayName *string, actor string) error {
	return s.propose(ctx, state.Proposal{Actor: actor, Tenant: resource.Segment(name, "tenants"),
		Command: &clusterv1.UpdateAuthority{Name: name, DisplayName: displayName}})
}

func updateAuthority(a *state.Apply, c *clusterv1.UpdateAuthority) (*clusterv1.Empty, error) {
	n, err := state.Affected(a.Exec(`UPDATE authorities SET display_name = coalesce(?, display_name), revision = ? WHERE name = ?`,
		c.DisplayName, a.Index, c.Name))
	if err == nil && n == 0 {
		err = errNoAuthority(c.Name)
	}
	a.Touch(state.Updated, c.Name)
	return &clusterv1.Empty{}, err
}
