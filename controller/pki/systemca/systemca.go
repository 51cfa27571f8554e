// Package systemca owns the change of the root that signs identities of controllers, agents and administrators: distribute ->
// reissue -> reissued -> retire -> done, with the way back open until the retire.
//
// It keeps one invariant: no controller and no agent that counts is ever shown an identity that it cannot verify, and none that it
// shows is refused. Each transition asks the gates in Apply again, whoever asks for it; a gate that cannot know says no. Keys
// and certificates are made by package authority; who holds what is seen in handshakes and told by SawIdentities.
package systemca

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
)

// moves says whether identities change in this phase.
func moves(p phases.Phase) bool { return p == phases.Reissue || p == phases.Undoing }

// wanted is the side on which every identity is to be in a phase.
func wanted(p phases.Phase) phases.Side {
	if p.Undo() {
		return phases.Before
	}
	return phases.After
}

// Reason is why something waits or is refused; its node is the full name of a controller, node or administrator.
type Reason = rollout.Reason

// Kind of an identity.
type Kind string

// The kinds.
const (
	Controller Kind = "controller"
	Agent      Kind = "agent"
	Admin      Kind = "administrator"
)

// Identity is one that counts: a controller of the members table, the agent of a node whose identity was not revoked, an administrator.
type Identity struct {
	Kind Kind `json:"kind" enum:"controller,agent,administrator"`
	// Name is the full name of the controller, node or administrator.
	Name string      `json:"name"`
	Leaf phases.Side `json:"leaf" enum:"before,after,neither,unknown" doc:"which root signed the leaf that was seen last"`
	// TrustsBefore and TrustsAfter say which of the two roots its verifier uses, as it says itself.
	TrustsBefore bool `json:"trustsBefore"`
	TrustsAfter  bool `json:"trustsAfter"`
	// Connected: an agent with a stream.
	Connected bool `json:"connected,omitempty"`
	// Seen is when another one saw it last, of an administrator when its present certificate was used last; zero: not since the rotation began.
	Seen time.Time `json:"seen,omitzero"`
	// Stray: on the way back, a certificate of the root that goes was signed for it after the leaf that was seen. It may be about to take it.
	Stray bool `json:"stray,omitempty" doc:"on the way back: a certificate of the root that goes was signed for it after the leaf that was seen"`
	// Named is why a person does not wait for it; empty when it is waited for.
	Named string `json:"named,omitempty"`

	id string // SPIFFE ID
}

// View is all that decisions are made from. It is read from the state in Apply and by readers alike.
type View struct {
	Now    time.Time
	Phase  phases.Phase
	Paused bool
	// Frozen is why no effect may begin; empty when the system is not frozen.
	Frozen string
	// Signer says why the root that comes cannot sign; empty when it can.
	Signer string
	// Turn is who takes its identity now: the full name of a controller, Agents, or empty.
	Turn       string
	Identities []Identity
}

// Agents is the turn of all agents: after the last controller.
const Agents = "agents"
