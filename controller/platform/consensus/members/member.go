// Package members owns the table of controllers and the tokens with which new controllers ask to join. The table
// decides which controllers may connect, replicate and vote. Raft's configuration follows it, and gossip has no say. A
// controller is identified by the SHA-256 of its public key, not by its certificate or address.
//
// Invariants: each name, ID and key appears in at most one row. A removed key is never admitted again. A token admits
// at most as many keys as it has uses, and only its hash is stored.
package members

import (
	"encoding/hex"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// State of a member; see clusterv1.MemberState.
type State string

// The states in order.
const (
	Pending  State = "pending"
	Approved State = "approved"
	Unsealed State = "unsealed"
)

// Member is one controller of the members table.
type Member struct {
	// Name is the primary key. ID is its raft server id.
	Name, ID string
	Address  string
	Region   string
	Zone     string
	// Key is the SHA-256 of its public key (SPKI).
	Key       [32]byte
	KEKPublic []byte
	State     State
	// Voter means that the member may be promoted to voter.
	Voter   bool
	Version string
	Joined  time.Time
	// Approved and Unsealed are zero until the member reaches those states.
	Approved, Unsealed time.Time
}

// Fingerprint is the key in lower-case hex, as administrators compare it.
func (m Member) Fingerprint() string { return hex.EncodeToString(m.Key[:]) }

// Trusted reports whether an administrator has approved the member, so that it may connect.
func (m Member) Trusted() bool { return m.State == Approved || m.State == Unsealed }

// Token describes a join token. It is safe to show: the secret itself is not stored.
type Token struct {
	ID, Name         string
	Created, Expires time.Time
	Uses, Used       int
	CreatedBy        string
}

var states = map[clusterv1.MemberState]State{
	clusterv1.MemberState_MEMBER_STATE_PENDING:  Pending,
	clusterv1.MemberState_MEMBER_STATE_APPROVED: Approved,
	clusterv1.MemberState_MEMBER_STATE_UNSEALED: Unsealed,
}

func (s State) proto() clusterv1.MemberState {
	for p, have := range states {
		if have == s {
			return p
		}
	}
	return clusterv1.MemberState_MEMBER_STATE_UNSPECIFIED
}

// Proto is the member on the wire.
func (m Member) Proto() *clusterv1.Member {
	return &clusterv1.Member{Name: m.Name, Id: m.ID, Address: m.Address, Region: m.Region, Zone: m.Zone, Key: m.Key[:],
		KekPublic: m.KEKPublic, State: m.State.proto(), Voter: m.Voter, Version: m.Version,
		JoinedMs: milli(m.Joined), ApprovedMs: milli(m.Approved), UnsealedMs: milli(m.Unsealed)}
}

// FromProto is the inverse of Proto.
func FromProto(p *clusterv1.Member) Member {
	m := Member{Name: p.GetName(), ID: p.GetId(), Address: p.GetAddress(), Region: p.GetRegion(), Zone: p.GetZone(),
		KEKPublic: p.GetKekPublic(), State: states[p.GetState()], Voter: p.GetVoter(), Version: p.GetVersion(),
		Joined: state.Time(p.GetJoinedMs()), Approved: state.Time(p.GetApprovedMs()), Unsealed: state.Time(p.GetUnsealedMs())}
	copy(m.Key[:], p.GetKey())
	return m
}

func milli(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}
