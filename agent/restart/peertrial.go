package restart

import (
	"crypto/rand"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// A peerTrial is the result of moving a copy of cassandra.yaml to the peer CA.
type peerTrial struct {
	inst    *cassandra.Instance
	problem string
}

// WhyNoPeerStores says why the edit that moves a node with TLS to the peer CA would fail, or returns "".
func (r *Runner) WhyNoPeerStores() string {
	if r.peerTrial.inst != r.inst {
		r.peerTrial = peerTrial{r.inst, describe(r.tryPeerStores())}
	}
	return r.peerTrial.problem
}

func (r *Runner) tryPeerStores() error {
	data, want, err := r.readConfig()
	wouldMove := err == nil && want.Internode.AcceptsTLS() && want.Internode.Peers == nodeconfig.NoPeerCA
	if !wouldMove {
		return nil // check names an unreadable file, and tries the first stores
	}

	want.Internode.Peers = nodeconfig.OnlyPeerCA
	_, err = r.Site.edited(data, want, rand.Text())
	if !r.Site.ManageYAML && !fault.HasReason(err, blockerCode) { // an operator can make any edit
		return nil
	}
	return err
}
