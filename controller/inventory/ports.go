package inventory

import (
	"context"
	"net"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/resource"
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
	nodes, err := state.Select(ctx, store, scanNodePorts, `SELECT name, instance FROM nodes n WHERE `+state.Below("name")+` AND EXISTS
		(SELECT 1 FROM agents a WHERE a.uid = n.uid AND a.incarnation = n.incarnation AND a.state <> 'revoked') ORDER BY name`,
		resource.Tenant(tenant))
	for _, p := range slices.Concat(nodes...) {
		if err := visit(p); err != nil {
			return err
		}
	}
	return err
}

func scanNodePorts(row state.Scanner) (ports []Port, err error) {
	var node string
	var instance []byte
	if err := row.Scan(&node, &instance); err != nil {
		return nil, err
	}
	var facts agentv1.InstanceFacts
	err = proto.Unmarshal(instance, &facts)
	for _, p := range facts.GetObservation().GetPorts() {
		host, _, _ := net.SplitHostPort(p.Address)
		ports = append(ports, Port{node, host, p.Address, facts.Observation.Time.AsTime(), probe.Unpack(p.Result)})
	}
	return ports, err
}
