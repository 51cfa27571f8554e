package inventory

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/internal/probe"
)

// Port is an open port as it was last observed.
type Port struct {
	// Resource is the full name of the scan or the node. Address includes the port, and Host is what a client connects to.
	Resource, Host, Address string
	SeenTime                time.Time
	probe.Result
}

// EachPort visits the ports of a tenant, given by its ID. A port comes once for each name and each scan.
func EachPort(ctx context.Context, store state.Viewer, tenant string, visit func(Port) error) error {
	scans, err := scan.Scans.Select(ctx, store, `tenant = ?`, tenant)
	if err != nil {
		return err
	}
	for _, s := range scans {
		for e, err := range s.Endpoints(ctx, store, "") {
			if err == nil && !e.Gone {
				err = visit(Port{s.Name, e.Host, e.Address, e.SeenTime, e.Result})
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
