package rotation

import (
	"fmt"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// exceptLinks names the exception that accepts internode connections from before the new leaves.
const exceptLinks = "links"

// loadLinks returns each node's internode connections from before the new leaves, by full node name.
func (s *viewLoader) loadLinks() (map[string]ring.NodeLinks, error) {
	list, err := ring.Links(s.ctx, s.q, s.r.cluster)
	out := map[string]ring.NodeLinks{}
	for _, l := range list {
		out[l.Node] = l
	}
	return out, err
}

// setOldLinks fills in OldLinks, Links and Cycling.
func (m *Member) setOldLinks(all map[string]ring.NodeLinks, now time.Time) {
	l, ok := all[m.Node]
	m.closing.isUncuttable = l.Uncuttable != ""

	switch {
	case !ok:
		m.OldLinks, m.Links = -1, "nobody tells of them"
	case l.Unseen != "":
		m.OldLinks, m.Links = -1, l.Unseen
	case l.Old > 0:
		m.OldLinks, m.Links = int(l.Old), l.Uncuttable
		switch {
		case l.Request == nil:
		case l.Cycled < l.Request.Generation:
			m.Cycling, m.Links = now.Before(l.Request.Until), l.WaitsFor
		case l.Result != "done":
			m.Links = l.Detail // the node tried and failed, so an operator must act
		}
	}
}

// addStages adds what the stages need.
func (s *viewLoader) addStages(v *View) error {
	links, err := s.loadLinks()
	if err != nil {
		return fmt.Errorf("read the connections of %s: %w", s.r.cluster, err)
	}
	v.RackWidth = s.rackWidth()

	s.setStages(v, links)
	return nil
}

// setStages is pure.
func (s *viewLoader) setStages(v *View, links map[string]ring.NodeLinks) {
	racks, ports := map[rack]bool{}, map[uint32]bool{}
	for _, m := range v.Members {
		if racks[m.rack()] = true; m.Node != "" {
			ports[links[m.Node].Port] = true
		}
	}
	v.Racks, v.SweepsLast = len(racks), v.Emergency

	for i := range v.Members {
		m := &v.Members[i]
		l := links[m.Node]
		if n := storeupdate.StatusOf(s.statuses, m.Node); n != nil {
			m.closing.encryption = n.Internode.GetMode()
		}
		m.closing.followsOrders = m.canFollowOrders(l, len(ports))

		if v.Phase == phases.Retire && l.Open(s.now) { // a sweep also asks members that report no old connection
			m.Cycling = true
		}
		m.setStage(l, s.r.generation)
	}
}

// canFollowOrders takes the number of different internode ports in the ring.
func (m Member) canFollowOrders(l ring.NodeLinks, ports int) bool {
	switch {
	case !l.FollowsOrders:
		return false
	case ports != 1: // orders name a peer by its address alone
		return false
	case m.closing.encryption == "all":
		return true
	}
	return m.Datacenter != "" && m.Rack != "" // its location tells which peers it reaches over TLS
}

// rackWidth returns how many nodes of a rack hold different data.
func (s *viewLoader) rackWidth() int {
	if s.topology.WhyOneByOne(storeupdate.Placed(s.statuses)) != "" {
		return 1
	}
	return ring.WidthOf(len(s.statuses))
}

// setStage counts only a request since the index at which the phase began.
func (m *Member) setStage(l ring.NodeLinks, phaseBegan uint64) {
	m.closing.listen = l.Listen
	if l.Request == nil || m.OldLinks < 0 {
		return
	}
	if l.Request.Generation < phaseBegan && !m.Cycling {
		m.Links = l.Uncuttable
		return
	}

	isAnswered := l.Cycled >= l.Request.Generation
	m.closing.stage = l.Request.Stage
	m.closing.isDone = isAnswered && l.Result == "done"
	hasGivenUp := isAnswered && l.Result != "done"
	m.closing.hasFailed = hasGivenUp && m.OldLinks > 0
	m.closing.hasLapsed = hasGivenUp && l.Result == "lapsed"
	m.closing.cannotDial = m.closing.hasFailed && l.Result == "not-back"
	m.Redialled = m.closing.isDone
}

// retryLinks withdraws the requests that have failed, so that those members are asked again. An open eviction is withdrawn too,
// because it lacks a new exception.
func (d *decider) retryLinks(v View) {
	for _, m := range v.Members {
		if isEvicting := m.Cycling && m.closing.stage == ring.Strangers; m.closing.hasFailed || isEvicting {
			d.add(&effect{Kind: &resultsv1.RotationEffect_LinkWithdrawal{LinkWithdrawal: m.Node}})
		}
	}
}

// closeLinks asks the members of a decision to close connections, and records that in the timeline.
func (d *decider) closeLinks(v View, next Decision) error {
	if first := next.Nodes[0]; next.Stage == ring.PeerByPeer {
		d.requestPeerByPeer(v, first.Node)
		d.addEvent("%s %s", first.Name, d.in.Sentence("closes the connections that use previous certificates, one peer at a time",
			"ends its connections from before the swap, one peer after the other"))
		return nil
	}

	racks := addressesByRack(v.Members)
	ordersFor := func(m Member) *agentv1.LinkOrders { return v.ordersFor(m, next.Stage, racks) }
	if next.Stage == ring.Strangers {
		orders, err := d.loader().evictionOrders(v)
		if err != nil {
			return err
		}
		ordersFor = func(Member) *agentv1.LinkOrders { return orders }
	}

	var names []string
	for _, m := range next.Nodes {
		d.orderLinkStage(m.Node, next.Stage, ordersFor(m))
		names = append(names, m.Name)
	}
	d.addEvent("%s: %s", stageTitles[next.Stage], strings.Join(few.Items(names, 3), ", "))
	return nil
}

// requestPeerByPeer asks a node to close all its old connections. Its agent waits for streams unless the request is urgent.
func (d *decider) requestPeerByPeer(v View, node string) {
	if v.Emergency && v.waives(relaxStreams) {
		d.orderLinkStage(node, ring.PeerByPeer, &agentv1.LinkOrders{Urgent: true})
		return
	}
	d.add(&effect{Kind: &resultsv1.RotationEffect_LinkCycle_{LinkCycle: &resultsv1.RotationEffect_LinkCycle{Node: node, Reason: shortName(d.r.name)}}})
}

var stageTitles = map[ring.LinkStage]string{
	ring.Redial:       "dialling a peer in each data centre under the new CA",
	ring.WithinRack:   "closing the old connections within each rack",
	ring.BetweenRacks: "closing the old connections with other racks",
	ring.Remaining:    "closing all remaining old connections",
	ring.Strangers:    "closing the connections of non-members",
}
