package resttest

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/region"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Quorum is a fake for consensus. It starts as one healthy controller.
type Quorum struct {
	world *World
	// untilLoss counts down to the proposal whose answer is lost.
	untilLoss atomic.Int64
	// missed is the change that Lag holds back.
	missed atomic.Pointer[func()]

	mu     sync.Mutex
	err    error
	behind error
	age    time.Duration
	extra  []consensus.MemberStatus
	differ bool
	health consensus.Health
	up     consensus.Upgrade
	// Linearized counts the linearizable reads asked for.
	Linearized int
}

// Lose makes everything that needs a quorum fail.
func (q *Quorum) Lose() {
	q.set(func() {
		q.err = fault.New(fault.Unavailable, "no-quorum", "there is no quorum: 1 of 3 controllers answers").Do("start csm2 or csm3")
		q.age = time.Minute
	})
}

// SetAge sets the age of the state.
func (q *Quorum) SetAge(age time.Duration) { q.set(func() { q.age = age }) }

// Pending adds a controller that asks to join.
func (q *Quorum) Pending(name, fingerprint string) {
	q.set(func() {
		q.extra = append(q.extra,
			consensus.MemberStatus{Name: name, Region: "us", State: "pending", Address: name + ":9642", KeyFingerprint: fingerprint})
	})
}

// HasHistory reports false, because a World keeps no log and no snapshot.
func (*Quorum) HasHistory(uint64) (bool, error) { return false, nil }

// DropHistory does nothing.
func (*Quorum) DropHistory(context.Context, uint64) error { return nil }

// Differ makes the checksums of two controllers unequal.
func (q *Quorum) Differ() { q.set(func() { q.differ = true }) }

// SetHealth sets the health that the controller reports.
func (q *Quorum) SetHealth(h consensus.Health) { q.set(func() { q.health = h }) }

func (q *Quorum) set(f func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	f()
}

// Linearize counts the call, and fails after Lose.
func (q *Quorum) Linearize(context.Context) error {
	q.learnMissed()
	q.mu.Lock()
	defer q.mu.Unlock()
	q.Linearized++
	return q.err
}

// CatchUp succeeds at once, because proposals are applied locally. It fails after Behind.
func (q *Quorum) CatchUp(context.Context) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.behind
}

// Behind makes csm1 act as if it had acknowledged writes without applying them.
func (q *Quorum) Behind() {
	q.set(func() {
		q.behind = fault.New(fault.Unavailable, "behind", "csm1 has acknowledged writes that it has not applied yet").
			Do("ask another controller")
	})
}

// Age returns the age of the state.
func (q *Quorum) Age() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.age
}

// Health returns the health of csm1, based on what SetHealth set.
func (q *Quorum) Health() consensus.Health {
	q.mu.Lock()
	defer q.mu.Unlock()
	h := q.health
	h.Age, h.Applied = q.age, q.world.Log.Store.Applied()
	if q.err == nil {
		h.Leader = "csm1"
	}
	if h.DiskFree == 0 {
		h.DiskFree = 0.5
	}
	return h
}

// IsLeader reports true while there is a quorum.
func (q *Quorum) IsLeader() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.err == nil
}

// Regions returns the region of csm1, with a status that is one hour old.
func (q *Quorum) Regions() []consensus.RegionStatus {
	can := region.Issue
	if !q.IsLeader() {
		can = region.Read
	}
	return []consensus.RegionStatus{{Region: region.Region{Name: "eu", Ability: can, Controllers: 1, Answering: 1, Leader: "csm1"},
		Since: q.world.Log.Clock.Now().Add(-time.Hour)}}
}

// Status lists csm1 and the controllers that asked to join.
func (q *Quorum) Status(context.Context) (consensus.Status, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	st := consensus.Status{ClusterID: systemID, Name: "csm1", Leader: "csm1", Term: 1,
		Applied: q.world.Log.Store.Applied(), Age: q.age, Quorum: q.err == nil, Writes: consensus.WritesPossible,
		Members: append([]consensus.MemberStatus{{Name: "csm1", Region: "eu", Zone: "a", Address: "csm1:9642", ID: "id1",
			Voter: true, State: "leader", Reachable: true,
			Applied: q.world.Log.Store.Applied(), Version: "dev", DiskFree: 0.5, DiskLimit: 0.05, KeyFingerprint: "aa"}}, q.extra...)}
	if q.err != nil {
		st.Leader, st.Problems, st.Writes = "", []string{q.err.Error()}, consensus.WritesUnknown
	}
	return st, nil
}

