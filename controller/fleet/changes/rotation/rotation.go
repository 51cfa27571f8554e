// Package rotation replaces the CA of a running ring: distribute, prove, reissue, prove, retire. A rollback is possible
// until the retire.
//
// It keeps one invariant: any two live members of a ring trust each other in both directions. The leader checks the gates at
// each transition, and Apply at each claim for a leaf or for less trust. A gate without enough information stays closed.
// Package rollout runs the waves and the agents write the files. This package decides when.
package rotation

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/ring"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// Kind says what a rotation changes.
type Kind string

// The kinds. Rekey keeps the root, so truststores do not change. Takeover replaces the leaves of another CA, whose
// anchors stay. Peer replaces only the CA of the internode ports.
const (
	Root      Kind = "root"
	Rekey     Kind = "rekey"
	Takeover  Kind = "takeover"
	Algorithm Kind = "algorithm"
	Peer      Kind = "peer"
)

// Reason explains why a step waits or is refused. Its code names a gate. Its node is a short name, or the address of a
// member that CSM does not know.
type Reason = rollout.Reason

// View is the input of all decisions. The leader, the guard and readers build it the same way.
type View struct {
	Phase  phases.Phase
	Kind   Kind
	Paused bool
	// Frozen describes the freeze that stops the rotation, if there is one. FreezeRemedy says how to lift it.
	Frozen, FreezeRemedy string
	// Doubts say why the list of members is uncertain.
	Doubts []ring.Doubt
	// Members holds every member that two peers report, whether or not it is enrolled or up.
	Members []Member
	// Signer says why the CA for new leaves cannot sign. It is empty if it can.
	Signer string
	// Expired is true if the old root has expired. See oldRootExpired.
	Expired bool
	// Clients holds the applications that would break if the outgoing CA were withdrawn.
	Clients []Client
	// Bundles holds the bundle versions that would break. WorkingBundles counts the cluster's bundles that work now.
	Bundles        []Bundle
	WorkingBundles int
	// Seen holds the clients that are not known to trust the new CA.
	Seen []Seen
	// Canary is the full name of the node that got the first new leaf, while the rotation waits for clients.
	Canary  string
	Rollout Rollout
	// Idle is true if no node has to move in this phase.
	Idle bool
	// IsRetireConfirmed is true for a take-over whose retire is a part of a running `csm cluster secure`.
	IsRetireConfirmed bool
	// Automatic is true if the leader has started the rotation, to shut out former peers.
	Automatic bool
	// If Emergency is true, the checks in Relaxed are skipped. Wide nodes then get a leaf at once, if relaxWidth is among them.
	Emergency bool
	Relaxed   []string
	Wide      int
	// LinksAccepted is true if an operator has accepted old internode connections.
	LinksAccepted bool
	// ByRestart is true if an operator has chosen to end them by a rolling restart.
	ByRestart bool
	// Waived holds the waivers that an operator has given.
	Waived []string
	// RackWidth is how many nodes of a rack may redial at once, and Racks counts the racks of all data centres. Both are set only
	// where closing is planned or due.
	RackWidth, Racks int
	// SweepsLast is true if an emergency closes all old connections after the retire. It is set with RackWidth.
	SweepsLast bool
}

