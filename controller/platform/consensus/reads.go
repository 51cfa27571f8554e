package consensus

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	tickEvery = 500 * time.Millisecond
	// maxTickGap is the silence after which a follower asks for new ticks, because a tick does not say when it was sent.
	maxTickGap = 4 * tickEvery
)

// verifier shares one raft leadership check among all waiting callers. A caller that arrives during a round waits for
// the next one, because a check that began before a read proves nothing for it.
type verifier struct {
	mu      sync.Mutex
	running bool
	next    *round
}

type round struct {
	done chan struct{}
	err  error
}

func (v *verifier) do(ctx context.Context, ask func() error) error {
	v.mu.Lock()
	if v.next == nil {
		v.next = &round{done: make(chan struct{})}
	}
	r := v.next
	if !v.running {
		v.running = true
		go v.run(ask)
	}
	v.mu.Unlock()
	select {
	case <-r.done:
		return r.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (v *verifier) run(ask func() error) {
	for {
		v.mu.Lock()
		r := v.next
		v.next = nil
		v.running = r != nil
		v.mu.Unlock()
		if r == nil {
			return
		}
		r.err = ask()
		close(r.done)
	}
}

// readIndex runs on the leader. It reads the index applied to SQLite, then verifies that it is still the leader.
func (n *Node) readIndex(ctx context.Context) (index, term uint64, err error) {
	term = n.raft.CurrentTerm()
	if !n.IsLeader() || n.leaders.ready.Load() != term {
		return 0, 0, fault.New(fault.Unavailable, "no-leader", "%s does not lead, or has only begun to", n.cfg.Name).Do("try again")
	}
	index = n.store.Applied()
	if err := n.verifying.do(ctx, n.verifyLeader); err != nil {
		return 0, 0, fault.Wrap(err, fault.Unavailable, "no-leader", "%s could not prove that it leads", n.cfg.Name).Do("try again")
	}
	if n.raft.CurrentTerm() != term {
		return 0, 0, fault.New(fault.Unavailable, "no-leader", "the term changed meanwhile").Do("try again")
	}
	return index, term, nil
}

// verifyLeader returns nil once a majority has followed this leader at some time after the call.
//
// Raft's VerifyLeader sends the heartbeats, but also counts answers to earlier requests. A leader that was paused finds those in
// its sockets, although the others have elected another one since.
func (n *Node) verifyLeader() error {
	began, term, reign := time.Now(), n.raft.CurrentTerm(), n.leaders.present()
	if err := n.raft.VerifyLeader().Error(); err != nil {
		return err
	}

	conf := n.raft.GetConfiguration()
	if err := conf.Error(); err != nil {
		return err
	}
	others, need := restOfMajority(conf.Configuration(), raft.ServerID(n.cfg.NodeID))

	ctx, cancel := context.WithTimeout(reign, DefaultTimeout)
	defer cancel()
	if !n.acks.Await(ctx, others, need, term, began) {
		return raft.ErrLeadershipLost
	}
	return nil
}

// restOfMajority returns the voters besides self, and how many of them form a majority with it.
func restOfMajority(c raft.Configuration, self raft.ServerID) (others []raft.ServerID, need int) {
	own := 0
	for _, s := range c.Servers {
		switch {
		case s.Suffrage != raft.Voter:
		case s.ID == self:
			own = 1
		default:
			others = append(others, s.ID)
		}
	}
	return others, (len(others)+own)/2 + 1 - own
}

// ReadIndex implements the leader's side.
func (s service) ReadIndex(ctx context.Context, _ *clusterv1.ReadIndexRequest) (*clusterv1.ReadIndexResponse, error) {
	index, term, err := s.n.readIndex(ctx)
	if err != nil {
		return nil, err
	}
	return &clusterv1.ReadIndexResponse{Index: index, Term: term}, nil
}

// Linearize implements Quorum. It gives up after DefaultTimeout, so that a client has time left for another controller.
func (n *Node) Linearize(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, max(DefaultTimeout, n.cfg.MinWriteTimeout))
	defer cancel()

	for try := 0; ; try++ {
		changed := n.leaders.wait()
		index, err := n.askIndex(ctx)
		if err == nil {
			return n.store.WaitApplied(ctx, index)
		}
		select {
		case <-changed:
		case <-time.After(leaderBackoff.Pause(try)):
		case <-ctx.Done():
			return n.noQuorum()
		case <-n.ctx.Done():
			return fault.New(fault.Unavailable, "shutting-down", "this controller is shutting down").Do("ask another controller")
		}
	}
}

func (n *Node) askIndex(ctx context.Context) (uint64, error) {
	if n.IsLeader() {
		index, _, err := n.readIndex(ctx)
		return index, err
	}
	reign := n.leaders.present()
	cc, err := n.leaderClient(ctx)
	if err != nil {
		return 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	defer context.AfterFunc(reign, cancel)()
	r, err := clusterv1.NewClusterServiceClient(cc).ReadIndex(ctx, &clusterv1.ReadIndexRequest{})
	return r.GetIndex(), err
}

// ticks holds the leader's applied indexes that we have not reached yet, and the send time of the newest one we have.
type ticks struct {
	mu      sync.Mutex
	waiting []tick
	reached time.Time
}

type tick struct {
	applied uint64
	sent    time.Time
}

const maxTicks = 2400 // twenty minutes; dropping older ticks only overstates the age

func (t *ticks) add(applied uint64, sent time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.waiting) >= maxTicks {
		t.waiting = t.waiting[1:]
	}
	t.waiting = append(t.waiting, tick{applied, sent})
}

func (t *ticks) age(applied uint64, now time.Time) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := 0
	for ; i < len(t.waiting) && t.waiting[i].applied <= applied; i++ {
		if t.waiting[i].sent.After(t.reached) {
			t.reached = t.waiting[i].sent
		}
	}
	t.waiting = t.waiting[i:]
	if t.reached.IsZero() {
		return AgeUnknown
	}
	return max(now.Sub(t.reached), 0)
}

