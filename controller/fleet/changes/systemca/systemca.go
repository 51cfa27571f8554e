// Package systemca rotates the root that signs the identities of controllers, agents and administrators. The phases are
// distribute -> reissue -> reissued -> retire -> done. A rollback is possible until the retire.
//
// Its invariant: every controller, and every agent that is not excepted, can verify its peers and is accepted by them.
// The leader checks the gates for each transition, and a gate that lacks information refuses. Package authority
// creates the keys and certificates. Controllers observe in handshakes which identities are in use, and report them
// with SawIdentities.
package systemca

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
)

// renewsIdentities reports whether identities change in this phase.
func renewsIdentities(p phases.Phase) bool { return p == phases.Reissue || p == phases.Undoing }

// wantedRoot returns the root that should have signed every identity in phase p.
func wantedRoot(p phases.Phase) phases.Side {
	if p.Undo() {
		return phases.Before
	}
	return phases.After
}

// Reason explains why a step waits or is refused. Its Node is the full name of a controller, node or administrator.
type Reason = rollout.Reason

// Kind is the kind of an identity.
type Kind string

// The kinds.
const (
	Controller Kind = "controller"
	Agent      Kind = "agent"
	Admin      Kind = "administrator"
)

// Identity is a party that a rotation waits for: a controller in the members table, an agent whose identity is not
// revoked, or an administrator.
type Identity struct {
	Kind Kind `json:"kind" enum:"controller,agent,administrator"`
	// Name is the full name of the controller, node or administrator.
	Name string      `json:"name"`
	Leaf phases.Side `json:"leaf" enum:"before,after,neither,unknown" doc:"which root signed the leaf that was seen last"`
	// TrustsBefore and TrustsAfter say whether its verifier holds the old and the new root, by its own report.
	TrustsBefore bool `json:"trustsBefore"`
	TrustsAfter  bool `json:"trustsAfter"`
	// Connected is true for an agent that has a stream.
	Connected bool `json:"connected,omitempty"`
	// Seen is when a controller last saw the identity. For an administrator, it is the last use of the current certificate.
	// It is zero if there was no sighting since the rotation began.
	Seen time.Time `json:"seen,omitzero"`
	// Stray is true during a rollback if the outgoing root signed a certificate for it after the leaf that was seen. It
	// may be about to install that certificate.
	Stray bool `json:"stray,omitempty" doc:"on the way back: a certificate of the root that goes was signed for it after the leaf that was seen"`
	// Named is the reason that an operator gave for an exception. It is empty if the rotation waits for the identity.
	Named string `json:"named,omitempty"`

	id string // SPIFFE ID
}

// View is the only input of decisions. The leader and readers both load it from the state.
type View struct {
	Now    time.Time
	Phase  phases.Phase
	Paused bool
	// Frozen describes the freeze; empty when the system is not frozen.
	Frozen string
	// Signer says why the new root cannot sign; empty when it can.
	Signer string
	// KeyLost is true if the old root has not certified the new one.
	KeyLost bool
	// Turn is the full name of the controller that renews now, Agents, or empty.
	Turn       string
	Identities []Identity

	newPin string
}

// Agents is the value of Turn for all agents. They renew after the last controller.
const Agents = "agents"
