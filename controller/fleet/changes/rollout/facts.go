package rollout

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// sources holds the rows from which Facts was built.
type sources struct {
	stores []storeRow
	nodes  []storeupdate.NodeStatus
}

// factsOf reads all inputs of a rollout's next decision.
func factsOf(ctx context.Context, q state.Querier, r row, now time.Time) (Facts, sources, error) {
	f := Facts{Now: now, Spec: r.spec, State: r.state, Note: r.note, Failures: r.failures}
	stores, err := storesOf(ctx, q, r.name)
	if err != nil {
		return f, sources{}, err
	}
	nodes, err := storeupdate.NodeStatuses(ctx, q, r.spec.Cluster, now)
	if err != nil {
		return f, sources{}, err
	}
	f.gone = len(goneStores(r, stores, nodes)) > 0
	f.Nodes = nodesOf(stores, nodes, r.spec.Canary > 0 && !r.back)
	freezes, err := freeze.ListAt(ctx, q, now)
	if err != nil {
		return f, sources{}, err
	}
	for i := range f.Nodes {
		if n := &f.Nodes[i]; n.Phase == Pending || n.Phase == Told {
			if z := freezes.On(n.Name); z != nil {
				n.Frozen = z.Describe()
			}
		}
	}
	if err := f.readSurroundings(ctx, q, nodes); err != nil {
		return f, sources{}, err
	}
	if err := f.readHealth(ctx, q, r); err != nil {
		return f, sources{}, err
	}
	if f.Spec.Undo || f.State == RollingBack {
		f.relaxForRollback()
	}
	return f, sources{stores, nodes}, nil
}

// relaxForRollback drops the reasons that a rollback may fix: members that are down or unreachable, and views that
// disagree. Running operations (a bootstrap, a rebuild), freezes and the width still apply. It is pure.
func (f *Facts) relaxForRollback() {
	f.Down, f.Unknown = nil, nil
	for i := range f.Nodes {
		n := &f.Nodes[i]
		n.Ring = slices.DeleteFunc(n.Ring, func(r Reason) bool { return r.Code != "busy" })
	}
}

// readHealth reads the health reports about the nodes that move next. If no agent has ever reported health, for example
// because it cannot log in, only the reported gossip is used.
func (f *Facts) readHealth(ctx context.Context, q state.Querier, r row) error {
	wave, begun := f.currentWave()
	f.AskedHealth = r.healthWave == wave
	if wave < 0 || f.State != Running && f.State != RollingBack {
		return nil
	}
	next := f.pickCandidates(wave)
	if len(next) == 0 {
		return nil
	}
	if _, only := derived.Excerpted(q); only {
		if !begun {
			return nil // subsetFacts discards these facts
		}
		if calm, err := ring.IsCalm(ctx, q, r.spec.Cluster); err != nil || calm {
			return err
		}
	}
	h, err := ring.Health(ctx, derived.Whole(q), r.spec.Cluster)
	if err != nil {
		return err
	}
	need := ring.Need{Without: f.away}
	if f.AskedHealth && anyHealthReported(h) {
		need.HealthSeq = r.healthSeq
	}
	weighed := h.Weigh(need)
	for _, n := range next {
		for _, x := range weighed.Holds(n.Name) {
			switch {
			case x.Code == "replica-down" || x.Code == "ring-moving": // the gates handle these and know how many may be down
			case x.Code == "health-unknown" && (need.HealthSeq == 0 || begun): // no agent reports health, or it was checked when the wave began
			case f.Spec.waives(x.Code):
			default:
				n.Ring = append(n.Ring, Reason{Code: x.Code, Node: n.Name, Cause: x.Cause})
			}
		}
	}
	return nil
}

// spareCandidates is how many nodes beyond the width get their health evaluated, in case the first ones cannot begin.
const spareCandidates = 4

