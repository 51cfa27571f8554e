package ring

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// HealthReason explains why the ring is not healthy enough to change a node, with a stable code and a message.
type HealthReason struct {
	Code string `json:"code"`
	Text string `json:"text"`
}

// Need holds a gate's requirements for health reports.
type Need struct {
	// Look is the health request that reports must answer, as returned by AskHealth. 0 accepts any report.
	Look uint64
	// After is the time of the oldest acceptable report, by the state's clock. Zero accepts any report.
	After time.Time
	// Probe requires range reads. Without it, gossip alone decides if agents cannot log in to Cassandra.
	Probe bool
	// Without lists the host IDs of members that need not report, because they are down and the caller tolerates that.
	Without []string
}

func (n Need) any() bool { return n.Look > 0 || !n.After.IsZero() || n.Probe }

// tells reports whether a member is expected to report on the others.
func (n Need) tells(m *MemberHealth) bool {
	return !m.unborn() && !m.Outside && !slices.Contains(n.Without, m.HostID)
}

// Weighed is the evaluated health of a ring, computed once for callers that check many nodes.
type Weighed struct {
	need  Need
	nodes map[string]*MemberHealth
	tell  int // number of members that report on the others
	ring  []HealthReason
	// strangers are members without an agent.
	strangers []string
}

// Weigh evaluates the reported health against need.
func (h RingHealth) Weigh(need Need) Weighed {
	w := Weighed{need: need, nodes: make(map[string]*MemberHealth, len(h.Members))}
	for i := range h.Members {
		m := &h.Members[i]
		if m.Node != "" {
			w.nodes[m.Node] = m
		} else {
			w.strangers = append(w.strangers, cmp.Or(m.Address, m.HostID))
		}
		if need.tells(m) {
			w.tell++
		}
		if !m.unborn() && !m.Outside {
			w.ring = append(w.ring, m.held(need)...)
		}
	}
	return w
}

// Holds returns the reasons why a node must not be changed now. It is pure. There are none if all of these are true:
//   - Two other nodes see the node up and normal (one in a ring of two, none in a ring of one).
//   - The witnesses see every other member up and normal.
//   - Every probed range answered at every quorum level.
//   - Neither the node nor any member runs an operation that a change could break.
func (w Weighed) Holds(node string) (out []HealthReason) {
	say := func(code, text string, args ...any) {
		out = append(out, HealthReason{code, fmt.Sprintf(text, args...)})
	}
	self, others, need := w.nodes[node], w.tell, w.need
	if self == nil {
		say("health-unknown", "%s is not enrolled in this ring", resource.Short(node))
		return out
	}
	if need.tells(self) {
		others--
	}
	wanted := min(2, others) // witnesses
	fresh := self.fresh(need)
	if len(fresh) < wanted {
		say("health-unknown", "%d of the %d other nodes asked have told how %s is%s", len(fresh), wanted, resource.Short(node), w.mute())
	}
	probed := 0
	for _, x := range fresh {
		if x.Probe != nil { // counts even without answers: a healthy ring had nothing to answer
			probed++
		}
	}
	if need.Probe && probed < wanted && !self.Outside {
		say("health-unprobed", "%d of %d other nodes could read a range that %s owns%s", probed, wanted,
			resource.Short(node), because(fresh))
	}
	if need.any() && (self.Look < need.Look || self.Seen.Before(need.After) || self.Seen.IsZero()) {
		say("health-unknown", "%s has not told yet what it is at work on", resource.Short(node))
	}
	out = append(out, w.ring...)
	switch {
	case self.Outside:
		out = append(out, self.busy(need)...)
	case self.unborn():
		out = append(out, self.held(need)...)
	}
	return out
}

// mute names the members that cannot report because they have no agent.
func (w Weighed) mute() string {
	if len(w.strangers) == 0 {
		return ""
	}
	return fmt.Sprintf("; %s cannot tell: no agent", strings.Join(first(w.strangers, 3), ", "))
}

