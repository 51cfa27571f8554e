package ring

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"unique"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// clientKey identifies a client.
type clientKey struct {
	address, user, driver, version, tls string
	protocol                            int
}

// clientRow is one node's record of one client. A large ring has 400,000 in memory, so they share what they can.
type clientRow struct {
	key             unique.Handle[clientKey]
	connections     int
	firstMs, lastMs int64
	freshLeaf       []byte
}

// nodeClients has the rows of one node. A driver connects to every node, so there can be hundreds.
type nodeClients struct {
	node string
	rows []clientRow
}

var (
	clientRows    = clientRowsWhere("clients", `1`)
	plaintextRows = clientRowsWhere("plaintext clients", `tls = ''`)
)

func clientRowsWhere(name, condition string) derived.List[nodeClients] {
	return derived.List[nodeClients]{
		Name: name,
		From: map[string]string{"clients_seen": "node"},
		Read: func(ctx context.Context, q state.Querier, first, last string) ([]nodeClients, error) {
			return selectClientRows(ctx, q, first, last, condition)
		},
		Child: func(n *nodeClients) string { return n.node },
	}
}

func selectClientRows(ctx context.Context, q state.Querier, first, last, condition string) (out []nodeClients, err error) {
	var node string
	var key clientKey
	var x clientRow
	var leaf []byte

	cluster := resource.Cluster(resource.Segment(first, "tenants"), resource.Segment(first, "clusters"))
	_, err = state.Collect(ctx, q, func(r state.Scanner) (none struct{}, err error) {
		err = r.Scan(&node, &key.address, &key.user, &key.driver, &key.version, &key.tls, &key.protocol, &x.connections, &x.firstMs, &x.lastMs, &leaf)
		if len(out) == 0 || out[len(out)-1].node != node {
			out, x.freshLeaf = append(out, nodeClients{node: node}), leaf
		}
		if !bytes.Equal(leaf, x.freshLeaf) {
			x.freshLeaf = leaf
		}

		x.key = unique.Make(key)
		out[len(out)-1].rows = append(out[len(out)-1].rows, x)
		return none, err
	}, `SELECT node, address, user, driver, driver_version, tls, protocol, connections, first_ms, last_ms, fresh_leaf FROM clients_seen
		WHERE cluster = ? AND node BETWEEN ? AND ? AND `+condition+` ORDER BY node, address, user, driver, driver_version, tls, protocol`,
		cluster, first, last)
	return out, err
}

// joinClients merges the nodes' records of each client. It is pure.
func joinClients(nodes []nodeClients, looks []Look) (out []Client) {
	sightings := map[unique.Handle[clientKey]]int{}
	for _, n := range nodes {
		for _, x := range n.rows {
			sightings[x.key]++
		}
	}

	at := make(map[unique.Handle[clientKey]]int, len(sightings))
	for _, n := range nodes {
		var look Look
		if i, found := slices.BinarySearchFunc(looks, n.node, func(l Look, node string) int { return cmp.Compare(l.Node, node) }); found {
			look = looks[i]
		}

		for _, x := range n.rows {
			i, ok := at[x.key]
			if !ok {
				i, at[x.key] = len(out), len(out)
				out = append(out, x.newClient(sightings[x.key]))
			}
			out[i].add(n.node, x, &look)
		}
	}

	slices.SortFunc(out, func(a, b Client) int {
		return cmp.Or(cmp.Compare(state.Flag(a.TLS != ""), state.Flag(b.TLS != "")), b.Last.Compare(a.Last),
			cmp.Compare(a.Address, b.Address), cmp.Compare(a.User, b.User),
			cmp.Compare(a.Driver, b.Driver), cmp.Compare(a.DriverVersion, b.DriverVersion), cmp.Compare(a.TLS, b.TLS),
			cmp.Compare(a.Protocol, b.Protocol))
	})
	return out
}

// newClient returns the row's client without any sighting, and with room for so many.
func (x clientRow) newClient(sightings int) Client {
	k := x.key.Value()
	return Client{Address: k.address, User: k.user, Driver: k.driver, DriverVersion: k.version, TLS: k.tls, Protocol: k.protocol,
		First: state.Time(x.firstMs), Nodes: make([]string, 0, sightings), Sights: make([]ClientSight, 0, sightings)}
}

func (c *Client) add(node string, x clientRow, look *Look) {
	first, last := state.Time(x.firstMs), state.Time(x.lastMs)
	if last.Equal(look.listed) {
		last = look.confirmed
	}

	c.Connections += x.connections
	c.Nodes = append(c.Nodes, node)
	c.Sights = append(c.Sights, ClientSight{Node: node, Last: last, FreshLeaf: x.freshLeaf, Connections: x.connections})
	if first.Before(c.First) {
		c.First = first
	}
	if last.After(c.Last) {
		c.Last = last
	}
}
