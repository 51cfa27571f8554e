package registry

import (
	"context"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection"
	"github.com/cassandra-security-manager/csm/controller/fleet/protection/reopening"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Forget deletes a removed node, or a cluster without nodes, from every list. Its certificates, moves and audit entries
// stay, and its agents' identities stay revoked.
func (f *Fleet) Forget(ctx context.Context, name, reason, actor string) error {
	if reason == "" {
		return fault.NoReason()
	}
	_, err := f.propose(ctx, name, actor, reason, &clusterv1.Forget{Name: name, Reason: reason})
	return err
}

// nodeTables and clusterTables list the tables that hold only the current state of a node or cluster, in the column "node" or
// "cluster".
var (
	nodeTables = []string{"stores", "port_proofs", "ring_health", "ring_seen", "link_wishes", "removals", "clients_seen",
		"clients_looked", "node_tokens", "join_requests", "pod_joins", "pod_names", "link_orders", "client_lists"}
	// A cluster's rows are deleted only after all its nodes are forgotten.
	clusterTables = []string{"cluster_lives", "ring_looks", "ring_views", "external_anchors", "node_tokens", "join_requests", "pod_rules",
		"pod_rule_options"}
)

func (g gatedHandlers) applyForget(a *state.Apply, c *clusterv1.Forget) (*clusterv1.Empty, error) {
	if fleetdb.ScopeKind(c.Name) == "node" {
		return &clusterv1.Empty{}, g.forgetNode(a, c.Name)
	}
	return &clusterv1.Empty{}, g.forgetCluster(a, c.Name)
}

func (g gatedHandlers) forgetNode(a *state.Apply, name string) error {
	n, err := fleetdb.ReadNode(a, name)
	if err != nil {
		return err
	}
	if n.Incarnation > 0 && n.Agent.State != fleetdb.Revoked {
		return fault.New(fault.Refused, "node-not-removed", "%s is still enrolled", resource.Short(name)).
			Do("remove it first: `csm node remove %s`", resource.Short(name))
	}
	stores, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT store FROM stores WHERE node = ? ORDER BY store`, name)
	if err != nil {
		return err
	}
	for _, s := range stores {
		if err := g.MayRaise(a, name, s); err != nil {
			return err
		}
	}
	if err := deleteRows(a, nodeTables, "node", name); err != nil {
		return err
	}
	return deleteResource(a, "nodes", name)
}

func (g gatedHandlers) forgetCluster(a *state.Apply, name string) error {
	var nodes int
	var trustDomain string
	ok, err := state.Found(a.QueryRow(`SELECT trust_domain, (SELECT count(*) FROM nodes WHERE cluster = c.name) FROM clusters c WHERE name = ?`, name).
		Scan(&trustDomain, &nodes))
	switch {
	case err != nil:
		return err
	case !ok:
		return fleetdb.NoCluster(name)
	case nodes > 0:
		return fault.New(fault.Refused, "cluster-has-nodes", "%s still has %d nodes", resource.Short(name), nodes).
			Do("remove and forget each of them first: `csm node list -c %s`", resource.Short(name))
	}
	if owners, err := nodenames.Sharers(a.Context(), a.Querier(), name); err != nil {
		return err
	} else if len(owners) > 0 {
		return fault.New(fault.Refused, "cluster-has-gateways", "%s still has a gateway", resource.Short(name)).
			Do("delete it first: `csm gateway delete %s`", owners[0])
	}
	if err := g.MayRaise(a, name, ""); err != nil {
		return err
	}
	if err := deleteRows(a, clusterTables, "cluster", name); err != nil {
		return err
	}
	if err := deleteRows(a, []string{"trust_anchors", "withdrawn_anchors"}, "trust_domain", trustDomain); err != nil {
		return err
	}
	if err := reopening.Forget(a, name); err != nil {
		return err
	}
	if err := trust.ForgetDeparture(a, name); err != nil {
		return err
	}
	if err := orders.Forget(a, name); err != nil {
		return err
	}
	if err := protection.Forget(a, name); err != nil {
		return err
	}
	if err := fleetdb.ForgetFormerRoles(a, name); err != nil {
		return err
	}
	return deleteResource(a, "clusters", name)
}

func deleteRows(a *state.Apply, tables []string, column, name string) error {
	for _, t := range tables {
		if _, err := a.Exec("DELETE FROM "+t+" WHERE "+column+" = ?", name); err != nil {
			return err
		}
	}
	return nil
}

func deleteResource(a *state.Apply, table, name string) error {
	if _, err := a.Exec("DELETE FROM "+table+" WHERE name = ?", name); err != nil {
		return err
	}
	a.Touch(state.Deleted, name)
	return fleetdb.ForgetPush(a, name)
}

// tenantData classifies the fleet's tables. A tenant can be deleted only after its clusters are forgotten, which empties most of them.
var tenantData = []state.TenantData{
	{Readable: "Clusters and nodes: names, addresses, stores, trusted CAs, health, and the clients that nodes see",
		Tables: `cluster_lives.cluster nodes.name stores.node removals.node shared_names.cluster trust_anchors.trust_domain
			external_anchors.cluster withdrawn_anchors.trust_domain ring_views.cluster ring_seen.node ring_health.node ring_looks.cluster
			clients_seen.node clients_looked.node`},
	{Readable: "How nodes join: join requests, hashes of tokens, and the pods that joined",
		Tables: "node_tokens.cluster join_requests.cluster pod_joins.node pod_names.node"},
	{Readable: "Proofs, requests to close connections, and freezes, with their reasons",
		Tables: "port_proofs.node link_wishes.node freezes.scope freeze_alarms.scope"},
	{Readable: "The addresses of the peers whose connections a node closes", Tables: "link_orders.node"},
	{Readable: "Hashes of the nodes' lists of clients", Tables: "client_lists.node"},
	{Readable: "When nodes were removed, replaced or stolen", Tables: "node_ends.node"},
	{Readable: "When the release of a cluster was prepared", Tables: "cluster_departures.cluster"},
	{Readable: "The settings of clusters", Tables: "clusters", Kept: "a cluster prevents the deletion"},
	{Readable: "Agents: identities, addresses, and the keys with which they joined",
		Tables: "agents agent_copies possessions node_token_uses join_challenges", Kept: "a revoked identity must stay revoked"},
	{Readable: "Changes on nodes with their reasons, and alarms",
		Tables: "moves proof_tasks fleet_alarms pruned_alarms", Kept: "they explain the certificates that stay"},
}
