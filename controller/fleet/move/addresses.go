package move

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxLocalPeers is the bound of agentv1.ListLocalPeersResponse.
const maxLocalPeers = 1000

// nodeAddresses are a node's addresses as its agent reports them.
type nodeAddresses struct {
	node, datacenter                string
	listen, broadcast, broadcastRPC string
	storagePort                     uint32
}

// clusterAddresses is cached, because each agent of a ring asks for it.
var clusterAddresses = derived.List[nodeAddresses]{Name: "addresses", Read: readAddresses,
	Child: func(a *nodeAddresses) string { return a.node }, From: map[string]string{"nodes": "name"}}

func readAddresses(ctx context.Context, q state.Querier, first, last string) ([]nodeAddresses, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (a nodeAddresses, err error) {
		var encoded []byte
		if err := r.Scan(&a.node, &encoded); err != nil {
			return a, err
		}

		var i agentv1.InstanceFacts
		if err := proto.Unmarshal(encoded, &i); err != nil {
			return a, fmt.Errorf("read the facts of %s: %w", a.node, err)
		}
		return nodeAddresses{node: a.node, datacenter: i.Datacenter, listen: i.ListenAddress, broadcast: i.BroadcastAddress,
			broadcastRPC: i.BroadcastRpcAddress, storagePort: i.StoragePort}, nil
	}, `SELECT name, instance FROM nodes WHERE name BETWEEN ? AND ? ORDER BY name`, first, last)
}

// LocalPeers returns the other nodes in a node's data centre.
func LocalPeers(ctx context.Context, q state.Querier, node string) (peers []*agentv1.LocalPeer, err error) {
	all, err := clusterAddresses.Of(ctx, q, resource.Parent(node))
	own := slices.IndexFunc(all, func(a nodeAddresses) bool { return a.node == node })
	if err != nil || own < 0 {
		return nil, err
	}

	for i, a := range all {
		if isPeer := i != own && a.datacenter == all[own].datacenter; isPeer && a.broadcast != "" {
			peers = append(peers, &agentv1.LocalPeer{BroadcastAddress: a.broadcast, ListenAddress: a.listen, StoragePort: a.storagePort})
		}
	}
	return peers[:min(len(peers), maxLocalPeers)], nil
}

// AddRoute tells a prober how other hosts reach the port of its task. A node that probes itself needs no route.
func AddRoute(ctx context.Context, q state.Querier, prober string, t *agentv1.ProofTask) error {
	if t.TargetNode == prober {
		return nil
	}
	target, err := readAddresses(ctx, q, t.TargetNode, t.TargetNode)
	if err != nil || len(target) == 0 {
		return err
	}
	own, err := readAddresses(ctx, q, prober, prober)
	if err != nil || len(own) == 0 {
		return err
	}

	t.BroadcastAddress, t.SameDatacenter = target[0].broadcast, target[0].datacenter == own[0].datacenter
	if t.GetPort().GetKind() == agentv1.PortKind_PORT_KIND_CQL {
		t.BroadcastAddress = target[0].broadcastRPC
	}
	return nil
}
