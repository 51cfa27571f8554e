package ring

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// HealthReason explains why the ring is not healthy enough to change a node, with a stable code and a message.
type HealthReason struct {
	Code string `json:"code"`
	// Text is set only for the API.
	Text  string      `json:"text"`
	Cause cause.Cause `json:"cause"`
}

// Need holds a gate's requirements for health reports.
type Need struct {
	// HealthSeq is the health request that reports must answer, as returned by AskHealth. 0 accepts any report.
	HealthSeq uint64
	// After is the time of the oldest acceptable report, by the state's clock. Zero accepts any report.
	After time.Time
	// Probe requires range reads. Without it, gossip alone decides if agents cannot log in to Cassandra.
	Probe bool
	// Without lists the host IDs of members that need not report, because they are down and the caller tolerates that.
	Without []string
	// NoRepairs lets a repair on any member hold every node.
	NoRepairs bool
	// Excused lists the nodes that may be down, because the caller has judged their replicas itself.
	Excused map[string]bool
}

// isStale reports whether a report is too old, or missing where range reads are needed.
func (n Need) isStale(seq uint64, seen time.Time) bool {
	if seq < n.HealthSeq {
		return true
	}
	if seen.Before(n.After) {
		return true
	}
	return seen.IsZero() && n.Probe
}

// expectsReport reports whether a member is expected to report on the others.
func (n Need) expectsReport(m *MemberHealth) bool {
	mayBeDown := slices.Contains(n.Without, m.HostID) || n.Excused[m.Node]
	return m.isInRing() && !mayBeDown
}

// Weighed is the evaluated health of a ring, computed once for callers that check many nodes.
type Weighed struct {
	need      Need
	nodes     map[string]*MemberHealth
	reporters int // number of members that are expected to report
	ring      []HealthReason
	// withoutAgent names the members that have no agent.
	withoutAgent []string
}

// Weigh evaluates the reported health against need.
func (h RingHealth) Weigh(need Need) Weighed {
	w := Weighed{need: need, nodes: make(map[string]*MemberHealth, len(h.Members))}
	for i := range h.Members {
		m := &h.Members[i]
		if !need.NoRepairs && len(m.Works) > 0 {
			m = new(*m)
			m.Works = withoutRepairs(m.Works)
		}
		if m.Node != "" {
			w.nodes[m.Node] = m
		} else {
			w.withoutAgent = append(w.withoutAgent, cmp.Or(m.Address, m.HostID))
		}
		if need.expectsReport(m) {
			w.reporters++
		}
		if m.isInRing() {
			w.ring = append(w.ring, m.findProblems(need)...)
		}
	}
	return w
}

// Holds returns the reasons why a node must not be changed now. It is pure. There are none if all of these are true:
//   - Two other nodes see the node up and normal (one in a ring of two, none in a ring of one).
//   - The witnesses see every other member up and normal.
//   - Every probed range answered at every quorum level.
//   - Neither the node nor any member runs an operation that a change could break. For a restart, also see RepairWith.
func (w Weighed) Holds(node string) (out []HealthReason) {
	say := func(code string, c cause.Cause) {
		c.Node = node
		out = append(out, HealthReason{Code: code, Cause: c})
	}
	self, others, need := w.nodes[node], w.reporters, w.need
	if self == nil {
		say("health-unknown", cause.Cause{Code: cause.NotEnrolled})
		return out
	}
	if need.expectsReport(self) {
		others--
	}
	wanted := min(2, others)
	fresh := self.freshWitnesses(need)
	if len(fresh) < wanted {
		say("health-unknown", w.fewWitnesses(len(fresh), wanted))
	}
	probed := 0
	for _, x := range fresh {
		if x.Probe != nil { // counts even without answers: a healthy ring had nothing to answer
			probed++
		}
	}
	needsProbes := need.Probe && !self.Outside // a node outside the ring owns no range
	if needsProbes && probed < wanted {
		say("health-unprobed", cause.Cause{Code: cause.FewProbes, Count: probed, Of: wanted, Detail: whyUnprobed(fresh)})
	}
	if need.isStale(self.HealthSeq, self.Seen) {
		say("health-unknown", cause.Cause{Code: cause.OperationsUnknown})
	}
	out = append(out, w.ring...)
	switch {
	case self.Outside:
		out = append(out, self.busyReasons(need)...)
	case self.neverStarted():
		out = append(out, self.findProblems(need)...)
	}
	return out
}

func (w Weighed) fewWitnesses(reported, wanted int) cause.Cause {
	c := cause.Cause{Code: cause.FewWitnesses, Count: reported, Of: wanted}
	if len(w.withoutAgent) > 0 {
		c.Case, c.Others = cause.SomeLackAgents, strings.Join(few.Items(w.withoutAgent, 3), ", ")
	}
	return c
}

// findProblems returns the problems of a member, from its witnesses and from its own running operations.
func (m *MemberHealth) findProblems(need Need) []HealthReason {
	return append(m.reportProblems(m.freshWitnesses(need), need.Excused), m.busyReasons(need)...)
}

