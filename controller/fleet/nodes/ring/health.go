package ring

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// RingHealth is the health of a ring as its members report it.
type RingHealth struct {
	Cluster string `json:"cluster"`
	// HealthSeq is the number of the newest health request, or 0 if there was none.
	HealthSeq uint64 `json:"look"`
	// Asked is the time of that request.
	Asked time.Time `json:"askTime,omitzero"`
	// Members lists every enrolled node and every member of any view, sorted by node and host ID.
	Members []MemberHealth `json:"members"`
	// SingleReplica lists the keyspaces that any node reports as having a single replica.
	SingleReplica []string `json:"singleReplica,omitempty"`
}

// MemberHealth holds what other nodes report about a member, and the operations that its own agent reports.
type MemberHealth struct {
	// Node is the node's full name, or empty if the member is not enrolled.
	Node string `json:"node,omitempty"`
	// HostID and Address come from the ring. They are empty if no node sees the member.
	HostID  string `json:"hostId,omitempty"`
	Address string `json:"address,omitempty"`
	// Witnesses holds reports from other nodes whose views count, sorted by name. It includes every node that reports a
	// problem with this member or probed one of its ranges, and only the most recent few of the rest.
	Witnesses []Witness `json:"witnesses"`
	// Works lists the operations running on the member, as its agent reports them. Unseen explains why they are
	// unknown. HealthSeq and Seen belong to that report.
	Works     []Work    `json:"works,omitempty"`
	Unseen    string    `json:"unseen,omitempty"`
	HealthSeq uint64    `json:"look"`
	Seen      time.Time `json:"seenTime,omitzero"`
	// Outside is true if the node is enrolled but not a member: it left the ring or never owned a token. Gates do not
	// wait for it.
	Outside bool `json:"-"`

	// hints belong to the same report as Works.
	hints *agentv1.Hints
}

// Work is an operation that must not be interrupted.
type Work struct {
	// Kind is stream, repair, bootstrap, decommission, move or drain.
	Kind   string `json:"kind"`
	Detail string `json:"detail,omitempty"`
	// participants are the addresses that take part in a repair, if its coordinator has named them.
	participants []string
}

// Witness is another node's report about a member.
type Witness struct {
	Node string `json:"node"`
	// Lacks is true if the witness does not see the member. Otherwise Up and State come from its gossip.
	Lacks bool   `json:"lacks,omitempty"`
	Up    bool   `json:"up"`
	State string `json:"state,omitempty" enum:"normal,joining,leaving,moving,unknown"`
	// HealthSeq and Seen belong to the witness's newest health report. They are zero if it never sent one.
	HealthSeq uint64    `json:"look"`
	Seen      time.Time `json:"seenTime,omitzero"`
	// Probe is the witness's read of one of this member's ranges, or nil. Unprobed explains why the witness could not
	// read any range.
	Probe    *RangeProbe `json:"probe,omitempty"`
	Unprobed string      `json:"unprobed,omitempty"`
}

// RangeProbe is a read of one token of a table for which the member is the first replica.
type RangeProbe struct {
	Table   string        `json:"table"`
	Token   int64         `json:"token,string"`
	Answers []ProbeAnswer `json:"answers"`
}

// ProbeAnswer is the result of a RangeProbe at one consistency level.
type ProbeAnswer struct {
	Consistency string `json:"consistency"`
	OK          bool   `json:"ok"`
	Error       string `json:"error,omitempty"`
}

// Health returns the health of a cluster's ring. It reads only the state, so it works both inside Apply (with
// a.Context() and a.Querier()) and in a view.
func Health(ctx context.Context, q state.Querier, cluster string) (RingHealth, error) {
	h := RingHealth{Cluster: cluster}
	var asked int64
	if _, err := state.Found(q.QueryRowContext(ctx, `SELECT look, asked_ms FROM ring_looks WHERE cluster = ?`, cluster).
		Scan(&h.HealthSeq, &asked)); err != nil {
		return h, err
	}
	h.Asked = state.Time(asked)
	all, err := healthReportsOf(ctx, q, cluster)
	if err != nil {
		return h, err
	}
	if h.Members, err = membersHealth(ctx, q, cluster, all); err != nil {
		return h, err
	}
	for _, t := range all {
		if t.counts {
			h.SingleReplica = append(h.SingleReplica, t.facts.SingleReplica...)
		}
	}
	slices.Sort(h.SingleReplica)
	h.SingleReplica = slices.Compact(h.SingleReplica)
	return h, nil
}

