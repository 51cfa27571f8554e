package install

import (
	"context"
	"net/netip"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// identityAccepted offers the new certificate to the internode port of every member, if it changes the node's SPIFFE identity.
//
// MutualTlsInternodeAuthenticator reads trusted_peer_identities only at start, so cassandra.yaml proves nothing. The proof after
// the reload proves nothing either: there a neighbour presents its own certificate, and open links survive a reload.
func (t *transaction) identityAccepted(ctx context.Context) error {
	inst := t.site.Instance
	if !inst.ChecksPeerIdentity() || t.site.Store.Name == cassandra.StoreClient || !t.running || t.old.key == nil {
		return nil
	}
	id := cassandra.PeerIdentity(t.new.key.Leaf())
	if id == cassandra.PeerIdentity(t.old.key.Leaf()) {
		return nil
	}
	if !t.plan.IsRingListed {
		return fault.New(fault.Unavailable, "ring-unknown",
			"the agent cannot list the ring, so it cannot check that every node trusts %s", id).
			Do("check that `nodetool status` works for the agent: `csm-agent doctor`")
	}
	ports := []cassandra.Port{inst.InternodePort()}
	for _, p := range t.plan.Peers {
		ports = append(ports, cassandra.Port{Kind: ports[0].Kind, Address: p.Dial.Addr(), Port: p.Dial.Port()})
	}
	for _, port := range ports {
		r, err := t.probe(ctx, port, t.new, [32]byte{})
		if err != nil {
			return err
		}
		if r.Verdict != agentv1.Verdict_VERDICT_ACCEPTED {
			return fault.New(fault.Refused, "identity-not-trusted", "%s does not accept a certificate with the identity %s: %s",
				netip.AddrPortFrom(port.Address, port.Port), id, r.Detail).
				Do("add the identity to trusted_peer_identities on every node, restart them one by one, and wait until all are up; nothing was changed")
		}
	}
	return nil
}
