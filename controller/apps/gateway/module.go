// Package gateway owns the gateways of clusters, and decides where each host ID leads. Package proxy carries the traffic.
//
// A route leads only to an enrolled node of the cluster, at an address that its agent could not choose alone.
package gateway

import (
	"cmp"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A cluster with a gateway cannot be forgotten.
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
	updated = events.Type{Name: "gateway.update", Severity: events.Medium, Security: true,
		Doc: "The host, the ports or the data centre of a gateway changed."}
	deleted = events.Type{Name: "gateway.delete", Severity: events.Medium, Doc: "A gateway was deleted."}
)

// Events returns the types of this package's audit events.
func Events() []events.Type { return []events.Type{created, updated, deleted} }

// Kind declares gateways.
var Kind = &stored.Kind[Gateway]{
	Noun: "gateway", Collection: "gateways", Hint: "`csm gateway list` shows them, and `csm gateway create` adds one",
	Table: "gateways", Readable: "Gateways",
	Max: 16, // each gateway may add a name to the nodes' certificates
	Columns: func(g *Gateway) stored.Columns {
		return stored.Columns{"name": &g.Name, "cluster": &g.Cluster, "host": &g.Host, "metadata_port": &g.MetadataPort,
			"cql_port": &g.CQLPort, "datacenter": &g.Datacenter, "create_ms": state.Millis(&g.CreateTime)}
	},
	OnDelete: nodenames.Unshare,
	Created:  created, Updated: updated, Deleted: deleted,
	Reasons: stored.Reasons{Missing: "no-gateway", Exists: "gateway-exists", TooMany: "gateway-limit"},
}

// Module returns the tables and commands of this package. It needs those of package registry in the same state.
func Module() state.Module {
	return Kind.AddTo(state.Module{
		Name:        "gateway",
		Migrations:  []state.Migration{{Number: 1111, SQL: schema}},
		Alterations: []state.Alteration{{Number: 9402}},
		Commands: func(r *state.Registry) {
			stored.Handle(r, created, create)
			stored.Handle(r, updated, update)
			stored.Handle(r, deleted, stored.Deleter[*clusterv1.DeleteGateway](Kind))
		},
	})
}

func create(a *state.Apply, c *clusterv1.CreateGateway) error {
	if err := fleetdb.ScopeExists(a, resource.Parent(c.Name)); err != nil {
		return err
	}
	// A name that exists is the refusal, unless a gateway that sorts before it has the port.
	err := checkPorts(a, c, `cluster = ?1 AND (name < ?2 OR ?2 NOT IN (SELECT name FROM gateways))`)
	if err != nil {
		return err
	}
	return write(a, c, Kind.Create)
}

func update(a *state.Apply, c *clusterv1.UpdateGateway) error {
	name := c.Gateway.GetName()
	if err := cmp.Or(Kind.Require(a, name), checkPorts(a, c.Gateway, `cluster = ?1 AND name <> ?2`)); err != nil {
		return err
	}
	if err := nodenames.Unshare(a, name); err != nil {
		return err
	}
	return write(a, c.Gateway, Kind.Put)
}

// write stores a gateway, and adds its host to the next certificates of the cluster's nodes.
func write(a *state.Apply, c *clusterv1.CreateGateway, store func(*state.Apply, stored.Change) error) error {
	set := stored.Columns{"host": c.Host, "metadata_port": c.MetadataPort, "cql_port": c.CqlPort, "datacenter": c.Datacenter}
	if err := store(a, stored.Change{Name: c.Name, Set: set, Details: events.Values{"host": c.Host}}); err != nil {
		return err
	}
	return nodenames.Share(a, c.Name, resource.Parent(c.Name), c.Host)
}

// checkPorts refuses a port that one of the others has on the same host. In that condition, ?1 is the cluster and ?2 the gateway.
func checkPorts(a *state.Apply, c *clusterv1.CreateGateway, others string) error {
	found, err := Kind.Where(a.Context(), a.Querier(), others+` AND host = ?3 AND (metadata_port IN (?4, ?5) OR cql_port IN (?4, ?5))`,
		resource.Parent(c.GetName()), c.GetName(), c.GetHost(), c.GetMetadataPort(), c.GetCqlPort())
	if len(found) == 0 {
		return err
	}
	return fault.New(fault.Conflict, "gateway-port-used", "the gateway %s uses one of these ports of %s", ShortName(found[0].Name), c.Host).
		Do("choose other ports; to add a process behind the same name, run the existing gateway again")
}
