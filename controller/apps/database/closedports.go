package database

import (
	"context"
	"net"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/host/reach"
)

// ClosedPorts describes the CQL ports of a cluster's running nodes that take no connection from this controller.
func (s *Service) ClosedPorts(ctx context.Context, cluster string) ([]string, error) {
	instances, err := s.instances(ctx, cluster)
	if err != nil && !fault.Is(err, fault.NotFound) {
		return nil, err
	}

	var addresses []string
	for _, i := range instances {
		if i.Running {
			addresses = append(addresses, contactPoint(i).Address)
		}
	}
	return reach.Closed(ctx, (&net.Dialer{Control: s.deps.DialControl}).DialContext, addresses), nil
}