// membersHealth joins the views of a cluster's nodes with the given health reports.
func membersHealth(ctx context.Context, q state.Querier, cluster string, all map[string]healthReport) ([]MemberHealth, error) {
	views, err := Views(ctx, q, cluster)
	if err != nil {
		return nil, err
	}
	enrolled, left, err := joinedIn(ctx, q, cluster)
	if err != nil {
		return nil, err
	}
	members, tell := membersOf(views, enrolled), indexWitnesses(views, all)
	if len(tell.groups) > manyViews {
		tell.mergeViews()
	}

	for i := range members {
		m := &members[i]
		m.Witnesses = tell.witnessesOf(*m)
		m.Outside = left.isOutside(*m)
		if own := all[m.Node]; own.counts {
			m.Works, m.Unseen, m.HealthSeq, m.Seen = worksOf(own.facts), own.facts.WorksUnseen, own.seq, own.seen
			m.hints = own.facts.Hints
		} else if m.Node != "" {
			m.Unseen = "its agent has not told, or is not connected"
		}
	}
	return members, nil
}

// membersOf returns the enrolled nodes and all other members of the views that count. It is pure.
func membersOf(views []View, enrolled []string) []MemberHealth {
	byNode, byID := make(map[string]*MemberHealth, len(enrolled)), make(map[string]*MemberHealth, len(enrolled))
	var out []*MemberHealth
	for _, name := range enrolled {
		m := &MemberHealth{Node: name}
		byNode[name], out = m, append(out, m)
	}
	for _, v := range views {
		if m := byNode[v.Node]; m != nil && v.hostID != "" {
			m.HostID = v.hostID
			byID[v.hostID] = m
		}
	}
	for _, s := range groupViews(views).rosters() {
		for _, x := range s.members {
			m := byID[x.HostID]
			if m == nil {
				m = &MemberHealth{HostID: x.HostID}
				byID[x.HostID], out = m, append(out, m)
			}
			if m.Address == "" && x.Address.IsValid() {
				m.Address = x.Address.String()
			}
		}
	}
	members := make([]MemberHealth, len(out))
	for i, m := range out {
		members[i] = *m
	}
	slices.SortFunc(members, func(a, b MemberHealth) int {
		return cmp.Or(cmp.Compare(state.Flag(a.Node == ""), state.Flag(b.Node == "")), cmp.Compare(a.Node, b.Node),
			cmp.Compare(a.HostID, b.HostID))
	})
	return members
}

// maxHealthyWitnesses limits how many witnesses of one view are listed if they report no problem with a member. Gates need
// two. Without a limit, a ring of 1,000 nodes would have a million entries.
const maxHealthyWitnesses = 6

// With more than manyViews, that limit applies to all views together.
const manyViews = 4

// witnessIndex finds the witnesses of a member. Its cost per member depends on the reports about that member, not on
// the ring's size.
type witnessIndex struct {
	groups viewGroups
	self   map[string]string // host ID of each node
	// groupOf maps each node to the index of its view in groups.
	groupOf map[string]int
	all     map[string]healthReport
	// newest lists the nodes of each view, most recent report first.
	newest [][]string
	// probed holds the range probes, by the member's host ID and then by the probing node.
	probed map[string]map[string]*agentv1.RangeProbe
	// isWell is nil until mergeViews has set it and newestOfAll.
	isWell      func(hostID string) bool
	newestOfAll []string
}

