package rotation

import (
	"maps"
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// This file decides which members close which connections. It is pure, and README.md argues the stages.

const (
	// maxPairwiseRing is the largest ring that closes all its connections pair by pair within half an hour.
	maxPairwiseRing = 40
	// maxSweptRacks is the most racks that are swept against each other within half an hour.
	maxSweptRacks = 24
)

// closingState is how far a member has come with its connections.
type closingState struct {
	followsOrders, isUncuttable bool
	// encryption is internode_encryption. listen may differ from the address in gossip.
	encryption string
	listen     netip.Addr

	// stage is that of the newest request in this phase.
	stage                                    ring.LinkStage
	isDone, hasFailed, hasLapsed, cannotDial bool
}

// A rack is named with its data centre.
type rack string

func (m Member) rack() rack { return rack(m.Datacenter + "/" + m.Rack) }

// sweepsByRack reports whether an emergency closes connections so that no query loses two replicas.
func (v View) sweepsByRack() bool {
	return v.RackWidth > 1 && (v.Racks <= maxSweptRacks || !v.relaxes(relaxWidth))
}

// sweepsAtOnce reports whether an emergency gives that up, because no safe way is fast enough.
func (v View) sweepsAtOnce() bool {
	return !v.sweepsByRack() && v.relaxes(relaxWidth) && len(v.Members) > maxPairwiseRing
}

// sweepsPairwise reports whether a member of an emergency closes its connections one peer at a time.
func (v View) sweepsPairwise(m Member) bool {
	return !m.closing.followsOrders || !v.sweepsByRack() && !v.sweepsAtOnce()
}

// needsSweep reports whether an emergency has yet to close a member's connections from before the retire. The count alone does not
// show that, because it may be older than the member's last reload.
//
// The sweep follows the retire, because an intruder can replace a closed connection while any node still trusts the old CA.
func (v View) needsSweep(m Member) bool {
	isWaived := v.LinksAccepted || v.ByRestart || m.closing.isUncuttable
	isSwept := m.closing.isDone && m.OldLinks == 0
	return v.SweepsLast && !isWaived && !isSwept
}

// dueStage returns the next stage of a member that has no open request.
func (v View) dueStage(m Member) (_ ring.LinkStage, isDue bool) {
	canClose := m.Links == "" && m.Active && m.Up
	switch {
	case m.OldLinks < 0 || !canClose:
		return 0, false
	case v.Phase == phases.Retire:
		return v.nextSweepStage(m), v.needsSweep(m)
	case !m.closing.followsOrders:
		return ring.PeerByPeer, m.OldLinks > 0
	}
	return ring.Redial, m.OldLinks > 0 && !m.Redialled
}

func (v View) nextSweepStage(m Member) ring.LinkStage {
	stage := m.closing.stage
	switch {
	case v.sweepsPairwise(m):
		return ring.PeerByPeer
	case v.sweepsAtOnce():
		return ring.Remaining
	case m.closing.isDone:
		stage++
	}
	return min(max(stage, ring.WithinRack), ring.Remaining)
}

// nextToClose returns the members to ask now. A stage begins when the previous one has ended on all members. In each stage of a
// sweep, a coordinator loses the messages of one replica. If two stages overlapped, it could lose those of two, and so its quorum.
func nextToClose(v View) (ring.LinkStage, []Member) {
	var open []Member
	due := map[ring.LinkStage][]Member{}
	for _, m := range v.Members {
		stage, isDue := v.dueStage(m)
		switch {
		case m.closing.cannotDial && m.isGated(): // each further cut might cost it another peer
			return 0, nil
		case m.Cycling:
			open = append(open, m)
		case isDue:
			due[stage] = append(due[stage], m)
		}
	}

	switch {
	case len(due[ring.Redial]) > 0:
		return ring.Redial, v.nextToRedial(due[ring.Redial], open)
	case len(open) > 0:
		return 0, nil
	case len(due) == 1 && len(due[ring.PeerByPeer]) > 0:
		return ring.PeerByPeer, due[ring.PeerByPeer][:1]
	case len(due[ring.WithinRack]) > 0:
		return ring.WithinRack, due[ring.WithinRack]
	case len(due[ring.BetweenRacks]) > 0:
		return ring.BetweenRacks, inRackOf(due[ring.BetweenRacks][0], due[ring.BetweenRacks])
	}
	return ring.Remaining, due[ring.Remaining]
}

// nextToRedial lets members of one rack redial together, but never more than have done it.
func (v View) nextToRedial(due, open []Member) []Member {
	redialled := 0
	for _, m := range v.Members {
		if m.Redialled {
			redialled++
		}
	}

	width := min(v.redialWidth(), max(redialled, 1))
	isOtherStage := func(m Member) bool { return m.closing.stage != ring.Redial }
	if 2*len(open) > width || slices.ContainsFunc(open, isOtherStage) {
		return nil
	}

	due = inRackOf(slices.Concat(open, due[:1])[0], due)
	return due[:min(len(due), width-len(open))]
}

func (v View) redialWidth() int {
	if v.sweepsAtOnce() {
		return max(v.RackWidth, ring.RackWidth)
	}
	return max(v.RackWidth, 1)
}

func inRackOf(one Member, all []Member) []Member {
	return slices.DeleteFunc(slices.Clone(all), func(m Member) bool { return m.rack() != one.rack() })
}

// ordersFor returns what an agent is told for a stage.
func (v View) ordersFor(m Member, stage ring.LinkStage, racks map[rack][][]byte) *agentv1.LinkOrders {
	o := &agentv1.LinkOrders{Method: agentv1.LinkMethod_LINK_METHOD_SWEEP, Urgent: v.Emergency}
	add := func(addresses [][]byte) { o.Groups = append(o.Groups, &agentv1.PeerGroup{Addresses: addresses}) }

	switch stage {
	case ring.Redial:
		o.Method = agentv1.LinkMethod_LINK_METHOD_REDIAL
		for _, peer := range v.peersToRedial(m) {
			add(peer.addresses())
		}
	case ring.WithinRack:
		add(racks[m.rack()])
	case ring.BetweenRacks:
		for _, name := range slices.Sorted(maps.Keys(racks)) {
			if name != m.rack() {
				add(racks[name])
			}
		}
	}
	return o
}

// peersToRedial returns one peer of each data centre to which m has an encrypted link. It prefers other racks, because the members
// of its own redial at the same time.
func (v View) peersToRedial(m Member) (peers []Member) {
	byDatacenter := map[string][]*Member{}
	for i := range v.Members {
		p := &v.Members[i]
		isServing := p.Up && p.State == "normal" && p.Address != ""
		if isServing && p.Node != m.Node && m.encryptsTo(*p) {
			byDatacenter[p.Datacenter] = append(byDatacenter[p.Datacenter], p)
		}
	}

	position := slices.IndexFunc(v.Members, func(p Member) bool { return p.Node == m.Node })
	for _, name := range slices.Sorted(maps.Keys(byDatacenter)) {
		all := byDatacenter[name]
		if others := slices.DeleteFunc(slices.Clone(all), func(p *Member) bool { return p.rack() == m.rack() }); len(others) > 0 {
			all = others
		}
		peers = append(peers, *all[position%len(all)])
	}
	return peers
}

func (m Member) encryptsTo(peer Member) bool {
	switch m.closing.encryption {
	case "none":
		return false
	case "dc":
		return peer.Datacenter != m.Datacenter
	case "rack":
		return peer.rack() != m.rack()
	}
	return true
}

// addresses returns the address in gossip first. With prefer_local, peers dial the listen address instead.
func (m Member) addresses() (all [][]byte) {
	gossip, err := netip.ParseAddr(m.Address)
	if err == nil {
		all = append(all, gossip.AsSlice())
	}
	if listen := m.closing.listen; listen.IsValid() && !listen.IsUnspecified() && listen != gossip {
		all = append(all, listen.AsSlice())
	}
	return all
}

func addressesByRack(members []Member) map[rack][][]byte {
	racks := map[rack][][]byte{}
	for _, m := range members {
		racks[m.rack()] = append(racks[m.rack()], m.addresses()...)
	}
	return racks
}