// pickCandidates returns the nodes of a wave that may begin next: those in phase Told, and a few more pending nodes than
// the width. It marks the rest of a large rack as Later.
func (f *Facts) pickCandidates(wave int) (out []*Participant) {
	places := f.Spec.Width + spareCandidates
	for i := range f.Nodes {
		n := &f.Nodes[i]
		switch {
		case n.Wave != wave:
		case n.Phase == Told:
			out = append(out, n)
		case n.Phase == Pending && n.Unable == "" && n.Frozen == "" && places > 0:
			places--
			out = append(out, n)
		case n.Phase == Pending && n.Unable == "" && n.Frozen == "":
			n.Later = true
		}
	}
	return out
}

func anyHealthReported(h ring.RingHealth) bool {
	for _, m := range h.Members {
		if !m.Seen.IsZero() {
			return true
		}
	}
	return false
}

// nodesOf joins a rollout's stores with their status. A node has the phase of its least advanced store. It is pure.
func nodesOf(stores []storeRow, nodes []storeupdate.NodeStatus, canary bool) (out []Participant) {
	byName := indexStatuses(nodes)
	out = slices.Grow(out, len(stores))
	for _, x := range stores {
		p, fallen := phaseOf(x, byName.of(x.node))
		n := Participant{Name: x.node, Wave: x.wave, Phase: p, Since: state.Time(x.sinceMs), Detail: x.detail,
			Broken: x.state == storeBroken, Fallen: fallen, Canary: canary && x.wave == 0}
		if s, ok := byName[x.node]; ok {
			n.Unable = whyUnable(*s)
			if p == Moving {
				n.Since, n.Waits = s.Claim.Since, s.Waits
			}
		}
		if k := len(out); k > 0 && out[k-1].Name == n.Name {
			out[k-1] = worseOf(out[k-1], n)
			continue
		}
		out = append(out, n)
	}
	return out
}

// statusByNode finds nodes by name.
type statusByNode map[string]*storeupdate.NodeStatus

func indexStatuses(nodes []storeupdate.NodeStatus) statusByNode {
	out := make(statusByNode, len(nodes))
	for i := range nodes {
		out[nodes[i].Node] = &nodes[i]
	}
	return out
}

// of returns a node's status, or the zero value if the node no longer exists.
func (s statusByNode) of(node string) storeupdate.NodeStatus {
	if n := s[node]; n != nil {
		return *n
	}
	return storeupdate.NodeStatus{}
}

// phaseOf derives a store's phase from its status.
func phaseOf(x storeRow, n storeupdate.NodeStatus) (phase string, fallen bool) {
	var s storeupdate.StoreStatus
	for _, st := range n.Stores {
		if st.Store == x.store {
			s = st
		}
	}
	switch x.state {
	case storePending:
		return Pending, false
	case storeDone:
		return Proved, !s.Proven && !hasOpenClaim(x, n) && !s.Unproved
	case storeFailed, storeBroken:
		return Failed, false
	case storeGone:
		return Gone, false
	}
	switch {
	case hasOpenClaim(x, n):
		return Moving, false
	case s.Unproved || s.Generation == x.generation && s.Installed >= s.Generation:
		return Unproved, false
	}
	return Told, false
}

// worseOf merges the states of two stores of one node, keeping the worse one.
func worseOf(a, b Participant) Participant {
	order := map[string]int{Failed: 0, Unproved: 1, Moving: 2, Told: 3, Pending: 4, Gone: 5, Proved: 6}
	out := a
	if order[b.Phase] < order[a.Phase] {
		out = b
	}
	// If one store is done and the other has not begun, the node is in progress.
	if (a.Phase == Proved && b.Phase == Pending) || (a.Phase == Pending && b.Phase == Proved) {
		out.Phase = Told
	}
	out.Broken, out.Fallen = a.Broken || b.Broken, a.Fallen || b.Fallen
	return out
}

