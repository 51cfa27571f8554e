package ring

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// RingHealth is how a ring is, as its members see each other.
type RingHealth struct {
	Cluster string `json:"cluster"`
	// Look is the newest question that was asked; 0 if none was.
	Look uint64 `json:"look"`
	// Asked is when.
	Asked time.Time `json:"askTime,omitzero"`
	// Members are all that somebody sees or that are enrolled, by node and address.
	Members []MemberHealth `json:"members"`
	// SingleReplica are keyspaces with data of one replica, as any node tells.
	SingleReplica []string `json:"singleReplica,omitempty"`
}

// MemberHealth is what is known of one member: what the others say of it, and what its own agent says it is busy with.
type MemberHealth struct {
	// Node is the full name; empty when it is not enrolled.
	Node string `json:"node,omitempty"`
	// HostID and Address are the ring's; empty when nobody sees it.
	HostID  string `json:"hostId,omitempty"`
	Address string `json:"address,omitempty"`
	// Witnesses are other nodes whose view of the ring counts now, by name: all that hold something against this member or
	// have read a range of it, and of the others the few that told last.
	Witnesses []Witness `json:"witnesses"`
	// Works is what is under way on the member as its own agent tells, and Unseen why that is not known. Look and Seen are
	// that answer's.
	Works  []Work    `json:"works,omitempty"`
	Unseen string    `json:"unseen,omitempty"`
	Look   uint64    `json:"look"`
	Seen   time.Time `json:"seenTime,omitzero"`
	// Outside: it is enrolled, and no member as far as anybody can tell: it has left the ring, or never owned a token. Nobody waits for it.
	Outside bool `json:"-"`
}

// Work is something that a node must not be disturbed in.
type Work struct {
	// Kind is stream, repair, bootstrap, decommission, move or drain.
	Kind   string `json:"kind"`
	Detail string `json:"detail,omitempty"`
}

// Witness is what another node says of a member.
type Witness struct {
	Node string `json:"node"`
	// Lacks: it does not see the member at all. Otherwise Up and State are what its gossip says.
	Lacks bool   `json:"lacks,omitempty"`
	Up    bool   `json:"up"`
	State string `json:"state,omitempty" enum:"normal,joining,leaving,moving,unknown"`
	// Look and Seen are of its newest answer; zero if it never told of health.
	Look uint64    `json:"look"`
	Seen time.Time `json:"seenTime,omitzero"`
	// Probe is what it read of a range of this member; nil when it did not read one. Unprobed says why, where it could read
	// none at all.
	Probe    *RangeProbe `json:"probe,omitempty"`
	Unprobed string      `json:"unprobed,omitempty"`
}

// RangeProbe is the read of one token of a table, of which the member is the first replica.
type RangeProbe struct {
	Table   string        `json:"table"`
	Token   int64         `json:"token,string"`
	Answers []ProbeAnswer `json:"answers"`
}

// ProbeAnswer is how that read ended at one consistency level.
type ProbeAnswer struct {
	Consistency string `json:"consistency"`
	OK          bool   `json:"ok"`
	Error       string `json:"error,omitempty"`
}

// Health says how a cluster's ring is. It is read from the state alone, so it may be asked inside Apply (a.Context(),
// a.Querier()) as well as in a view.
func Health(ctx context.Context, q state.Querier, cluster string) (RingHealth, error) {
	h := RingHealth{Cluster: cluster}
	var asked int64
	if _, err := state.Found(q.QueryRowContext(ctx, `SELECT look, asked_ms FROM ring_looks WHERE cluster = ?`, cluster).Scan(&h.Look, &asked)); err != nil {
		return h, err
	}
	h.Asked = state.Time(asked)
	views, err := Views(ctx, q, cluster)
	if err != nil {
		return h, err
	}
	all, err := toldOf(ctx, q, cluster)
	if err != nil {
		return h, err
	}
	enrolled, left, err := joinedIn(ctx, q, cluster)
	if err != nil {
		return h, err
	}
	h.Members = membersOf(views, enrolled)
	tell := tellersOf(views, all)
	for i := range h.Members {
		m := &h.Members[i]
		m.Witnesses = tell.of(*m)
		m.Outside = left.is(*m)
		if own, ok := all[m.Node]; ok && own.counts {
			m.Works, m.Unseen, m.Look, m.Seen = worksOf(own.facts), own.facts.WorksUnseen, own.look, own.seen
		} else if m.Node != "" {
			m.Unseen = "its agent has not told, or is not connected"
		}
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

// membersOf are the enrolled nodes and whatever else a view that counts holds. Pure.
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
	for _, s := range sightsOf(views) {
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
		return cmp.Or(cmp.Compare(state.Flag(a.Node == ""), state.Flag(b.Node == "")), cmp.Compare(a.Node, b.Node), cmp.Compare(a.HostID, b.HostID))
	})
	return members
}

