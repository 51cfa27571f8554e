package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Phases of a node in a rollout.
const (
	Pending  = "pending"  // its turn has not come
	Told     = "told"     // its generation is raised, but its agent has not claimed yet
	Moving   = "moving"   // a claim is open
	Unproved = "unproved" // written, but not proved yet
	Proved   = "proved"
	Failed   = "failed" // it rolled back, or its rollback failed
	Gone     = "gone"   // it no longer matches the plan
)

// Participant holds the facts about one node that decisions depend on.
type Participant struct {
	Name   string
	Wave   int
	Phase  string
	Since  time.Time
	Detail string
	// Broken is true if both the install and its rollback failed.
	Broken bool
	// Fallen is true if the node was proved in this rollout but now holds an unproved leaf.
	Fallen bool
	// Unable explains why the agent cannot move now. Frozen describes the freeze that stops it.
	Unable, Frozen string
	// Waits is the time until which the node's move waits for Cassandra to poll its files, or zero.
	Waits time.Time
	// Canary is true for nodes of the canary wave.
	Canary bool
	// Ring lists the health problems that block this node.
	Ring []Reason
	// Later is true if other nodes of the wave come first, so this node's health was not evaluated.
	Later bool
}

// Facts holds all inputs of a decision.
type Facts struct {
	Now   time.Time
	Spec  Spec
	State string
	// Note explains why the rollout is paused, halted or aborting.
	Note  string
	Nodes []Participant
	// Failures counts the failures since the start or the last resume.
	Failures int
	// Outside lists the nodes that are moving or unproved outside this rollout.
	Outside []Reason
	// Down, Unsettled and Unknown come from the members' views of the ring. They report members that are unavailable,
	// members that are joining, leaving or moving, and doubts about the membership.
	Down, Unsettled, Unknown []Reason
	// away lists the host IDs of members that cannot report now. A gate decides how many of them the plan tolerates.
	away []string
	// Freeze is the freeze of the cluster or a wider scope, if any.
	Freeze *Reason
	// AskedHealth is true if a health check was requested for the next wave.
	AskedHealth bool
	// gone is true if a node no longer matches the plan and the rows do not reflect that yet.
	gone bool
	// storesReleasedNotes is true until the upgrade from 1.2.0 is finalized.
	storesReleasedNotes bool
}

// Do is the kind of an Action.
type Do string

// Kinds of actions.
const (
	Wait      Do = "wait"
	AskHealth Do = "look" // ask the agents to check the ring now
	Open      Do = "open"
	Halt      Do = "halt"
	Finish    Do = "finish"
	Abort     Do = "abort" // all moves of an aborting rollout have ended
)

// Action is the result of decide.
type Action struct {
	Do Do
	// Nodes are the nodes that begin now.
	Nodes []string
	// Why is the reason for a halt.
	Why string
}

// decide returns the next action and the reasons for waiting. It is pure.
func decide(f Facts) (Action, []Reason) {
	switch f.State {
	case Paused, Halted:
		return Action{Do: Wait}, append(f.stoppedReasons(), f.inFlightReasons()...)
	case Aborting:
		if r := f.inFlightReasons(); len(r) > 0 {
			return Action{Do: Wait}, append(f.stoppedReasons(), r...)
		}
		return Action{Do: Abort}, nil
	case Running, RollingBack:
	default:
		return Action{Do: Wait}, nil
	}
	if why := f.haltReason(); why != "" {
		return Action{Do: Halt, Why: why}, nil
	}
	wave, begun := f.currentWave()
	if wave < 0 {
		return Action{Do: Finish}, nil
	}
	var pending []Participant
	for _, n := range f.Nodes {
		if n.Wave == wave && n.Phase == Pending {
			pending = append(pending, n)
		}
	}
	busy := f.inFlightReasons()
	if len(pending) == 0 {
		return Action{Do: Wait}, append(f.claimReasons(), busy...)
	}
	reasons := f.gateReasons()
	if !begun {
		reasons = append(reasons, f.bakeReasons(wave)...)
	}
	if len(reasons) > 0 {
		return Action{Do: Wait}, append(reasons, busy...)
	}
	if !begun && !f.AskedHealth {
		return Action{Do: AskHealth}, nil
	}
	slots := f.currentWidth() - f.inFlight()
	if slots <= 0 {
		return Action{Do: Wait}, append(f.claimReasons(), busy...)
	}
	var open []string
	for _, n := range pending {
		if n.Later {
			continue
		}
		if r := n.heldReasons(); len(r) > 0 {
			reasons = append(reasons, r...)
		} else if len(open) < slots {
			open = append(open, n.Name)
		}
	}
	if len(open) == 0 {
		return Action{Do: Wait}, append(reasons, busy...)
	}
	return Action{Do: Open, Nodes: open}, nil
}

