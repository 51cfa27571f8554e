package content

import (
	"context"
	"net/netip"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/ops/report/sections"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (r Reader) ports(ctx context.Context) (all []sections.Port, err error) {
	err = inventory.EachPort(ctx, r.Store, r.Tenant, func(p inventory.Port) error {
		all = append(all, describePort(p))
		return nil
	})
	return all, err
}

func describePort(p inventory.Port) sections.Port {
	label := p.Address
	if resource.Segment(p.Resource, "nodes") != "" {
		label = resource.Short(p.Resource) + " at " + p.Address
	} else if _, err := netip.ParseAddr(p.Host); err != nil {
		label = p.Host + " at " + p.Address
	}
	return sections.DescribePort(label, p.Resource, p.SeenTime, p.Result)
}
