package ring

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/topology"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Membership lists the members of a ring as its nodes report them, enrolled or not, up or down.
type Membership struct {
	// Witnesses are the nodes whose views count, by full name.
	Witnesses []string `json:"witnesses"`
	// Members lists every member that any witness sees, sorted by host ID.
	Members []Member `json:"members"`
	// Doubts explain why the list is unreliable. If there are none, at least two nodes agree, or the ring has one node.
	Doubts []Doubt `json:"doubts,omitempty"`
	// Coordinators are enrolled nodes that own no token, so no witness lists them. They still connect to every member
	// and must trust what the ring trusts. Only their agents know whether they are up.
	Coordinators []Member `json:"-"`
}

// Member is a member of the ring, with the matching CSM node.
type Member struct {
	HostID  string `json:"hostId"`
	Address string `json:"address"`
	// Up is true if at least one witness sees the member up and none sees it down.
	Up    bool   `json:"up"`
	State string `json:"state" enum:"normal,joining,leaving,moving,unknown"`
	// Node is the node's full name, or empty if CSM does not know the member. Incarnation belongs to that node.
	Node        string `json:"node,omitempty"`
	Incarnation uint64 `json:"incarnation,omitempty"`
	// Active is true if the agent is active and in mode manage.
	Active bool `json:"active"`
	// Version is the Cassandra version that the agent reported.
	Version    string `json:"version,omitempty"`
	Datacenter string `json:"datacenter,omitempty"`
	Rack       string `json:"rack,omitempty"`
}

// Doubt is one reason why the membership is uncertain.
type Doubt struct {
	// Code is no-views, few-views, views-differ or two-of-one.
	Code  string
	Cause cause.Cause
}

// Of returns the members of a cluster's ring as its nodes report them. If the views that count disagree about a member,
// Of lists the member and adds a Doubt. Both Apply and readers may call it.
//
// In a derived.Excerpt, Members holds only the nodes of the excerpt and the members without a node, and Witnesses is empty.
func Of(ctx context.Context, q state.Querier, cluster string) (Membership, error) {
	all, err := membershipOf(ctx, q, cluster)
	if err != nil {
		return Membership{}, err
	}
	r := Membership{Doubts: slices.Clone(all.Doubts), Coordinators: slices.Clone(all.Coordinators)}
	nodes, only := derived.Excerpted(q)
	if !only {
		r.Witnesses, r.Members = slices.Clone(all.Witnesses), slices.Clone(all.Members)
		return r, nil
	}
	positions := slices.Clone(all.byNode[""])
	for _, node := range nodes {
		positions = append(positions, all.byNode[node]...)
	}
	slices.Sort(positions)
	for _, i := range slices.Compact(positions) {
		r.Members = append(r.Members, all.Members[i])
	}
	return r, nil
}

// indexedMembership adds each node's positions in Members. Members without a node are under "".
type indexedMembership struct {
	Membership
	byNode map[string][]int
}

// membershipOf returns the membership of the whole ring. Caching it pays off, because a move changes no view.
func membershipOf(ctx context.Context, q state.Querier, cluster string) (indexedMembership, error) {
	return derived.Summary[indexedMembership]{Name: "membership", From: []derived.Source{viewRows, enrolledNodes},
		Build: func(ctx context.Context, q state.Querier) (r indexedMembership, err error) {
			views, err := Views(ctx, q, cluster)
			if err != nil {
				return r, err
			}
			known, err := enrolledNodes.Of(ctx, q, cluster)
			if err != nil {
				return r, err
			}
			r.Membership, r.byNode = ringFrom(views, known), make(map[string][]int, len(known))
			r.Coordinators = findCoordinators(views, known)
			for i, m := range r.Members {
				r.byNode[m.Node] = append(r.byNode[m.Node], i)
			}
			return r, nil
		}}.Of(ctx, q, cluster)
}

// enrolledNode is a node that CSM knows, with the host ID that it last reported.
type enrolledNode struct {
	name, hostID, version, dc, rack string
	incarnation                     uint64
	active                          bool
	addresses                       topology.Addresses
}

var enrolledNodes = derived.List[enrolledNode]{Name: "enrolled", Read: readEnrolled, Child: func(e *enrolledNode) string { return e.name },
	From: map[string]string{"nodes": "name", "agents": "node", "ring_seen": "node"}}

func readEnrolled(ctx context.Context, q state.Querier, first, last string) ([]enrolledNode, error) {
	rows, err := q.QueryContext(ctx,
		`SELECT n.name, n.incarnation, g.state = 'active' AND g.mode = ?, s.host_id, n.instance FROM nodes n JOIN agents g ON g.uid = n.uid AND g.incarnation = n.incarnation
		JOIN ring_seen s ON s.node = n.name AND s.incarnation = n.incarnation WHERE n.name BETWEEN ? AND ? ORDER BY n.name`,
		int(agentv1.Mode_MODE_MANAGE), first, last)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var out []enrolledNode
	for rows.Next() {
		var e enrolledNode
		var b []byte
		if err := rows.Scan(&e.name, &e.incarnation, &e.active, &e.hostID, &b); err != nil {
			return nil, err
		}
		var i agentv1.InstanceFacts
		if err := proto.Unmarshal(b, &i); err != nil {
			return nil, fault.Wrap(err, fault.Internal, "bad-row", "facts of %s cannot be read", e.name)
		}
		e.version, e.dc, e.rack, e.addresses = i.CassandraVersion, i.Datacenter, i.Rack, addressesOf(&i)
		out = append(out, e)
	}
	return out, rows.Err()
}

