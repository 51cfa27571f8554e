package ring

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxLocalPeers is the bound of agentv1.ListLocalPeersResponse.
const maxLocalPeers = 1000

// A selfReport is a member as its own agent describes it. That is known before any view lists it.
type selfReport struct {
	node string
	topology.Member
}

// selfReports is cached, because each agent of a ring asks for it.
var selfReports = derived.List[selfReport]{Name: "self-reports", Read: readSelfReports,
	Child: func(r *selfReport) string { return r.node }, From: map[string]string{"nodes": "name"}}

func readSelfReports(ctx context.Context, q state.Querier, first, last string) ([]selfReport, error) {
	return state.Collect(ctx, q, func(r state.Scanner) (report selfReport, err error) {
		var encoded []byte
		if err := r.Scan(&report.node, &encoded); err != nil {
			return report, err
		}

		var i agentv1.InstanceFacts
		if err := proto.Unmarshal(encoded, &i); err != nil {
			return report, fmt.Errorf("read the facts of %s: %w", report.node, err)
		}
		report.Datacenter, report.Addresses = i.Datacenter, addressesOf(&i)
		return report, nil
	}, `SELECT name, instance FROM nodes WHERE name BETWEEN ? AND ? ORDER BY name`, first, last)
}

func addressesOf(i *agentv1.InstanceFacts) topology.Addresses {
	parse := func(text string, port uint32) netip.AddrPort {
		address, _ := netip.ParseAddr(text) // the result is then invalid
		return netip.AddrPortFrom(address, uint16(port))
	}
	return topology.Addresses{Broadcast: parse(i.BroadcastAddress, i.StoragePort), Listen: parse(i.ListenAddress, i.StoragePort),
		CQL: parse(i.BroadcastRpcAddress, i.NativePort)}
}

// hostOf returns "" for an address that is unknown.
func hostOf(a netip.AddrPort) string {
	if !a.IsValid() {
		return ""
	}
	return a.Addr().String()
}

// LocalPeers returns the other nodes in a node's data centre.
func LocalPeers(ctx context.Context, q state.Querier, node string) (peers []*agentv1.LocalPeer, err error) {
	all, err := selfReports.Of(ctx, q, resource.Parent(node))
	own := slices.IndexFunc(all, func(r selfReport) bool { return r.node == node })
	if err != nil || own < 0 {
		return nil, err
	}

	for i, r := range all {
		if isPeer := i != own && r.Datacenter == all[own].Datacenter; isPeer && r.Broadcast.IsValid() {
			peers = append(peers, &agentv1.LocalPeer{BroadcastAddress: hostOf(r.Broadcast), ListenAddress: hostOf(r.Listen),
				StoragePort: uint32(r.Broadcast.Port())})
		}
	}
	return peers[:min(len(peers), maxLocalPeers)], nil
}

// AddRoute tells a prober how other hosts reach the port of its task. A node that probes itself needs no route.
func AddRoute(ctx context.Context, q state.Querier, prober string, t *agentv1.ProofTask) error {
	if t.TargetNode == prober {
		return nil
	}
	target, err := readSelfReports(ctx, q, t.TargetNode, t.TargetNode)
	if err != nil || len(target) == 0 {
		return err
	}
	own, err := readSelfReports(ctx, q, prober, prober)
	if err != nil || len(own) == 0 {
		return err
	}

	t.BroadcastAddress, t.SameDatacenter = hostOf(target[0].Broadcast), target[0].Datacenter == own[0].Datacenter
	if t.GetPort().GetKind() == agentv1.PortKind_PORT_KIND_CQL {
		t.BroadcastAddress = hostOf(target[0].CQL)
	}
	return nil
}