// busyReasons returns a reason if the member's agent reports running operations.
func (m *MemberHealth) busyReasons(need Need) []HealthReason {
	if len(m.Works) == 0 || m.HealthSeq < need.HealthSeq {
		return nil
	}
	return []HealthReason{{Code: "busy", Cause: cause.Cause{Code: cause.Busy, Node: m.nodeOrAddress(), Detail: describeWorks(m.Works)}}}
}

// neverStarted reports whether a node is enrolled but not yet a member. Its Cassandra has never started, so it has no host ID
// and is in no view.
func (m MemberHealth) neverStarted() bool { return m.Node != "" && m.HostID == "" }

func (m *MemberHealth) isInRing() bool { return !m.neverStarted() && !m.Outside }

func (m MemberHealth) nodeOrAddress() string {
	if m.Node != "" {
		return m.Node
	}
	return m.displayName()
}

func (m MemberHealth) displayName() string {
	switch {
	case m.Node != "":
		return resource.Short(m.Node)
	case m.Address != "":
		return m.Address + " (not enrolled)"
	}
	return m.HostID + " (not enrolled)"
}

// freshWitnesses returns the witnesses whose reports are recent enough for need.
func (m MemberHealth) freshWitnesses(need Need) []Witness {
	stale := func(w Witness) bool { return need.isStale(w.HealthSeq, w.Seen) }
	if !slices.ContainsFunc(m.Witnesses, stale) {
		return m.Witnesses
	}
	return slices.DeleteFunc(slices.Clone(m.Witnesses), stale)
}

// reportProblems returns each problem that the witnesses report about a member.
func (m MemberHealth) reportProblems(witnesses []Witness, excused map[string]bool) (out []HealthReason) {
	say := func(code string, c cause.Cause) {
		c.Node = m.nodeOrAddress()
		out = append(out, HealthReason{Code: code, Cause: c})
	}

	var down, lack, moving, failed []string
	for _, w := range witnesses {
		switch {
		case w.Lacks:
			lack = append(lack, resource.Short(w.Node))
		case !w.Up && excused[m.Node]:
		case !w.Up:
			down = append(down, resource.Short(w.Node))
		case w.State != "normal":
			moving = append(moving, fmt.Sprintf("%s says %s", resource.Short(w.Node), w.State))
		}
		if len(excused) > 0 && w.Probe.ignoresRacks() {
			continue
		}
		for _, a := range w.probeAnswers() {
			if !a.OK && a.Consistency != "ALL" { // ALL is only informational: gossip already reports a member that is down
				failed = append(failed, fmt.Sprintf("%s at %s: %s", resource.Short(w.Node), a.Consistency, a.Error))
			}
		}
	}
	if len(down) > 0 {
		say("replica-down", cause.Cause{Code: cause.SeenDown, Others: strings.Join(few.Items(down, 3), ", ")})
	}
	if len(lack) > 0 {
		say("member-unseen", cause.Cause{Code: cause.NotListed, Others: strings.Join(few.Items(lack, 3), ", ")})
	}
	if len(moving) > 0 {
		say("ring-moving", cause.Cause{Code: cause.NotNormal, Detail: strings.Join(few.Items(moving, 3), ", ")})
	}
	if len(failed) > 0 {
		say("quorum-failed", cause.Cause{Code: cause.RangeUnread, Detail: strings.Join(few.Items(failed, 3), "; ")})
	}
	return out
}

func whyUnprobed(ws []Witness) string {
	for _, w := range ws {
		if w.Unprobed != "" {
			return resource.Short(w.Node) + ": " + w.Unprobed
		}
	}
	return ""
}

// Objects reports whether the witness has a problem with its member.
func (w Witness) Objects() bool { return len(MemberHealth{}.reportProblems([]Witness{w}, nil)) > 0 }

// ignoresRacks is true for the default table. Cassandra ships it with SimpleStrategy, so one rack can hold its quorum.
func (p *RangeProbe) ignoresRacks() bool {
	return p != nil && strings.HasPrefix(p.Table, "system_distributed.")
}

func (w Witness) probeAnswers() []ProbeAnswer {
	if w.Probe == nil {
		return nil
	}
	return w.Probe.Answers
}

func describeWorks(all []Work) string {
	var s []string
	for _, w := range all {
		s = append(s, strings.TrimSpace(w.Kind+" "+w.Detail))
	}
	return strings.Join(few.Items(s, 3), "; ")
}

// Objectors returns up to limit nodes whose answers since a request hold restarts back, the oldest answers first.
// excused is as in Need.
func (h RingHealth) Objectors(since uint64, limit int, excused map[string]bool) []string {
	looks := map[string]uint64{}
	for _, m := range h.Members {
		if len(m.Works) > 0 {
			looks[m.Node] = m.HealthSeq
		}
		if m.Outside {
			continue
		}

		for _, w := range m.Witnesses {
			if w.HealthSeq >= since && len(m.reportProblems([]Witness{w}, excused)) > 0 {
				looks[w.Node] = w.HealthSeq
			}
		}
	}

	nodes := slices.SortedFunc(maps.Keys(looks), func(a, b string) int { return cmp.Or(cmp.Compare(looks[a], looks[b]), cmp.Compare(a, b)) })
	return nodes[:min(len(nodes), limit)]
}