// ringFrom joins the witnesses' views with the enrolled nodes. It is pure.
func ringFrom(views []View, known []enrolledNode) Membership {
	var r Membership
	seen := make(map[string]netip.Addr, len(views))
	sights := groupViews(views)
	for _, s := range sights {
		r.Witnesses = append(r.Witnesses, s.nodes...)
	}
	for _, s := range sights.rosters() {
		for _, m := range s.members {
			seen[m.HostID] = m.Address
		}
	}
	slices.Sort(r.Witnesses)
	if len(r.Witnesses) == 0 {
		r.Doubts = append(r.Doubts, Doubt{"no-views", whyNoViews(views)})
		return r
	}
	if len(r.Witnesses) < min(2, len(seen)) {
		r.Doubts = append(r.Doubts,
			Doubt{"few-views", cause.Cause{Code: cause.OneRingReport, Others: shortNameList(r.Witnesses), Of: len(seen)}})
	}
	r.Members = slices.Grow(r.Members, len(seen))
	byID := make(map[string][]enrolledNode, len(known))
	for _, e := range known {
		byID[e.hostID] = append(byID[e.hostID], e)
	}
	isWell, _ := sights.agreement()
	for _, id := range slices.Sorted(maps.Keys(seen)) {
		deciding := sights
		if isWell(id) { // two views have a node besides the member, and the others say the same
			deciding = sights[:min(len(sights), 2)]
		}

		m, doubts := memberFrom(Member{HostID: id, Address: seen[id].String()}, len(seen), deciding, byID[id])
		r.Members = append(r.Members, m)
		r.Doubts = append(r.Doubts, doubts...)
	}
	return r
}

// whyNoViews quotes only the first node's error.
func whyNoViews(views []View) cause.Cause {
	failed := slices.DeleteFunc(slices.Clone(views), func(v View) bool { return v.failed == "" })
	if len(failed) == 0 {
		return cause.Cause{Code: cause.NoRingReport}
	}
	return cause.Cause{Code: cause.RingUnlisted, Count: len(failed), Node: failed[0].Node, Detail: failed[0].failed}
}

// memberFrom completes a member from the witnesses' views. known are the nodes that claim its host ID.
func memberFrom(m Member, size int, sights viewGroups, known []enrolledNode) (Member, []Doubt) {
	var doubts []Doubt
	var twins []string
	for _, e := range known {
		twins = append(twins, e.name)
		m.Node, m.Incarnation, m.Active, m.Version, m.Datacenter, m.Rack = e.name, e.incarnation, e.active, e.version, e.dc, e.rack
	}
	if len(twins) > 1 {
		doubts = append(doubts, Doubt{"two-of-one", cause.Cause{Code: cause.SameHostID, Others: shortNameList(twins), Name: m.HostID}})
	}
	see, lack := sights.splitByMember(m.HostID, m.Node)
	if len(lack) > 0 && len(see) > 0 {
		doubts = append(doubts,
			Doubt{"views-differ", cause.Cause{Code: cause.ViewsDiffer, Name: m.HostID, Node: m.Address, Others: shortNameList(see), Detail: shortNameList(lack)}})
	}
	if size > 1 && len(see) == 0 {
		doubts = append(doubts, Doubt{"few-views", cause.Cause{Code: cause.MemberUnconfirmed, Node: cmp.Or(m.Node, m.Address)}})
	}
	m.Up, m.State = worstStatus(sights, m, size)
	return m, doubts
}

// worstStatus returns the worst status that any witness reports for a member: one report of down or unsettled is enough. A
// member's own view counts only in a ring of one.
func worstStatus(sights viewGroups, m Member, size int) (up bool, st string) {
	st = "unknown"
	asked := 0
	for _, v := range sights {
		x, ok := v.byID[m.HostID]
		if !ok || size > 1 && !v.hasNodeBesides(m.Node) {
			continue
		}
		up = x.Up && (asked == 0 || up)
		if s := ringStateName(x.state); asked == 0 || s != "normal" {
			st = s
		}
		asked++
	}
	return up, st
}

func ringStateName(s agentv1.RingState) string {
	switch s {
	case agentv1.RingState_RING_STATE_NORMAL:
		return "normal"
	case agentv1.RingState_RING_STATE_JOINING:
		return "joining"
	case agentv1.RingState_RING_STATE_LEAVING:
		return "leaving"
	case agentv1.RingState_RING_STATE_MOVING:
		return "moving"
	}
	return "unknown"
}

func shortNameList(names []string) string {
	out := make([]string, len(names))
	for i, n := range names {
		out[i] = resource.Short(n)
	}
	return strings.Join(out, ", ")
}
