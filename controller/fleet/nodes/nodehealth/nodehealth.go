// Package nodehealth judges one node: whether Cassandra runs, what is wrong, what blocks its certificates, and what it waits for.
//
// It is pure. Each problem is detected and worded once, so a node's conditions, obstacles and explanation cannot disagree.
// Apply never uses it, so its texts may change between releases.
package nodehealth

import (
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// The values of Node.State, as in the REST API. csm links this package, so it cannot import them from the state machine.
const pending, active, suspended, revoked = "pending", "active", "suspended", "revoked"

// Facts holds all that a judgement reads.
type Facts struct {
	// Name is the full name. State is that of the agent's identity.
	Name, State, StateReason string
	Agent                    Agent
	// Running is the agent's last report of Cassandra.
	Running bool
	// Restarting means that a run is restarting Cassandra.
	Restarting bool
	// PortsKnown means that the agent has read cassandra.yaml. HasHostID means that Cassandra has been a member of the ring.
	PortsKnown, HasHostID bool
	Findings              []Finding
	Stores                []Store
	// InPod means that a manifest defines its files.
	InPod bool
	// Onboarded means that stores of another CA may take our anchors.
	Onboarded bool
	// Released, Frozen and Claim are nil unless the cluster is released, a freeze covers the node, or a move is open.
	Released *ClusterRelease
	Frozen   *ActiveFreeze
	Claim    *Claim
	// Recorded holds the conditions that other packages have read from the state.
	Recorded []health.Condition
}

// Agent is the node's agent.
type Agent struct {
	Version, Mode, Hold, Controller string
	// Orphaned means that the controller that held its stream is unreachable. Pushed means that it runs only over SSH.
	Connected, Orphaned, Pushed bool
	// Transition is when it last connected or disconnected.
	Transition, Joined time.Time
}

// Store is one keystore with its truststore.
type Store struct {
	// ID is the last segment of its name.
	ID, State, Detail string
	health.Leaf
	Generation, Installed uint64
	// Issued means that CSM has issued a certificate for it, and Proved that a neighbour has ever proved one.
	Issued, Proved bool
	// Readable means that it holds a certificate, and Foreign that CSM did not issue that one for it.
	Readable, Foreign, Revoked bool
	// Rotating means that a rotation has named its next CA. Planned means that a rollout decides on retries.
	Rotating, Planned bool
	// OrderedFrom is the ID of the CA outside CSM whose answer the store waits for, or empty.
	OrderedFrom string
	// Stalled says why the CA outside CSM can give the store no next certificate, and what to do. It is usually empty.
	Stalled string
	// MissingNames are the addresses that the agent requires and the node's names lack.
	MissingNames []string
	// Failure is the last attempt at the current generation, or zero unless that was unsuccessful.
	Failure Failure
}

// Failure is an unsuccessful move.
type Failure struct {
	// Reason is the agent's code for Detail.
	Outcome, Reason, Detail string
	Time                    time.Time
	// Attempts is the number of failures within a day. GaveUp means that they are too many for another attempt.
	Attempts int
	GaveUp   bool
}

// ClusterRelease says who released the cluster from management.
type ClusterRelease struct{ Actor, Reason string }

// ActiveFreeze stops the changes within a scope. Until is zero if it has no end.
type ActiveFreeze struct {
	Scope, Actor, Reason string
	Until                time.Time
}

// Claim is an open move. ReloadBy is set while its files wait for Cassandra's periodic reload.
type Claim struct {
	Store                     string
	Opened, Expires, ReloadBy time.Time
}

func (n Facts) shortName() string { return resource.Short(n.Name) }
func (n Facts) clusterID() string { return resource.Segment(n.Name, "clusters") }
func (n Facts) isManaged() bool   { return n.Agent.Mode == "manage" }

// A problem is a condition, an obstacle, or both.
type problem struct {
	health.Condition
	// obstacle is its code if it stops the node's certificates from changing until an operator acts.
	obstacle string
	// store is the only store that it concerns, or empty.
	store string
	// expected means that it is no condition: an operator has chosen it, or another condition covers it.
	expected bool
}

func blocking(c health.Condition) problem { return problem{Condition: c, obstacle: c.Type} }

// onlyBlocking returns an obstacle that is never a condition.
func onlyBlocking(code string, c health.Condition) problem {
	return problem{Condition: c, obstacle: code, expected: true}
}

// describe words an obstacle that has no kind.
func (n Facts) describe(format string, args ...any) health.Condition {
	return health.Condition{Resource: n.Name, Message: fmt.Sprintf(format, args...)}
}

func (p problem) sentence() string { return p.Message + "; " + p.Remedy }

// Conditions lists the node's problems: each root cause, followed by its consequences. A node that was removed or released on
// purpose has only the recorded ones.
func (n Facts) Conditions(now time.Time) []health.Condition {
	all := slices.Clone(n.Recorded)
	if n.State == revoked || n.Released != nil {
		return health.Fold(all)
	}

	for _, p := range slices.Concat(n.membershipProblems(), n.livenessProblems(now), n.stopProblems(), n.storeProblems()) {
		repeats := slices.ContainsFunc(all, func(c health.Condition) bool { return c.Type == p.Type && c.Message == p.Message })
		if !p.expected && !repeats {
			all = append(all, p.Condition)
		}
	}
	all = slices.Concat(all, n.expiryConditions(now), n.findingConditions())
	n.escalateOverdue(all, now)

	all = health.Fold(all)
	var root health.Condition
	for i, c := range all {
		if c.CausedBy == "" {
			root = c
		} else if c.Is(health.LeafExpires) { // a renewal fails while the cause lasts
			all[i].Remedy, all[i].Command = root.Remedy, root.Command
		}
	}
	return all
}

// Obstacle is a state of a node that stops its certificates from changing until an operator acts.
type Obstacle struct {
	Code    string                `json:"code" doc:"stable word, such as not-onboarded, not-taken-over, store-blocked, gave-up, mode, held or frozen"`
	Store   string                `json:"store,omitempty" doc:"store that it concerns; empty: the whole node"`
	Message string                `json:"message"`
	Remedy  string                `json:"remedy" doc:"what the operator must do"`
	Command *health.RemedyCommand `json:"command,omitempty" doc:"the command of the remedy, if it has one"`
}

// Obstacles lists the node's obstacles in the order in which an operator should remove them.
func (n Facts) Obstacles() (out []Obstacle) {
	all := n.membershipProblems()
	if len(all) == 0 {
		stops := n.stopProblems()
		all = append(n.storeProblems(), stops[:min(1, len(stops))]...)
	}

	for _, p := range all {
		if p.obstacle != "" {
			out = append(out, Obstacle{Code: p.obstacle, Store: p.store, Message: p.Message, Remedy: p.Remedy, Command: p.Command})
		}
	}
	return out
}
