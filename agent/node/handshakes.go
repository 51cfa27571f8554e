package node

import (
	"context"
	"net/netip"
	"slices"
	"sync"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/internal/clip"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

const maxParallelHandshakes = 16

// dialPeers dials each other member as Cassandra will: with the node's stores, versions and suites. One neighbour is not
// enough, because two nodes may both suit a third and not each other. It returns the first peer that failed, and why.
// If none failed, it returns any peer.
func (n *Node) dialPeers(ctx context.Context, inst *cassandra.Instance, members []netip.Addr) (peer, failure string) {
	const kind = agentv1.PortKind_PORT_KIND_INTERNODE
	peers := peersAfter(inst.Broadcast, members)
	if len(peers) == 0 {
		return "", ""
	}
	own, err := n.ownCertificate(inst, kind)
	if err != nil {
		return peers[0].String(), clip.Bytes(err.Error(), 500)
	}
	q := probe.Request{Kind: kind, Port: inst.StoragePort, Local: local(inst), Certificate: own, Offer: inst.LinkOffer,
		Roots: install.Trusted(storeFor(inst, kind)), Now: n.now}
	for batch := range slices.Chunk(peers, maxParallelHandshakes) {
		failures := make([]string, len(batch))
		var wg sync.WaitGroup
		for i, peer := range batch {
			wg.Go(func() { failures[i] = n.handshake(ctx, q, peer, inst.Internode.EndpointVerification) })
		}
		wg.Wait()
		if i := slices.IndexFunc(failures, func(why string) bool { return why != "" }); i >= 0 {
			return batch[i].String(), clip.Bytes(failures[i], 500)
		}
	}
	return peers[0].String(), ""
}

// peersAfter returns the other members, beginning after own, so that the nodes do not all dial the same one first.
func peersAfter(own netip.Addr, members []netip.Addr) []netip.Addr {
	members = slices.DeleteFunc(members, func(a netip.Addr) bool { return a == own })
	slices.SortFunc(members, netip.Addr.Compare)
	at, _ := slices.BinarySearchFunc(members, own, netip.Addr.Compare)
	return slices.Concat(members[at:], members[:at])
}

// handshake returns why a link to the peer would fail, or "".
func (n *Node) handshake(ctx context.Context, q probe.Request, peer netip.Addr, verifyEndpoint bool) string {
	q.Address = peer.String()
	switch r := n.o.Probe(ctx, q); {
	case r.Verdict == agentv1.Verdict_VERDICT_REFUSED && len(r.Chain) == 0:
		return "it refuses the cipher_suites or accepted_protocols of this node (" + r.Detail + ")"
	case r.Verdict != agentv1.Verdict_VERDICT_ACCEPTED:
		return r.Detail
	case r.Anchor == nil:
		return "this node does not trust its certificate: " + r.Untrusted
	case !r.Asked:
		return "it asked for no certificate"
	case verifyEndpoint && r.Chain[0].VerifyHostname(q.Address) != nil:
		return "its certificate does not name that address"
	}
	return ""
}
