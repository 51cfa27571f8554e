package systemapi

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// conditions returns the conditions that the status shows: those of upgrades, regions and addresses, and those of all
// other features.
func (d Deps) conditions(ctx context.Context, members []consensus.MemberStatus, regions []Region) ([]health.Condition, error) {
	u, err := d.Members.Upgrade(ctx)
	if err != nil {
		return nil, err
	}
	return slices.Concat(upgradeConditions(u, d.Env.Clock.Now()), d.Health.Conditions(ctx),
		regionConditions(regions, members), movedConditions(members)), nil
}

// AllConditions returns every condition of the system, for alerts. The nodes of a cluster that share a condition count
// as one condition of the cluster, so that a lost data centre is one alert.
func (d Deps) AllConditions(ctx context.Context) ([]health.Condition, error) {
	status, err := d.Members.Status(ctx)
	if err != nil {
		return nil, err
	}
	regions, err := d.regions(ctx, status.Members)
	if err != nil {
		return nil, err
	}
	all, err := d.conditions(ctx, status.Members, regions)
	if err != nil {
		return nil, err
	}
	troubles, err := d.Fleet.Troubles(ctx)
	for _, t := range troubles {
		c, nodes := t.First, resource.Short(t.First.Resource)
		if t.Nodes > 1 {
			nodes += fmt.Sprintf(" and %d more", t.Nodes-1)
		}
		c.Resource, c.Message = t.Cluster, nodes+": "+c.Message
		all = append(all, c)
	}
	return slices.Concat(status.Conditions, all, d.Health.Diagnose(ctx)), err
}

// movedConditions report controllers that advertise another address than the one recorded for them.
func movedConditions(members []consensus.MemberStatus) (out []health.Condition) {
	for _, m := range members {
		if m.RecordedAddress == "" {
			continue
		}
		out = append(out, health.Condition{Type: "controller-moved", Severity: health.Warning,
			Resource: resource.Controller(m.Name),
			Message: fmt.Sprintf("%s has advertise %s, but the controllers have recorded it at %s",
				m.Name, m.Address, m.RecordedAddress),
			Remedy: fmt.Sprintf("if this lasts a minute, check that the other controllers reach %s and that nothing "+
				"answers at %s",
				m.Address, m.RecordedAddress)})
	}
	return out
}