// held returns the problems of a member, from its witnesses and its own operations.
func (m *MemberHealth) held(need Need) (out []HealthReason) {
	say := func(code, text string, args ...any) {
		out = append(out, HealthReason{code, fmt.Sprintf(text, args...)})
	}
	m.judge(m.fresh(need), say)
	return append(out, m.busy(need)...)
}

// busy returns a reason if the member's agent reports running operations.
func (m *MemberHealth) busy(need Need) []HealthReason {
	if len(m.Works) == 0 || need.Look > 0 && m.Look < need.Look {
		return nil
	}
	return []HealthReason{{"busy", fmt.Sprintf("%s is at work: %s", m.name(), works(m.Works))}}
}

// unborn reports whether a node is enrolled but not yet a member. Its Cassandra has never started, so it has no host ID
// and is in no view.
func (m MemberHealth) unborn() bool { return m.Node != "" && m.HostID == "" }

func (m MemberHealth) name() string {
	switch {
	case m.Node != "":
		return resource.Short(m.Node)
	case m.Address != "":
		return m.Address + " (not enrolled)"
	}
	return m.HostID + " (not enrolled)"
}

// fresh returns the witnesses whose reports are recent enough for need.
func (m MemberHealth) fresh(need Need) []Witness {
	stale := func(w Witness) bool {
		return w.Look < need.Look || w.Seen.Before(need.After) || w.Seen.IsZero() && need.any()
	}
	if !slices.ContainsFunc(m.Witnesses, stale) {
		return m.Witnesses
	}
	return slices.DeleteFunc(slices.Clone(m.Witnesses), stale)
}

// judge calls say for each problem that the witnesses report about a member.
func (m MemberHealth) judge(witnesses []Witness, say func(code, text string, args ...any)) {
	var down, lack, moving, failed []string
	for _, w := range witnesses {
		switch {
		case w.Lacks:
			lack = append(lack, resource.Short(w.Node))
		case !w.Up:
			down = append(down, resource.Short(w.Node))
		case w.State != "normal":
			moving = append(moving, fmt.Sprintf("%s says %s", resource.Short(w.Node), w.State))
		}
		for _, a := range w.answers() {
			if !a.OK && a.Consistency != "ALL" { // ALL is only informational: gossip already reports a member that is down
				failed = append(failed, fmt.Sprintf("%s at %s: %s", resource.Short(w.Node), a.Consistency, a.Error))
			}
		}
	}
	if len(down) > 0 {
		say("replica-down", "%s is down in the eyes of %s", m.name(), strings.Join(first(down, 3), ", "))
	}
	if len(lack) > 0 {
		say("member-unseen", "%s is no member in the eyes of %s", m.name(), strings.Join(first(lack, 3), ", "))
	}
	if len(moving) > 0 {
		say("ring-moving", "%s is not normal: %s", m.name(), strings.Join(first(moving, 3), ", "))
	}
	if len(failed) > 0 {
		say("quorum-failed", "a range of %s could not be read: %s", m.name(), strings.Join(first(failed, 3), "; "))
	}
}

func because(ws []Witness) string {
	for _, w := range ws {
		if w.Unprobed != "" {
			return fmt.Sprintf(" (%s: %s)", resource.Short(w.Node), w.Unprobed)
		}
	}
	return ""
}

func (w Witness) answers() []ProbeAnswer {
	if w.Probe == nil {
		return nil
	}
	return w.Probe.Answers
}

func works(all []Work) string {
	var s []string
	for _, w := range all {
		s = append(s, strings.TrimSpace(w.Kind+" "+w.Detail))
	}
	return strings.Join(first(s, 3), "; ")
}

func first(all []string, n int) []string {
	if len(all) > n {
		return append(slices.Clone(all[:n]), fmt.Sprintf("%d more", len(all)-n))
	}
	return all
}
