package consensus

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
)

// watchForRecovery asks the members that do not answer pings whether the system was recovered without this controller. No member
// has answered at the start, so it asks them all before an election can succeed.
func (n *Node) watchForRecovery() {
	var inquiries sync.WaitGroup
	defer inquiries.Wait()

	every := time.NewTicker(probeEvery)
	defer every.Stop()
	for n.superseded.Load() == nil {
		for _, m := range n.view().Peers() {
			if !n.contacts.fresh(m.ID) {
				inquiries.Go(func() { n.inquire(m.Address) }) // a silent address must not delay the others
			}
		}

		select {
		case <-every.C:
		case <-n.ctx.Done():
			return
		}
	}
}

func (n *Node) view() former.View {
	era, all := n.dir.eraAndMembers()
	return former.View{SystemID: n.cfg.ClusterID, Self: n.cfg.Identity.Key, EraIndex: era.Index, Members: all}
}

// inquire stops this controller if the server at an address has a valid proof.
func (n *Node) inquire(address string) {
	a, _, err := former.Ask(n.ctx, n.trans, address, former.Question{})
	if err != nil || a.Proof == nil { // the pings report a member that does not answer
		return
	}

	view := n.view()
	signer, err := view.Verify(a.Proof)
	if err != nil {
		n.cfg.Logger.Debug("ignored a proof of a recovery", "address", address, "error", err)
		return
	}
	if n.isRemovedByPeers(view, signer) {
		n.cfg.Logger.Warn("ignored the proof of a recovery by a controller that was removed", "signer", signer.Name)
		return
	}
	if n.ctx.Err() != nil { // the peers had no time to answer
		return
	}

	stop := &former.Stop{Controller: n.cfg.Name, RecoveredBy: signer.Name, Proof: *a.Proof}
	for _, m := range view.Peers() {
		stop.Addresses = append(stop.Addresses, m.Address)
	}
	n.leaveQuorum(stop)
}

// isRemovedByPeers reports whether another member knows that the signer was removed. Our own table may be older than that removal.
func (n *Node) isRemovedByPeers(view former.View, signer Member) bool {
	var removed atomic.Bool
	var asked sync.WaitGroup
	for _, m := range slices.DeleteFunc(view.Peers(), func(m Member) bool { return m.Key == signer.Key }) {
		asked.Go(func() {
			a, key, err := former.Ask(n.ctx, n.trans, m.Address, former.Question{Signer: signer.Key[:]})
			if err != nil || key != m.Key {
				return
			}
			if a.SignerRemoved {
				removed.Store(true)
			}
		})
	}

	asked.Wait()
	return removed.Load()
}

// leaveQuorum ends this controller's votes and writes at once. Its peers' pings then fail, so they ask for the proof.
func (n *Node) leaveQuorum(stop *former.Stop) {
	if !n.superseded.CompareAndSwap(nil, stop) {
		return
	}

	shutdown := n.raft.Shutdown()
	n.grpc.Stop()
	if n.cfg.Superseded != nil {
		n.cfg.Superseded(*stop)
	}

	if err := shutdown.Error(); err != nil {
		n.cfg.Logger.Warn("failed to shut raft down", "error", err)
	}
}