// Age implements Quorum. It is 0 on a leader that a majority has just confirmed. On a follower it is the time since the
// leader sent the newest tick whose index is applied here.
func (n *Node) Age() time.Duration {
	now := time.Now()
	if n.raft != nil && n.IsLeader() && n.leaders.ready.Load() == n.raft.CurrentTerm() {
		n.ticks.add(n.store.Applied(), n.leadConfirmedAt(now)) // if it loses leadership, its age counts from then
		if n.ticks.age(n.store.Applied(), now) < leaderIsCurrentFor {
			return 0
		}
	}
	return n.ticks.age(n.store.Applied(), now)
}

// Ticks implements the leader's side.
func (s service) Ticks(_ *clusterv1.TicksRequest, out grpc.ServerStreamingServer[clusterv1.TicksResponse]) error {
	every := time.NewTicker(tickEvery)
	defer every.Stop()
	for {
		term := s.n.raft.CurrentTerm()
		if !s.n.IsLeader() || s.n.leaders.ready.Load() != term {
			return fault.New(fault.Unavailable, "no-leader", "%s does not lead", s.n.cfg.Name).Do("ask the leader")
		}
		if err := out.Send(&clusterv1.TicksResponse{Applied: s.n.store.Applied(), Term: term}); err != nil {
			return err
		}
		select {
		case <-every.C:
		case <-out.Context().Done():
			return nil
		case <-s.n.ctx.Done():
			return nil
		}
	}
}

// followTicks receives ticks from the current leader.
func (n *Node) followTicks() {
	for n.ctx.Err() == nil {
		reign := n.leaders.present()
		if n.IsLeader() {
			n.Age()
		} else if cc, err := n.leaderClient(n.ctx); err == nil {
			n.listen(reign, cc)
		}
		select {
		case <-n.leaders.wait():
		case <-time.After(tickEvery / 2):
		case <-n.ctx.Done():
		}
	}
}

func (n *Node) listen(ctx context.Context, cc *grpc.ClientConn) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := clusterv1.NewClusterServiceClient(cc).Ticks(ctx, &clusterv1.TicksRequest{})
	if err != nil {
		return
	}
	var term uint64
	for received := time.Now(); ; received = time.Now() {
		t, err := stream.Recv()
		if err != nil || t.GetTerm() < term || n.IsLeader() {
			return
		}
		if time.Since(received) > maxTickGap { // it may have waited in a buffer, as while this process was paused
			return
		}

		term = t.GetTerm()
		n.ticks.add(t.GetApplied(), time.Now().Add(-n.contacts.rtt(n.leaderID())))
	}
}

func (n *Node) leaderID() string {
	_, id := n.raft.LeaderWithID()
	return string(id)
}
