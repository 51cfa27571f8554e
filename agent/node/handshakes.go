package node

import (
	"context"
	"slices"
	"sync"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

const maxParallelHandshakes = 16

// dialPeers dials each other member as Cassandra will: at its address, with the node's stores, versions and suites. One neighbour
// is not enough, because two nodes may both suit a third and not each other. It records in c the first peer that failed, and why.
// If none failed, it records any peer.
func (hc *healthChecker) dialPeers(ctx context.Context, inst *cassandra.Instance, peers []cassandra.Peer, c *agentv1.LinkCheck) {
	const kind = agentv1.PortKind_PORT_KIND_INTERNODE
	if len(peers) == 0 {
		return
	}

	c.HandshakePeer = peerName(inst, peers[0])
	own, err := hc.ownCertificate(inst, kind)
	if err != nil {
		c.HandshakeError = clip.Bytes(err.Error(), 500)
		return
	}

	q := probe.Request{Kind: kind, Local: local(inst), Certificate: own, Offer: inst.LinkOffer,
		Roots: install.Trusted(storeFor(inst, kind)), Now: hc.now}
	for batch := range slices.Chunk(peers, maxParallelHandshakes) {
		results := make([]probe.Result, len(batch))
		var wg sync.WaitGroup
		for i, peer := range batch {
			q := q
			q.Address, q.Port = peer.Dial.Addr().String(), peer.Dial.Port()
			wg.Go(func() { results[i] = hc.o.Probe(ctx, q) })
		}
		wg.Wait()

		for i, r := range results {
			if why := whyLinkFails(r, batch[i], inst.Internode.EndpointVerification); why != "" {
				c.HandshakePeer, c.HandshakeError, c.HandshakeUnanswered = peerName(inst, batch[i]), clip.Bytes(why, 500), r.Unanswered
				return
			}
		}
	}
}

// peerName has the port only if it differs from this node's, because controllers look up a node's name by its bare address.
func peerName(inst *cassandra.Instance, p cassandra.Peer) string {
	if p.Member.Port() == inst.StoragePort {
		return p.Member.Addr().String()
	}
	return p.Member.String()
}

// whyLinkFails returns "" if Cassandra could link with the peer that gave r.
func whyLinkFails(r probe.Result, peer cassandra.Peer, verifyEndpoint bool) string {
	switch {
	case r.Verdict == agentv1.Verdict_VERDICT_REFUSED && len(r.Chain) == 0:
		return "it refuses the cipher_suites or accepted_protocols of this node (" + r.Detail + ")"
	case r.Verdict != agentv1.Verdict_VERDICT_ACCEPTED:
		return r.Detail
	case r.Anchor == nil:
		return "this node does not trust its certificate: " + r.Untrusted
	case !r.Asked:
		return "it asked for no certificate"
	case verifyEndpoint && r.Chain[0].VerifyHostname(peer.Member.Addr().String()) != nil:
		return "its certificate does not name that address"
	}
	return ""
}