// Verify returns a fixed checksum for csm1, and after Differ a different one for csm2.
func (q *Quorum) Verify(ctx context.Context, actor string) ([]consensus.MemberChecksum, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.err != nil {
		return nil, q.err
	}
	c := consensus.MemberChecksum{Name: "csm1", Index: q.world.Log.Store.Applied(), Sum: [32]byte{1}, Rows: 7}
	if q.differ {
		d := c
		d.Name, d.Sum = "csm2", [32]byte{2}
		return []consensus.MemberChecksum{c, d}, nil
	}
	return []consensus.MemberChecksum{c}, nil
}

// JoinTokens reads the real table.
func (q *Quorum) JoinTokens(ctx context.Context) ([]consensus.Token, error) {
	return state.Read(ctx, q.world.Log.Store, members.Tokens)
}

// RevokeJoinToken proposes the real command.
func (q *Quorum) RevokeJoinToken(ctx context.Context, id, actor string) error {
	_, err := q.Propose(ctx, state.Proposal{Actor: actor, Command: &clusterv1.RevokeControllerToken{Id: id}})
	return err
}

// Approve compares the fingerprint, as the real one does.
func (q *Quorum) Approve(ctx context.Context, name, fingerprint, _ string) (consensus.Member, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i, m := range q.extra {
		if m.Name != name {
			continue
		}
		if m.KeyFingerprint != fingerprint {
			return consensus.Member{}, fault.New(fault.Refused, "wrong-fingerprint", "the key of %s has another fingerprint", name).
				Do("compare it with what it prints")
		}
		if state.OnlyTries(ctx) {
			return consensus.Member{}, state.ErrTried
		}
		q.extra[i].State = "approved"
		return consensus.Member{Name: name, KEKPublic: q.world.KEK.Public()}, nil
	}
	return consensus.Member{}, fault.New(fault.NotFound, "no-controller", "there is no controller %s", name)
}

// Remove forgets a controller.
func (q *Quorum) Remove(ctx context.Context, name, _, _ string) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i, m := range q.extra {
		if m.Name == name {
			if state.OnlyTries(ctx) {
				return state.ErrTried
			}
			q.extra = append(q.extra[:i], q.extra[i+1:]...)
			return nil
		}
	}
	return fault.New(fault.NotFound, "no-controller", "there is no controller %s", name)
}

// Looks returns the number of linearizable reads so far.
func (q *Quorum) Looks() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.Linearized
}

// Members returns only csm1. The HSM code needs it and Dial.
func (q *Quorum) Members(context.Context) ([]consensus.Member, error) {
	return []consensus.Member{{Name: "csm1", Region: "eu", State: members.Unsealed}}, nil
}

// Dial fails: there is no other controller.
func (q *Quorum) Dial(_ context.Context, name string) (grpc.ClientConnInterface, error) {
	return nil, noSuchController(name)
}

// WhileLeader returns ctx as a context of its own: the only controller never loses leadership.
func (q *Quorum) WhileLeader(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithCancel(ctx)
}

// Peers returns no names: a World has one controller.
func (q *Quorum) Peers() []string { return nil }

// Leader returns csm1.
func (q *Quorum) Leader() string { return "csm1" }

// TransferLeadership fails: there is no other voter.
func (q *Quorum) TransferLeadership(_ context.Context, name string) error {
	return noSuchController(name)
}

// Aside fails like Dial.
func (q *Quorum) Aside(name string) (*grpc.ClientConn, error) { return nil, noSuchController(name) }

func noSuchController(name string) error {
	return fault.New(fault.NotFound, "no-such-controller", "there is no controller %q", name)
}

// Answers reports true for csm1 alone.
func (q *Quorum) Answers(controller string) bool { return controller == "csm1" }

// SilentSince returns the zero time, because every other controller is no member.
func (q *Quorum) SilentSince(string) time.Time { return time.Time{} }

// RegionOf returns the region of csm1.
func (q *Quorum) RegionOf(string) string { return "eu" }

// AgentEndpoints returns the agent port of csm1.
func (q *Quorum) AgentEndpoints() []consensus.AgentEndpoint {
	return []consensus.AgentEndpoint{{Name: "csm1", Region: "eu", Address: q.world.Config.AgentsAddress(), Ready: true}}
}

// Removed returns nil: csm1 stays a member.
func (q *Quorum) Removed() error { return nil }

// FormerCallers returns none: a World has no cluster port.
func (q *Quorum) FormerCallers() []former.Caller { return nil }

// StateAge is the same as Age.
func (q *Quorum) StateAge() time.Duration { return q.Age() }
