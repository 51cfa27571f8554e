package ring

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// HealthReason is why a node's neighbourhood is not well enough to touch the node: a stable word and a sentence.
type HealthReason struct {
	Code string `json:"code"`
	Text string `json:"text"`
}

// Need is what a gate asks of a ring's health.
type Need struct {
	// Look is the question that must have been answered, as AskHealth gave it; 0 takes any answer.
	Look uint64
	// After is the oldest answer that counts, by the state's clock; zero takes any.
	After time.Time
	// Probe asks that ranges were read. Without it a node whose Cassandra nobody can log in to is judged by gossip alone.
	Probe bool
	// Without are members, by host id, that need not tell: they are down, and who asks bears that.
	Without []string
}

func (n Need) any() bool { return n.Look > 0 || !n.After.IsZero() || n.Probe }

// tells says whether a member is asked what it sees of the others.
func (n Need) tells(m *MemberHealth) bool {
	return !m.unborn() && !m.Outside && !slices.Contains(n.Without, m.HostID)
}

// Weighed is what holds any node of a ring, worked out once for those who ask about many.
type Weighed struct {
	need  Need
	nodes map[string]*MemberHealth
	tell  int // members that tell of the others
	ring  []HealthReason
	// strangers are members without an agent.
	strangers []string
}

// Weigh works out what the need makes of the ring as it was told.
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

// Holds says why this node must not be touched now; empty when nothing holds it. Two others must see it up and normal (one
// other in a ring of two), every other member must be up and normal in their eyes, the ranges that they read of any member
// must have answered at every quorum, and neither the node nor a member is at work that a change could break. A ring of
// one has no other eyes. Pure.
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
		if x.Probe != nil { // without answers there was nothing that a healthy ring would answer
			probed++
		}
	}
	if need.Probe && probed < wanted && !self.Outside {
		say("health-unprobed", "%d of %d other nodes could read a range that %s owns%s", probed, wanted, resource.Short(node), because(fresh))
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

// mute names members that can never tell, because they have no agent.
func (w Weighed) mute() string {
	if len(w.strangers) == 0 {
		return ""
	}
	return fmt.Sprintf("; %s cannot tell: no agent", strings.Join(first(w.strangers, 3), ", "))
}

// held is what its witnesses and its own work say against a member.
func (m *MemberHealth) held(need Need) (out []HealthReason) {
	say := func(code, text string, args ...any) {
		out = append(out, HealthReason{code, fmt.Sprintf(text, args...)})
	}
	m.judge(m.fresh(need), say)
	return append(out, m.busy(need)...)
}

// busy is what its own agent says that it is at work on.
func (m *MemberHealth) busy(need Need) []HealthReason {
	if len(m.Works) == 0 || need.Look > 0 && m.Look < need.Look {
		return nil
	}
	return []HealthReason{{"busy", fmt.Sprintf("%s is at work: %s", m.name(), works(m.Works))}}
}

// unborn: enrolled, and no member yet: its Cassandra has never started, so it has no host id and nobody can see it.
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

// fresh are the witnesses whose answer is what is asked for.
func (m MemberHealth) fresh(need Need) []Witness {
	stale := func(w Witness) bool {
		return w.Look < need.Look || w.Seen.Before(need.After) || w.Seen.IsZero() && need.any()
	}
	if !slices.ContainsFunc(m.Witnesses, stale) {
		return m.Witnesses
	}
	return slices.DeleteFunc(slices.Clone(m.Witnesses), stale)
}

// judge says what the witnesses hold against a member.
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
			if !a.OK && a.Consistency != "ALL" { // ALL is told, and decides nothing: one member down is said by gossip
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
