package node

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/host/reach"
)

const (
	listPeersFor = 5 * time.Second
	// maxClosedPaths limits the findings about peers.
	maxClosedPaths = 3
	// maxParallelDials is no more than one batch of reach.Closed, which then names every closed address.
	maxParallelDials = 256
)

// peers returns the other members of the last listing, as Cassandra dials them.
func (sh *shared) peers(ctx context.Context, inst *cassandra.Instance) []cassandra.Peer {
	if inst.PrefersLocal {
		sh.listLocalPeers(ctx)
	}

	sh.mu.Lock()
	defer sh.mu.Unlock()
	return inst.Peers(sh.ring.view, sh.localPeers)
}

// listLocalPeers asks the controllers, because Cassandra shows a peer's listen address only to a login. The last answer stays if they
// are unreachable.
func (sh *shared) listLocalPeers(ctx context.Context) {
	if sh.client == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, listPeersFor)
	defer cancel()

	var r *agentv1.ListLocalPeersResponse
	err := sh.client.Call(ctx, func(ctx context.Context, c agentv1.AgentServiceClient) (err error) {
		r, err = c.ListLocalPeers(ctx, &agentv1.ListLocalPeersRequest{})
		return err
	})
	if err != nil {
		sh.log.Debug("failed to list the peers of the data centre", "error", err)
		return
	}

	sh.mu.Lock()
	sh.localPeers = r.Peers
	sh.mu.Unlock()
}

// tryPaths connects to each peer, so that a plan can name a closed path before a run needs it. A migration stops nodes on purpose,
// and has its own gates.
func (hc *healthChecker) tryPaths(ctx context.Context, inst *cassandra.Instance) []cassandra.Finding {
	hc.mu.Lock()
	view, isMigrating := hc.ring.view, hc.target.GetMigration() != nil
	hc.mu.Unlock()
	if isMigrating || hc.mode() != agentv1.Mode_MODE_MANAGE {
		return nil
	}

	return closedPaths(reach.Closed(ctx, dialFrom(inst), pathsToTry(inst, view, hc.peers(ctx, inst))))
}

// dialFrom connects from the address that a handshake uses.
func dialFrom(inst *cassandra.Instance) reach.Dial {
	dialer := &net.Dialer{}
	if source := local(inst); source.IsValid() {
		dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(source, 0))
	}
	return dialer.DialContext
}

// arePeersDown reports whether the ring has other members, and none accepts a connection. Gossip cannot tell, because it also
// shows a peer as down that refuses this node's TLS.
func (ck *configKeeper) arePeersDown(ctx context.Context, inst *cassandra.Instance) bool {
	peers := ck.peers(ctx, inst)
	for batch := range slices.Chunk(peers, maxParallelDials) {
		var addresses []string
		for _, p := range batch {
			addresses = append(addresses, p.Dial.String())
		}

		if closed := reach.Closed(ctx, dialFrom(inst), addresses); len(closed) < len(addresses) {
			return false
		}
	}
	return len(peers) > 0
}

// pathsToTry leaves out the members that are down, because the plan names those already.
func pathsToTry(inst *cassandra.Instance, view *agentv1.RingView, peers []cassandra.Peer) (addresses []string) {
	isUp := map[netip.AddrPort]bool{}
	for _, m := range view.GetMembers() {
		isUp[inst.AddressOf(m)] = m.Up
	}

	for _, p := range peers {
		if isUp[p.Member] && !p.IsGuess {
			addresses = append(addresses, p.Dial.String())
		}
	}
	return addresses
}

func closedPaths(closed []string) (out []cassandra.Finding) {
	slices.Sort(closed) // so that all nodes name the same peers, and a plan can group them
	for _, failure := range closed[:min(len(closed), maxClosedPaths)] {
		out = append(out, cassandra.Finding{Code: "peer-unreachable", Severity: cassandra.Warning, Message: "the agent " + failure,
			Remedy: "check that the peer runs, and open its internode port to this node; Cassandra dials the same address"})
	}

	if more := len(closed) - len(out); more > 0 {
		out[len(out)-1].Message += fmt.Sprintf(" (and at least %d more)", more)
	}
	return out
}
