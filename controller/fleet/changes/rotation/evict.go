package rotation

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/removal"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// This file ends an automatic rotation: each member closes the connections that a former peer may hold, and no others.

// maxGroup is the bound of agentv1.PeerGroup.
const maxGroup = 2000

// evictOrEnd asks the members of one rack at a time. Behind NAT, the connections of members look like those of strangers, and a query
// must not lose the messages of two replicas. It is pure.
func evictOrEnd(v View) Decision {
	var reasons []Reason
	var due []Member
	isBusy := false
	for _, m := range v.Members {
		if !v.needsEviction(m) {
			continue
		}

		r, mayAsk := m.explainEviction()
		if mayAsk {
			due = append(due, m)
		}
		reasons, isBusy = append(reasons, r), isBusy || m.Cycling
	}

	switch {
	case len(reasons) == 0:
		return Decision{Action: Enter, Next: phases.Done}
	case isBusy || len(due) == 0:
		return Decision{Action: Wait, Reasons: reasons}
	}

	due = inRackOf(due[0], due)
	return Decision{Action: Cycle, Stage: ring.Strangers, Nodes: due[:min(len(due), v.redialWidth())], Reasons: reasons}
}

// needsEviction does not trust a count of zero, which may be older than the member's last reload.
func (v View) needsEviction(m Member) bool {
	isWaived := v.LinksAccepted || v.ByRestart
	isEvicted := m.closing.isDone && m.closing.stage == ring.Strangers
	return m.isGated() && !isWaived && !isEvicted
}

// explainEviction says why a member's connections are still in doubt, and whether it can be asked to close them now.
func (m Member) explainEviction() (r Reason, mayAsk bool) {
	r = *m.reason(cause.Cause{Code: cause.Strangers})
	r.Code = "strangers"

	switch why := &r.Cause; {
	case m.OldLinks < 0:
		r.Obstacle, why.Code, why.Detail = linksFailed, cause.StrangersUnknown, m.Links
	case m.Cycling && m.Links != "":
		why.Case, why.Detail = cause.MayStream, m.Links
	case m.Cycling:
	case m.closing.hasFailed && !m.closing.hasLapsed:
		r.Obstacle, why.Code, why.Detail = linksFailed, cause.StrangersStay, m.Links
	default:
		mayAsk = true
	}
	return r, mayAsk
}

// evictionOrders lists the addresses whose connections stay: those of the members. An address that a former peer has used is left out
// even if a member has it too, because a copy of the key works from there. That member then connects again.
func (s *viewLoader) evictionOrders(v View) (*agentv1.LinkOrders, error) {
	links, err := s.loadLinks()
	if err != nil {
		return nil, fmt.Errorf("read the connections of %s: %w", s.r.cluster, err)
	}
	former, err := peers.Former(s.ctx, s.q, s.r.cluster, s.now)
	if err != nil {
		return nil, err
	}

	statuses, err := storeupdate.NodeStatuses(s.ctx, s.q, s.r.cluster, s.now)
	if err != nil {
		return nil, fmt.Errorf("read the nodes of %s: %w", s.r.cluster, err)
	}

	var suspects []string
	for _, p := range former {
		if isSuspect(p, storeupdate.StatusOf(statuses, p.Node)) {
			suspects = append(suspects, p.Node)
		}
	}

	o := &agentv1.LinkOrders{Method: agentv1.LinkMethod_LINK_METHOD_EVICT, Urgent: v.waives(relaxStreams)}
	for some := range slices.Chunk(keptAddresses(v.Members, links, suspects), maxGroup) {
		o.Groups = append(o.Groups, &agentv1.PeerGroup{Addresses: some})
	}
	return o, nil
}

// isSuspect reports whether the addresses that a node has reported may be those of a former peer, and not of its successor.
func isSuspect(p peers.FormerPeer, n *storeupdate.NodeStatus) bool {
	return p.Why == removal.Stolen || n != nil && n.Agent == fleetdb.Revoked
}

// keptAddresses takes the full names of the suspects. It is pure.
func keptAddresses(members []Member, links map[string]ring.NodeLinks, suspects []string) (out [][]byte) {
	gossip := map[string]string{}
	kept := map[netip.Addr]bool{}
	for _, m := range members {
		gossip[m.Node] = m.Address
		for _, address := range addressesOf(m.Address, links[m.Node]) {
			kept[address] = true
		}
	}

	for _, node := range suspects {
		for _, address := range addressesOf(gossip[node], links[node]) {
			delete(kept, address)
		}
	}

	for _, address := range slices.SortedFunc(maps.Keys(kept), netip.Addr.Compare) {
		out = append(out, address.AsSlice())
	}
	return out
}

// addressesOf returns where a node listens, and from where it dials.
func addressesOf(gossip string, l ring.NodeLinks) (all []netip.Addr) {
	for _, text := range append([]string{gossip, l.Listen.String()}, l.Sources...) {
		if address, err := netip.ParseAddr(text); err == nil && !address.IsUnspecified() {
			all = append(all, address.Unmap())
		}
	}
	return all
}