// enoughContent is how many witnesses are told that hold nothing against a member. Two are asked for; in a ring of a thousand all of
// them would be a million.
const enoughContent = 6

// tellers are who may tell of members, so that each member costs by what is said of it and not by the size of the ring.
type tellers struct {
	sights ringSights
	self   map[string]string // host id of each node
	// sightOf is the number of the sight that a node has.
	sightOf map[string]int
	all     map[string]told
	// newest of each sight, those that told last first.
	newest [][]string
	// probed are the nodes that have read a range of a member, with what they read, by its host id.
	probed map[string]map[string]*agentv1.RangeProbe
}

func tellersOf(views []View, all map[string]told) tellers {
	t := tellers{sights: sightsOf(views), self: make(map[string]string, len(views)), sightOf: make(map[string]int, len(views)), all: all, probed: map[string]map[string]*agentv1.RangeProbe{}}
	for _, v := range views {
		t.self[v.Node] = v.hostID
		x := t.told(v.Node)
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
	for i, s := range t.sights {
		for _, n := range s.nodes {
			t.sightOf[n] = i
		}
		newest := slices.Clone(s.nodes)
		slices.SortStableFunc(newest, func(a, b string) int {
			x, y := t.told(a), t.told(b)
			return cmp.Or(cmp.Compare(y.look, x.look), y.seen.Compare(x.seen))
		})
		t.newest = append(t.newest, newest)
	}
	return t
}

func (t tellers) told(node string) told {
	if x := t.all[node]; x.counts {
		return x
	}
	return told{}
}

// of says what the others say of a member. Pure.
func (t tellers) of(m MemberHealth) (out []Witness) {
	for i, s := range t.sights {
		x, sees := s.byID[m.HostID]
		sees = sees && m.HostID != ""
		names := t.newest[i]
		if sees && x.Up && x.state == agentv1.RingState_RING_STATE_NORMAL {
			names = slices.Clip(names[:min(len(names), enoughContent)])
			for node := range t.probed[m.HostID] {
				if t.sightOf[node] == i && !slices.Contains(names, node) {
					names = append(names, node)
				}
			}
		}
		out = slices.Grow(out, len(names))
		for _, node := range names {
			if node != m.Node && (m.HostID == "" || t.self[node] != m.HostID) {
				out = append(out, t.witness(node, x, sees))
			}
		}
	}
	if len(out) == 0 {
		return nil
	}
	slices.SortFunc(out, func(a, b Witness) int { return cmp.Compare(a.Node, b.Node) })
	return out
}

func (t tellers) witness(node string, x Peer, sees bool) Witness {
	w := Witness{Node: node, Lacks: !sees}
	if sees {
		w.Up, w.State = x.Up, ringStateName(x.state)
	}
	if told := t.told(node); told.counts {
		w.Look, w.Seen, w.Unprobed = told.look, told.seen, told.facts.Unprobed
		if p := t.probed[x.HostID][node]; sees && p != nil {
			w.Probe = ProbeOf(p)
		}
	}
	return w
}

func worksOf(h *agentv1.HealthFacts) (out []Work) {
	for _, w := range h.GetWorks() {
		out = append(out, Work{w.Kind, w.Detail})
	}
	return out
}

// ProbeOf is what an agent tells of a range, as people and gates read it.
func ProbeOf(p *agentv1.RangeProbe) *RangeProbe {
	out := &RangeProbe{Table: p.Table, Token: p.Token}
	for _, a := range p.Answers {
		out.Answers = append(out.Answers, ProbeAnswer{a.Consistency, a.Ok, a.Error})
	}
	return out
}
