package scan

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// listener is where a node's Cassandra listens.
type listener struct {
	hosts []string
	ports []uint32
}

// managedPorts returns the internode and CQL ports of the nodes that have an agent, in all tenants.
func managedPorts(ctx context.Context, store state.Viewer, network Network) (map[netip.AddrPort]bool, error) {
	nodes, err := state.Select(ctx, store, scanListener, `SELECT n.names, n.instance FROM nodes n
		JOIN agents a ON a.uid = n.uid AND a.incarnation = n.incarnation WHERE a.state <> 'revoked'`)
	if err != nil {
		return nil, err
	}
	resolved := make([][]netip.Addr, len(nodes))
	var group panics.ErrGroup
	group.SetLimit(32)
	for i, n := range nodes {
		group.Go(func() error {
			for _, host := range n.hosts {
				addresses, _ := network.resolve(ctx, host) // the node's other addresses still count
				resolved[i] = append(resolved[i], addresses...)
			}
			return ctx.Err()
		})
	}
	err = group.Wait()
	managed := map[netip.AddrPort]bool{}
	for i, n := range nodes {
		for _, a := range resolved[i] {
			for _, port := range n.ports {
				managed[netip.AddrPortFrom(a, uint16(port))] = true
			}
		}
	}
	return managed, err
}

func scanListener(row state.Scanner) (listener, error) {
	var column string
	var instance []byte
	if err := row.Scan(&column, &instance); err != nil {
		return listener{}, err
	}
	names, err := nodenames.FromColumn(column)
	var facts agentv1.InstanceFacts
	err = errors.Join(err, proto.Unmarshal(instance, &facts))
	// Many nodes' certificates name 127.0.0.1, which says nothing about the controller's own loopback address.
	hosts := append(slices.DeleteFunc(names.IPs, func(ip string) bool { return net.ParseIP(ip).IsLoopback() }),
		facts.ListenAddress, facts.BroadcastAddress, facts.RpcAddress, facts.BroadcastRpcAddress)
	return listener{slices.DeleteFunc(slices.Compact(hosts), func(h string) bool { return h == "" }),
		[]uint32{cmp.Or(facts.StoragePort, 7000), cmp.Or(facts.NativePort, 9042)}}, err
}
