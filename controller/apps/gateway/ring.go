package gateway

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/restoredrift"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Ring is what gateways need to know of a cluster.
type Ring struct {
	// Authority signs the nodes' next certificates. Region is the preferred region of its issuers.
	Authority, Region string
	// Nodes are the enrolled nodes, in the order in which they were created.
	Nodes []Node
}

// Node is an enrolled node, with the decision whether gateways route to it.
type Node struct {
	Name, UID   string
	Incarnation uint64
	// Names are the node's own names, which an operator or a join rule has approved.
	Names              nodenames.Names
	HostID, Datacenter string
	Running            bool
	// Store serves the CQL port at Host and Port, and Leaf is the SHA-256 of its certificate. All are empty without TLS there.
	Store, Host string
	Port        int
	Leaf        []byte
	// LeafLost is when a restore lost the record of Leaf, which CSM had issued after the backup. It is usually zero.
	LeafLost time.Time
	// Authority signed the certificate in Store. It is empty if CSM has not installed one.
	Authority string
	// Excluded says why gateways do not route to the node. It is empty if they do.
	Excluded string
}

// Address returns host:port of the node's CQL port, or "" if that has no TLS.
func (n Node) Address() string {
	if n.Store == "" {
		return ""
	}
	return net.JoinHostPort(n.Host, strconv.Itoa(n.Port))
}

// Datacenters returns the data centres that the nodes have reported, that of the oldest node first.
func (r Ring) Datacenters() (all []string) {
	for _, n := range r.Nodes {
		if n.Datacenter != "" && !slices.Contains(all, n.Datacenter) {
			all = append(all, n.Datacenter)
		}
	}
	return all
}

// LocalDatacenter returns the data centre that a gateway's clients treat as local, or "" if none is known yet.
func (r Ring) LocalDatacenter(g Gateway) string {
	return cmp.Or(g.Datacenter, cmp.Or(r.Datacenters()...))
}

// ServedAuthority returns the authority whose certificates most nodes serve. It signs for the metadata service too, so a
// rotation changes that certificate only after its gates have let the nodes change theirs.
func (r Ring) ServedAuthority() string {
	most, count := r.Authority, map[string]int{}
	for _, n := range r.Nodes {
		if n.Authority != "" && n.Excluded == "" {
			count[n.Authority]++
		}
	}
	for _, n := range r.Nodes {
		if count[n.Authority] > count[most] {
			most = n.Authority
		}
	}
	return most
}

// ReadRing reads a cluster's nodes and decides which of them have a route.
func ReadRing(ctx context.Context, q state.Querier, cluster string) (r Ring, err error) {
	found, err := state.Found(q.QueryRowContext(ctx, `SELECT authority, region FROM clusters WHERE name = ?`, cluster).
		Scan(&r.Authority, &r.Region))
	if err != nil || !found {
		return r, cmp.Or(err, fleetdb.NoCluster(cluster))
	}
	// A node has the store "node" for both ports, or "client" and "internode".
	r.Nodes, err = state.Collect(ctx, q, scanNode,
		`SELECT n.name, n.uid, n.incarnation, n.names, n.running, n.instance, coalesce(v.host_id, ''), s.facts, coalesce(s.issuer, '')
		FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		LEFT JOIN ring_seen v ON v.node = n.name AND v.incarnation = n.incarnation
		LEFT JOIN stores s ON s.name = (SELECT min(name) FROM stores WHERE node = n.name AND store <> 'internode' AND store NOT GLOB 'peers*')
		WHERE n.cluster = ? AND g.state <> 'revoked' ORDER BY n.created_ms, n.name`, cluster)
	if err != nil {
		return r, err
	}
	if err := markLostLeaves(ctx, q, cluster, r.Nodes); err != nil {
		return r, err
	}

	views, err := ring.Views(ctx, q, cluster)
	exclude(r.Nodes, views)
	return r, err
}

func markLostLeaves(ctx context.Context, q state.Querier, cluster string, nodes []Node) error {
	changed, restore, err := restoredrift.ChangedStores(ctx, q, cluster)
	if err != nil {
		return fmt.Errorf("compare %s with the restored backup: %w", cluster, err)
	}

	isLost := map[string]bool{}
	for _, s := range changed {
		isLost[resource.Store(s.Node, s.Store)] = !s.Foreign
	}
	for i, n := range nodes {
		if isLost[resource.Store(n.Name, n.Store)] {
			nodes[i].LeafLost = restore.Time
		}
	}
	return nil
}

func scanNode(row state.Scanner) (n Node, err error) {
	var names, issuer string
	var encodedInstance, encodedStore []byte
	err = row.Scan(&n.Name, &n.UID, &n.Incarnation, &names, &n.Running, &encodedInstance, &n.HostID, &encodedStore, &issuer)
	if err != nil {
		return n, err
	}
	var instance agentv1.InstanceFacts
	var store agentv1.StoreFacts
	if err := cmp.Or(proto.Unmarshal(encodedInstance, &instance), proto.Unmarshal(encodedStore, &store)); err != nil {
		return n, fault.Wrap(err, fault.Internal, "bad-row", "failed to read the facts of %s", n.Name)
	}
	n.Datacenter, n.Authority = instance.Datacenter, resource.Parent(issuer)
	for _, p := range store.Ports {
		if p.Kind == agentv1.PortKind_PORT_KIND_CQL {
			n.Store, n.Host, n.Port, n.Leaf = store.Store, p.Address, int(p.Port), store.LeafSha256
		}
	}
	n.Names, err = nodenames.FromColumn(names)
	return n, err
}