// stoppedReasons explains why a rollout is not running.
func (f Facts) stoppedReasons() []Reason {
	codes := map[string]cause.Code{Paused: cause.RolloutPaused, Halted: cause.RolloutHalted, Aborting: cause.RolloutAborting}
	return []Reason{{Code: f.State, Cause: cause.Cause{Code: cmp.Or(codes[f.State], cause.RolloutEnded), State: f.State, Detail: f.Note}}}
}

// haltReason returns why the rollout must halt for an operator, or "" if it may continue.
func (f Facts) haltReason() string {
	broken, overBudget := "the change and its rollback both failed on %s: %s", "%s failed, and the plan allows %s%s"
	if f.storesReleasedNotes {
		broken, overBudget = "%s could go neither forward nor back: %s", "%s failed, and the plan bears %s%s"
	}

	for _, n := range f.Nodes {
		switch {
		case n.Broken:
			return fmt.Sprintf(broken, resource.Short(n.Name), n.Detail)
		case n.Phase == Failed && n.Canary:
			return fmt.Sprintf("the canary %s failed: %s", resource.Short(n.Name), n.Detail)
		}
	}
	if f.Failures > f.Spec.FailureBudget {
		return fmt.Sprintf(overBudget, describeCount(f.Failures, "node"),
			describeCount(f.Spec.FailureBudget, "failure"), f.failureSuffix())
	}
	return ""
}

func (f Facts) failureSuffix() string {
	for _, n := range slices.Backward(f.Nodes) {
		if n.Phase == Failed {
			return fmt.Sprintf(": %s: %s", resource.Short(n.Name), n.Detail)
		}
	}
	return ""
}

// currentWave returns the first unfinished wave, or -1 if all are finished. begun is true if a node of that wave has begun.
func (f Facts) currentWave() (wave int, begun bool) {
	wave = -1
	for _, n := range f.Nodes {
		if n.isFinished() {
			continue
		}
		if wave < 0 || n.Wave < wave {
			wave = n.Wave
		}
	}

	begun = slices.ContainsFunc(f.Nodes, func(n Participant) bool { return n.Wave == wave && n.hasBegun() })
	return wave, begun
}

func (n Participant) hasBegun() bool { return n.Phase != Pending && n.Phase != Gone }

func (n Participant) isFinished() bool {
	return n.Phase == Proved || n.Phase == Failed || n.Phase == Gone
}

func (n Participant) isInFlight() bool {
	return n.Phase == Told || n.Phase == Moving || n.Phase == Unproved
}

// currentWidth returns how many nodes may move at once now.
func (f Facts) currentWidth() int {
	if !f.Spec.Gradual {
		return f.Spec.Width
	}
	proved := 0
	for _, n := range f.Nodes {
		if n.Phase == Proved {
			proved++
		}
	}
	return min(f.Spec.Width, max(proved, 1))
}

func (f Facts) inFlight() (k int) {
	for _, n := range f.Nodes {
		if n.isInFlight() {
			k++
		}
	}
	return k
}

// inFlightReasons describes the nodes that have begun and not finished.
func (f Facts) inFlightReasons() (out []Reason) {
	for _, n := range f.Nodes {
		r := Reason{Node: n.Name, Since: n.Since, Cause: cause.Cause{Node: n.Name}}
		switch n.Phase {
		case Told:
			r.Code, r.Cause.Code, r.Cause.Detail = "told", cause.NotBegun, cmp.Or(n.Unable, n.Detail)
		case Moving:
			r.Code, r.Cause.Code = "moving", cause.Changing
			if !n.Waits.IsZero() {
				r.Cause.Code, r.Until = cause.AwaitsReload, n.Waits
			}
		case Unproved:
			r.Code, r.Cause.Code = "unproved", cause.Unverified
		default:
			continue
		}
		if f.State == Aborting && n.Phase == Told {
			continue // its request is withdrawn
		}
		out = append(out, r)
	}
	return out
}