// readSurroundings reads the facts from outside the rollout: the ring, freezes and other moves.
func (f *Facts) readSurroundings(ctx context.Context, q state.Querier, nodes []storeupdate.NodeStatus) error {
	z, err := freeze.At(ctx, q, f.Spec.Cluster, f.Now)
	if err != nil {
		return err
	}
	if z != nil {
		f.Freeze = &Reason{Code: "frozen", Since: z.Since, Until: z.Until,
			Cause: cause.Cause{Code: cause.Frozen, Detail: z.Describe(), Advice: z.Remedy()}}
	}
	ring, err := ring.Of(ctx, q, f.Spec.Cluster)
	if err != nil {
		return err
	}
	f.addRingReasons(ring, nodes)
	f.addOutsideMoves(nodes)
	return nil
}

// addRingReasons turns the ring's membership and the agents' own status into reasons. It is pure.
func (f *Facts) addRingReasons(r ring.Membership, nodes []storeupdate.NodeStatus) {
	for _, d := range r.Doubts {
		f.Unknown = append(f.Unknown, Reason{Code: "ring-" + d.Code, Cause: d.Cause})
	}
	byName := indexStatuses(nodes)
	for _, m := range r.Members {
		name := m.Node
		reason := func(code string, why cause.Code) Reason {
			return Reason{Code: code, Node: name, Cause: cause.Cause{Code: why, Node: cmp.Or(name, m.Address), State: m.State}}
		}
		n, known := byName[name]
		if !m.Up || known && !(n.Running && n.Connected) {
			f.away = append(f.away, m.HostID)
		}
		switch {
		case !m.Up && slices.Contains(f.Spec.Aside, m.HostID):
		case f.Spec.isAutomatic() && !known && slices.Contains(f.Spec.Aside, m.HostID):
		case f.Spec.isAutomatic() && known && n.Agent == fleetdb.Revoked && (!m.Up || slices.Contains(f.Spec.Aside, m.HostID)):
		case m.State != "normal" && m.State != "unknown" && !f.Spec.waives("ring-"+m.State):
			f.Unsettled = append(f.Unsettled, reason("ring-"+m.State, cause.ChangingRanges))
		case !m.Up && m.State == "unknown": // no witness has reported it, so it may be up
			f.Down = append(f.Down, reason("member-down", cause.MemberUnreported))
		case !m.Up:
			f.Down = append(f.Down, reason("member-down", cause.MemberDown))
		case known && !n.Running:
			f.Down = append(f.Down, reason("member-down", cause.Stopped))
		case known && !n.Connected:
			f.Down = append(f.Down, reason("agent-away", cause.AgentAway))
		}
	}
}

// addOutsideMoves finds the nodes that are moving or unproved outside this rollout. It is pure.
func (f *Facts) addOutsideMoves(nodes []storeupdate.NodeStatus) {
	mine := map[string]bool{}
	for _, n := range f.Nodes {
		if n.isInFlight() {
			mine[n.Name] = true
		}
	}
	for _, n := range nodes {
		if mine[n.Node] || n.Agent == fleetdb.Revoked {
			continue
		}
		unproved := false
		for _, s := range n.Stores {
			unproved = unproved || s.Unproved
		}
		switch {
		case n.Claim != nil && !isFirstInstall(n):
			f.Outside = append(f.Outside, Reason{Code: "other-moves", Node: n.Node, Since: n.Claim.Since, Until: n.Claim.Until,
				Cause: cause.Cause{Code: cause.ChangingOutside, Node: n.Node}})
		case unproved && !slices.Contains(f.Spec.Aside, n.Node):
			f.Outside = append(f.Outside, NodeReason("other-unproved", n.Node, cause.Cause{Code: cause.UnverifiedOutside}))
		}
	}
}

// isFirstInstall reports whether a node is installing before Cassandra's first start, which cannot harm the ring.
func isFirstInstall(n storeupdate.NodeStatus) bool {
	for _, s := range n.Stores {
		if s.State != agentv1.InstallState_INSTALL_STATE_ABSENT && s.State != agentv1.InstallState_INSTALL_STATE_INSTALLED_UNPROVEN {
			return false
		}
	}
	return !n.Running
}