// Member is one member of the ring.
type Member struct {
	// Name is the node's short name, or the address of a member that CSM does not know.
	Name string
	// Node is the full name. It is empty if CSM does not know the member.
	Node        string
	HostID      string
	Address     string
	Incarnation uint64
	// Active is true if the agent's identity is valid and may act.
	Active  bool
	Up      bool
	State   string
	Version string
	// Liveness is the node's own state, for readers. Gates rely on Up, which its peers report.
	Liveness string
	// Datacenter and Rack are the location that the member reports.
	Datacenter, Rack string
	// Aside is the operator's reason for setting this incarnation aside, if any.
	Aside  string
	Stores []Store
	// OldLinks counts the internode connections that are older than the new leaves, or is -1 if unknown. Links says why the
	// number is unknown, or what prevents closing the connections.
	OldLinks int
	Links    string
	// Cycling is true while a request to close them is open.
	Cycling bool
	// Redialled is true if its Cassandra has dialled its peers since all leaves were replaced.
	Redialled bool
	closing   closingState
	// Unprovable says why its internode port cannot be proved. It is empty if it can.
	Unprovable string
	// Waiting is true if the node has our stores but its Cassandra has never started, so gossip does not list it.
	Waiting bool
	// Plaintext is true in a take-over if the node uses TLS on no port. It has no trust to lose, and no leaf to replace.
	Plaintext bool
	// isRevoked is true in an automatic rotation if its agent is revoked.
	isRevoked bool
}

// isGated reports whether the member gates check this member. They skip a member that is set aside and down. They also
// skip one that never started, which startedGate covers.
func (m Member) isGated() bool { return !m.Waiting && (m.Aside == "" || m.Up) }

// isExcluded reports whether the member was set aside and is down.
func (m Member) isExcluded() bool { return m.Aside != "" && !m.Up }

// isChangingRanges reports whether the member joins, leaves or moves.
func (m Member) isChangingRanges() bool {
	return slices.Contains([]string{"joining", "leaving", "moving"}, m.State)
}

// Store is one pair of keystore and truststore of a member.
type Store struct {
	Name string
	// Signer is the authority of its next leaf.
	Signer string
	// Move is the requested move that is still open. It is unspecified if there is none, or if the agent decides.
	Move agentv1.MoveKind
	// Owed is the next move of an earlier rotation that the store missed, if any.
	Owed agentv1.MoveKind
	// Behind is true if the files are older than this phase requires.
	Behind bool
	// Files says which CA signed the leaf in the files, proved or not.
	Files phases.Side
	// Lacks is true if the truststore lacks an anchor of the new CA.
	Lacks bool
	// Stale is true if the truststore still holds a withdrawn anchor.
	Stale bool
	// Moving is true from a claim until its proof.
	Moving bool
	// Leaf says which CA signed the leaf that a neighbour saw. It is Unknown without a current proof.
	Leaf  phases.Side
	Ports []Port
	// These fields are set only in a take-over. Kept is true if our leaf replaced another CA's leaf. Stays is true if a
	// rollback leaves our leaf in place, because the store had no other or because the operator chose so. Gone says why the
	// previous leaf cannot be restored. LacksBefore is true if this store would not trust the previous leaves.
	Kept, Stays bool
	Gone        *cause.Cause
	LacksBefore bool
}

// Port is a TLS port of a store.
type Port struct {
	Name string
	// Trusts is true if the port accepted a neighbour's certificate of the new CA with the current files.
	Trusts bool
	// Marker is true if the port asks for no certificate, so that no handshake can prove its trust. It must then serve a
	// marker: a leaf that is newer than the truststore, which shows that Cassandra has reloaded both files.
	Marker bool
	// ByReload is true if the port asks for no certificate and cannot get a marker, so Trusts rests on a verified
	// reload.
	ByReload bool
	// Exempt says why the port cannot be proved. It is empty if it can.
	Exempt string
	// CQL is true for a port that applications connect to.
	CQL bool
}

// Client is an application with a certificate of the outgoing CA, or an unregistered client that was seen.
type Client struct {
	Name, Detail string
	// Until is when its certificate expires, or zero if unknown.
	Until time.Time
	// Named is true if an operator has accepted that it may break.
	Named bool
	// cause is Detail as data. A bundle has none.
	cause cause.Cause
	// host is the common name of a certificate that only serves, or empty.
	host string
}

// Rollout describes the waves of the current phase.
type Rollout struct {
	Name string
	// State is the rollout's state, or empty before it starts.
	State  string
	Detail string
}
