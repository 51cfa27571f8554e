// Package gateway owns the gateways of clusters, and decides where each host ID leads. Package proxy carries the traffic.
//
// A route leads only to an enrolled node of the cluster, at an address that its agent could not choose alone.
package gateway

import (
	"github.com/cassandra-security-manager/csm/controller/fleet/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// schemaGateways is the migration from which gateways exist.
const schemaGateways = 1111

// maxPerCluster keeps the nodes' certificates small, because each gateway may add a name to them.
const maxPerCluster = 16

// A cluster with a gateway cannot be forgotten, and a tenant with a cluster cannot be deleted. So no row outlives its tenant.
const schema = `
CREATE TABLE gateways (
	name TEXT PRIMARY KEY,
	cluster TEXT NOT NULL,
	host TEXT NOT NULL,
	metadata_port INTEGER NOT NULL,
	cql_port INTEGER NOT NULL,
	datacenter TEXT NOT NULL,
	create_ms INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE INDEX gateways_cluster ON gateways (cluster, name);`

var (
	created = events.Type{Name: "gateway.create", Severity: events.Medium, Security: true,
		Doc: "A gateway was created. The next certificates of its cluster's nodes carry its host name."}
	deleted = events.Type{Name: "gateway.delete", Severity: events.Medium, Doc: "A gateway was deleted."}
)

// Events returns the types of this package's audit events.
func Events() []events.Type { return []events.Type{created, deleted} }

// Module returns the tables and commands of this package. It needs those of package fleet in the same state.
func Module() state.Module {
	return state.Module{
		Name:       "gateway",
		Migrations: []state.Migration{{Number: schemaGateways, SQL: schema, Opens: "gateways for Secure Connect Bundles (csm gateway)"}},
		Commands: func(r *state.Registry) {
			state.HandleSince(r, schemaGateways, create)
			state.HandleSince(r, schemaGateways, remove)
			r.Audit(&clusterv1.CreateGateway{}, created)
			r.Audit(&clusterv1.DeleteGateway{}, deleted)
		},
		TenantData: []state.TenantData{{Tables: "gateways.name", Since: state.ThoroughDeletion, Readable: "Gateways"}},
	}
}

func create(a *state.Apply, c *clusterv1.CreateGateway) (*clusterv1.Empty, error) {
	cluster := resource.Parent(c.Name)
	if err := record.ScopeExists(a, cluster); err != nil {
		return nil, err
	}
	others, err := OfCluster(a.Context(), a.Querier(), cluster)
	if err != nil {
		return nil, err
	}
	if err := checkFree(c, others); err != nil {
		return nil, err
	}
	if _, err := a.Exec(`INSERT INTO gateways VALUES (?,?,?,?,?,?,?)`,
		c.Name, cluster, c.Host, c.MetadataPort, c.CqlPort, c.Datacenter, a.Now.UnixMilli()); err != nil {
		return nil, err
	}
	a.Touch(state.Created, c.Name)
	a.Record(created.On(c.Name).With("host", c.Host))
	return &clusterv1.Empty{}, nodenames.Share(a, c.Name, cluster, c.Host)
}

// checkFree refuses a gateway whose name or ports another gateway of the cluster has.
func checkFree(c *clusterv1.CreateGateway, others []Gateway) error {
	for _, g := range others {
		uses := func(port uint32) bool { return int(port) == g.MetadataPort || int(port) == g.CQLPort }
		switch {
		case g.Name == c.Name:
			return fault.New(fault.Conflict, "gateway-exists", "the gateway %s exists", ShortName(g.Name)).
				Do("choose another name, or delete it first")
		case g.Host == c.Host && (uses(c.MetadataPort) || uses(c.CqlPort)):
			return fault.New(fault.Conflict, "gateway-port-used", "the gateway %s uses one of these ports of %s", ShortName(g.Name), g.Host).
				Do("choose other ports; to add a process behind the same name, run the existing gateway again")
		}
	}
	if len(others) >= maxPerCluster {
		return fault.New(fault.Exhausted, "gateway-limit", "a cluster can have at most %d gateways", maxPerCluster).Do("delete one first")
	}
	return nil
}

func remove(a *state.Apply, c *clusterv1.DeleteGateway) (*clusterv1.Empty, error) {
	n, err := state.Affected(a.Exec(`DELETE FROM gateways WHERE name = ?`, c.Name))
	if err != nil {
		return nil, err
	}
	if n == 0 {
		return nil, noGateway(c.Name)
	}
	a.Touch(state.Deleted, c.Name)
	a.Record(deleted.On(c.Name))
	return &clusterv1.Empty{}, nodenames.Unshare(a, c.Name)
}
