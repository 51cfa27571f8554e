package consensus

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// followAddress switches to the address that the sender of a ping advertises. The members table cannot supply it: a
// controller that moved needs a leader to record its address, and electing a leader may need that address.
//
// It ignores the new address while the member still answers at the old one, so a copy of its disk cannot replace it.
func (n *Node) followAddress(ctx context.Context, address string) {
	peer := transport.PeerFrom(ctx)
	if _, _, err := net.SplitHostPort(address); err != nil || len(address) > maxAddress || peer == nil {
		return
	}
	m, ok := n.dir.find(func(m Member) bool { return m.Key == peer.Key && m.Trusted() })
	if !ok || m.Address == address || n.Answers(m.Name) || n.addressHolder(address, m.ID) != "" {
		return
	}
	n.cfg.Logger.Info("a controller advertises a new address", "member", m.Name, "previous", m.Address, "address", address)
	n.dir.redirect(m.ID, address)
}

// maxAddress is the longest host:port in bytes: a DNS name of 255, a colon and five digits.
const maxAddress = 261

// addressHolder names the member, other than the one with this id, that answers at the address. Empty if there is none.
func (n *Node) addressHolder(address, id string) string {
	if address == n.cfg.Advertise && id != n.cfg.NodeID {
		return n.cfg.Name
	}
	for _, m := range n.dir.trusted() {
		if m.Address == address && m.ID != id && m.ID != n.cfg.NodeID && n.Answers(m.Name) {
			return m.Name
		}
	}
	return ""
}

// unrecordedAddress returns a fault if the members table has a different address than this controller advertises.
func (n *Node) unrecordedAddress() *fault.Error {
	recorded := n.dir.recordedAddress(n.cfg.NodeID)
	if recorded == "" || recorded == n.cfg.Advertise {
		return nil
	}
	f := fault.New(fault.Unavailable, "controller-moved", "%s has advertise %s, but the controllers have recorded it at %s",
		n.cfg.Name, n.cfg.Advertise, recorded)
	if holder := n.addressHolder(n.cfg.Advertise, n.cfg.NodeID); holder != "" {
		return f.Do("%s answers at the new address: correct advertise in controller.yaml", holder)
	}
	return f.Do("they follow within a minute if they reach the new address and nothing answers at the old one; " +
		"otherwise see docs/runbooks/controller-moved.md")
}

// recordMove writes a new address, region or zone of this controller into the members table, once it has a leader.
func (n *Node) recordMove() {
	if f := n.unrecordedAddress(); f != nil {
		n.cfg.Logger.Warn("the address of this controller has changed", "error", f)
	}
	for !n.tryRecordMove() {
		select {
		case <-time.After(time.Second):
		case <-n.ctx.Done():
			return
		}
	}
}

// tryRecordMove reports whether the members table now describes this controller.
func (n *Node) tryRecordMove() bool {
	m, ok := n.dir.find(func(m Member) bool { return m.ID == n.cfg.NodeID && m.Trusted() })
	if !ok {
		return false
	}
	moved := n.dir.recordedAddress(m.ID) != n.cfg.Advertise
	switch {
	case n.Age() >= 10*time.Second:
		if moved {
			n.announceToPeers()
		}
		return false
	case !moved && m.Region == n.cfg.Region && m.Zone == n.cfg.Zone:
		return true
	case moved && n.addressHolder(n.cfg.Advertise, m.ID) != "":
		return false
	}
	_, err := n.Propose(n.ctx, state.Proposal{Actor: "system", Command: &clusterv1.MoveMember{Name: m.Name, Id: m.ID,
		Address: n.cfg.Advertise, Region: n.cfg.Region, Zone: n.cfg.Zone}})
	if err != nil {
		n.cfg.Logger.Warn("failed to record the new address of this controller; trying again", "error", err)
	}
	return err == nil
}

// announceToPeers pings the configured peers. This is needed if all controllers moved and no recorded address works.
func (n *Node) announceToPeers() {
	ctx, cancel := context.WithTimeout(n.ctx, 5*time.Second)
	defer cancel()
	var wg sync.WaitGroup
	for _, address := range n.cfg.Peers {
		if address == n.cfg.Advertise {
			continue
		}
		wg.Go(func() {
			conn, err := n.trans.Client(address)
			if err == nil {
				defer conn.Close()
				_, err = clusterv1.NewClusterServiceClient(conn).Ping(ctx, &clusterv1.PingRequest{Address: n.cfg.Advertise})
			}
			if err != nil {
				n.cfg.Logger.Debug("failed to announce the new address", "peer", address, "error", err)
			}
		})
	}
	wg.Wait()
}