// claimReasons returns the reasons for which a claim by a node in phase Told would be refused now.
func (f Facts) claimReasons() (out []Reason) {
	for _, n := range f.Nodes {
		if n.Phase == Told {
			if out == nil {
				out = f.gateReasons()
			}
			out = append(out, n.Ring...)
		}
	}
	return out
}

// bakeReasons returns a reason while the pause after the previous wave lasts.
func (f Facts) bakeReasons(wave int) []Reason {
	var last time.Time
	for _, n := range f.Nodes {
		switch {
		case n.Wave >= wave:
		case n.Phase == Gone: // it left without a move
		case n.Since.After(last):
			last = n.Since
		}
	}

	end := last.Add(f.Spec.Bake)
	if !f.Now.Before(end) {
		return nil
	}
	return []Reason{{Code: "baking", Cause: cause.Cause{Code: cause.Baking, Time: end}, Since: last, Until: end}}
}

// heldReasons returns why a node cannot begin although it is its turn.
func (n Participant) heldReasons() []Reason {
	switch {
	case n.Frozen != "":
		return []Reason{NodeReason("frozen", n.Name, cause.Cause{Code: cause.NodeFrozen, Detail: n.Frozen})}
	case n.Unable != "":
		return []Reason{NodeReason("agent", n.Name, cause.Cause{Code: cause.AgentUnable, Detail: n.Unable})}
	}
	return n.Ring
}

// A gate returns the reasons why no more nodes may begin now.
type gate func(f Facts) []Reason

// gates are listed in the order in which their reasons are shown.
var gates = []gate{
	func(f Facts) []Reason {
		c, err := calendarOf(f.Spec)
		if err != nil {
			return []Reason{{Code: "calendar", Cause: cause.Cause{Code: cause.BadCalendar, Detail: err.Error()}}}
		}
		if r := c.closedReason(f.Now); r != nil {
			return []Reason{*r}
		}
		return nil
	},
	func(f Facts) []Reason {
		if f.Freeze == nil {
			return nil
		}
		return []Reason{*f.Freeze}
	},
	func(f Facts) []Reason { return f.Unknown },
	func(f Facts) []Reason { return f.Unsettled },
	unavailableGate,
	func(f Facts) []Reason { return f.Outside },
	func(f Facts) (out []Reason) {
		if f.Spec.waives("fell-back") {
			return nil
		}
		for _, n := range f.Nodes {
			if n.Fallen && n.Phase == Proved {
				out = append(out, NodeReason("fell-back", n.Name, cause.Cause{Code: cause.ChangedAgain}))
			}
		}
		return out
	},
}

func (f Facts) gateReasons() (out []Reason) {
	for _, g := range gates {
		out = append(out, g(f)...)
	}
	return out
}

// unavailableGate blocks if more than MaxUnavailable nodes are down or unproved, because a failed move could take a second replica
// away. An unproved node counts as down, since its peers may refuse its new leaf. Moving nodes count against the width instead.
func unavailableGate(f Facts) []Reason {
	out := slices.Clone(f.Down)
	for _, n := range f.Nodes {
		if n.Phase == Unproved && !slices.ContainsFunc(out, func(r Reason) bool { return r.Node == n.Name }) {
			out = append(out, Reason{Code: "unproved", Node: n.Name, Since: n.Since, Cause: cause.Cause{Code: cause.Unverified, Node: n.Name}})
		}
	}
	if len(out) <= f.Spec.MaxUnavailable {
		return nil
	}
	return out
}

// reasonsKey identifies a set of reasons, ignoring their times.
func reasonsKey(reasons []Reason) string {
	var out []string
	for _, r := range reasons {
		out = append(out, r.Code+" "+resource.Last(r.Node))
	}
	return strings.Join(out, ",")
}

func describeCount(n int, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