func indexWitnesses(views []View, all map[string]healthReport) witnessIndex {
	t := witnessIndex{groups: groupViews(views), self: make(map[string]string, len(views)), groupOf: make(map[string]int, len(views)),
		all: all, probed: map[string]map[string]*agentv1.RangeProbe{}}
	for _, v := range views {
		t.self[v.Node] = v.hostID
		x := t.reportOf(v.Node)
		if !v.Counts || !x.counts {
			continue
		}
		for _, p := range x.facts.Probes {
			if id := hostIDText(p.HostId); id != "" {
				if t.probed[id] == nil {
					t.probed[id] = map[string]*agentv1.RangeProbe{}
				}
				t.probed[id][v.Node] = p
			}
		}
	}
	for i, s := range t.groups {
		for _, n := range s.nodes {
			t.groupOf[n] = i
		}
		newest := slices.Clone(s.nodes)
		slices.SortStableFunc(newest, t.compareReports)
		t.newest = append(t.newest, newest)
	}
	return t
}

// compareReports sorts nodes by their reports, most recent first.
func (t witnessIndex) compareReports(a, b string) int {
	x, y := t.reportOf(a), t.reportOf(b)
	return cmp.Or(cmp.Compare(y.seq, x.seq), y.seen.Compare(x.seen))
}

// mergeViews lets the members on which all views agree share their witnesses.
func (t *witnessIndex) mergeViews() {
	for _, nodes := range t.newest {
		t.newestOfAll = append(t.newestOfAll, nodes[:min(len(nodes), maxHealthyWitnesses)]...)
	}
	slices.SortStableFunc(t.newestOfAll, t.compareReports)

	t.newestOfAll = slices.Clip(t.newestOfAll[:min(len(t.newestOfAll), maxHealthyWitnesses)])
	t.isWell, _ = t.groups.agreement()
}

func (t witnessIndex) reportOf(node string) healthReport {
	if x := t.all[node]; x.counts {
		return x
	}
	return healthReport{}
}

// witnessesOf returns the witnesses of a member. It is pure.
func (t witnessIndex) witnessesOf(m MemberHealth) (out []Witness) {
	groups, newest := t.groups, t.newest
	isMerged := t.isWell != nil && t.isWell(m.HostID)
	if isMerged {
		groups, newest = groups[:1], [][]string{t.newestOfAll}
	}

	for i, s := range groups {
		x, sees := s.byID[m.HostID]
		if m.HostID == "" { // a malformed line of the view is not this node
			x, sees = Peer{}, false
		}

		names := newest[i]
		if x.isWell() {
			names = slices.Clip(names[:min(len(names), maxHealthyWitnesses)])
			for node := range t.probed[m.HostID] {
				hasThisView := isMerged || t.groupOf[node] == i
				if hasThisView && !slices.Contains(names, node) {
					names = append(names, node)
				}
			}
		}
		out = slices.Grow(out, len(names))
		for _, node := range names {
			if t.self[node] != m.HostID { // a member is not its own witness
				out = append(out, t.newWitness(node, x, sees))
			}
		}
	}
	if len(out) == 0 {
		return nil
	}
	slices.SortFunc(out, func(a, b Witness) int { return cmp.Compare(a.Node, b.Node) })
	return out
}

func (t witnessIndex) newWitness(node string, x Peer, sees bool) Witness {
	w := Witness{Node: node, Lacks: !sees}
	if sees {
		w.Up, w.State = x.Up, ringStateName(x.state)
	}
	if told := t.reportOf(node); told.counts {
		w.HealthSeq, w.Seen, w.Unprobed = told.seq, told.seen, told.facts.Unprobed
		if p := t.probed[x.HostID][node]; p != nil {
			w.Probe = ProbeOf(p)
		}
	}
	return w
}

func worksOf(h *agentv1.HealthFacts) (out []Work) {
	for _, w := range h.GetWorks() {
		work := Work{Kind: w.Kind, Detail: w.Detail}
		for _, raw := range w.Participants {
			address, _ := netip.AddrFromSlice(raw) // an invalid one matches no member
			work.participants = append(work.participants, address.Unmap().String())
		}
		out = append(out, work)
	}
	return out
}

// ProbeOf converts an agent's range probe for users and gates.
func ProbeOf(p *agentv1.RangeProbe) *RangeProbe {
	out := &RangeProbe{Table: p.Table, Token: p.Token}
	for _, a := range p.Answers {
		out.Answers = append(out.Answers, ProbeAnswer{a.Consistency, a.Ok, a.Error})
	}
	return out
}
