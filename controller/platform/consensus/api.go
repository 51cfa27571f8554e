package consensus

import (
	"context"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/staleness"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// AgeUnknown is the age of a state that no leader has confirmed since startup.
const AgeUnknown = staleness.Unknown

// Module returns this package's tables and commands.
func Module() state.Module { return members.Module() }

// Quorum lists the methods of Node that domain packages and the server use.
type Quorum interface {
	state.Log
	// Linearize returns when everything acknowledged before the call can be read from the local state.
	Linearize(ctx context.Context) error
	// Age returns how far the local state lags behind the leader's.
	Age() time.Duration
	IsLeader() bool
	// Health returns this controller's health without contacting the others.
	Health() Health
	// LeaderCh returns a new channel that reports whether this controller is the leader, immediately and after each
	// change. The channel holds only the latest value.
	LeaderCh() <-chan bool
	// Leader returns the leader's name, or "" if no leader is known.
	Leader() string
	Status(ctx context.Context) (Status, error)
	Verify(ctx context.Context, actor string) ([]MemberChecksum, error)
	Members(ctx context.Context) ([]Member, error)
	// Dial returns the shared connection to a member.
	Dial(ctx context.Context, memberName string) (grpc.ClientConnInterface, error)

	CreateJoinToken(ctx context.Context, spec TokenSpec, actor string) (token string, info Token, err error)
	JoinTokens(ctx context.Context) ([]Token, error)
	RevokeJoinToken(ctx context.Context, id, actor string) error
	// Approve admits a pending controller. fingerprint is its key's, as the administrator verified it (64 hex digits).
	Approve(ctx context.Context, name, fingerprint, actor string) (Member, error)
	// ReportUnsealed records that this controller decrypted the canary. It may vote once it has caught up.
	ReportUnsealed(ctx context.Context) error
	Remove(ctx context.Context, name, actor, reason string) error
	// TransferLeadership transfers leadership to the named member, or to the most up-to-date one if name is empty.
	TransferLeadership(ctx context.Context, name string) error
	// Leave removes this controller from the system; Close it afterwards.
	Leave(ctx context.Context, actor string) error
	Close() error
}

var _ Quorum = (*Node)(nil)
