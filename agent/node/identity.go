package node

import (
	"net/netip"

	"github.com/cassandra-security-manager/csm/agent/state"
	"github.com/cassandra-security-manager/csm/shared/identity"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// nodeIdentity is the SPIFFE ID in the certificates that CSM gives the agent's Cassandra. It is empty before the agent has joined.
func nodeIdentity(id *state.Identity) string {
	if id == nil {
		return ""
	}
	tenant, cluster := resource.Segment(id.Node, "tenants"), resource.Segment(id.Node, "clusters")
	return identity.NodeID(id.TrustDomain, tenant, cluster, resource.Last(id.Node)).String()
}

// memberAddresses returns the addresses from the last listing of the ring.
func (n *Node) memberAddresses() (out []netip.Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, m := range n.ring.view.GetMembers() {
		if a, ok := netip.AddrFromSlice(m.Address); ok {
			out = append(out, a.Unmap())
		}
	}
	return out
}
