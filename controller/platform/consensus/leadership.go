package consensus

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/diskspace"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// leadership notifies waiters of leadership changes.
type leadership struct {
	ctx    context.Context
	notify chan bool
	// ready is the term whose TermStart this controller applied as its leader.
	ready atomic.Uint64
	// changes counts the leaders observed.
	changes atomic.Uint64

	mu      sync.Mutex
	changed chan struct{}
	// reign is cancelled through end when raft reports a new leader or none.
	reign   context.Context
	end     context.CancelFunc
	leading bool
	subs    []chan bool
}

func (l *leadership) init(ctx context.Context) {
	l.notify = make(chan bool, 64)
	l.changed = make(chan struct{})
	l.ctx = ctx
	l.reign, l.end = context.WithCancel(ctx)
}

func (l *leadership) observe(ctx context.Context, r *raft.Raft) {
	seen := make(chan raft.Observation, 16)
	var previous atomic.Value
	o := raft.NewObserver(seen, false, func(o *raft.Observation) bool {
		seen, leader := o.Data.(raft.LeaderObservation)
		// A leader that moved sends its old address in heartbeats and its new one with entries. Raft reports each switch.
		if !leader || previous.Swap(seen.LeaderID) == seen.LeaderID {
			return false
		}
		if seen.LeaderID != "" {
			l.changes.Add(1)
		}
		return true
	})
	r.RegisterObserver(o)
	go func() {
		defer r.DeregisterObserver(o)
		for {
			select {
			case <-seen:
				l.succeed()
				l.wake()
			case <-ctx.Done():
				return
			}
		}
	}()
}

func (l *leadership) succeed() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.end()
	l.reign, l.end = context.WithCancel(l.ctx)
}

// present returns a context that is cancelled when the leader changes. Calls to the leader use it, because a
// partitioned or hung leader never answers and the connection takes 13 s to time out.
func (l *leadership) present() context.Context {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.reign
}

// wake wakes all that wait for a change.
func (l *leadership) wake() {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.changed)
	l.changed = make(chan struct{})
}

func (l *leadership) wait() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.changed
}

func (l *leadership) set(leading bool) {
	l.mu.Lock()
	l.leading = leading
	for _, s := range l.subs {
		replace(s, leading)
	}
	l.mu.Unlock()
	l.wake()
}

func (l *leadership) subscribe() <-chan bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := make(chan bool, 1)
	c <- l.leading
	l.subs = append(l.subs, c)
	return c
}

// replace stores v in a channel of capacity one, dropping any older value.
func replace(c chan bool, v bool) {
	for {
		select {
		case c <- v:
			return
		default:
		}
		select {
		case <-c:
		default:
		}
	}
}

// IsLeader reports whether this controller is the leader. The answer may be slightly out of date.
func (n *Node) IsLeader() bool { return n.raft.State() == raft.Leader && !n.muted() }

// LeaderCh implements Quorum.
func (n *Node) LeaderCh() <-chan bool { return n.leaders.subscribe() }

// Leader implements Quorum.
func (n *Node) Leader() string {
	_, id := n.raft.LeaderWithID()
	if id == "" || string(id) == n.cfg.NodeID && n.muted() {
		return ""
	}
	return n.dir.name(string(id))
}

// followLeadership runs the leader's duties while this controller leads.
func (n *Node) followLeadership() {
	stop, leading := func() {}, false
	for {
		select {
		case <-n.dog.Changed():
			if leading && len(n.otherVoters()) > 0 { // raft reports the lost leadership only after the stall
				n.leaders.set(n.IsLeader())
			}
			n.logStall()
		case leading = <-n.leaders.notify:
			stop()
			stop = func() {}
			n.leaders.set(leading && !n.muted())
			if leading {
				ctx, cancel := context.WithCancel(n.ctx)
				done := make(chan struct{})
				go func() {
					defer close(done)
					n.lead(ctx)
				}()
				stop = func() { cancel(); <-done }
			}
		case <-n.ctx.Done():
			stop()
			return
		}
	}
}

// lead runs the leader's duties other than replication until ctx ends.
func (n *Node) lead(ctx context.Context) {
	term := n.raft.CurrentTerm()
	n.cfg.Logger.Info("this controller leads", "term", term)
	if !n.leadToFloor(ctx) {
		return
	}
	for !n.startTerm(ctx, term) {
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			return
		}
	}
	n.leaders.ready.Store(term)
	n.leaders.wake()
	n.admitFirst(ctx)
	n.pilot.Start(ctx)
	var schema sync.WaitGroup
	defer schema.Wait()
	schema.Go(func() { n.completeSchema(ctx) })
	schema.Go(func() { n.keepStateClock(ctx) })
	w := n.store.Watch("system/controllers/")
	defer w.Close()
	again := time.NewTicker(time.Second)
	defer again.Stop()
	for {
		if err := n.reconcile(ctx); err != nil && ctx.Err() == nil {
			n.cfg.Logger.Warn("failed to update the raft configuration; trying again", "error", err)
		}
		n.helpStranded(ctx)
		n.handOverIfUnfit()
		n.handOverIfUnreachable()
		select {
		case <-w.C():
		case <-again.C:
		case <-ctx.Done():
			<-n.pilot.Stop()
			return
		}
	}
}

// startTerm applies TermStart. After that, everything that earlier leaders committed is applied here.
func (n *Node) startTerm(ctx context.Context, term uint64) bool {
	e, err := state.NewEnvelope(state.Proposal{Command: &clusterv1.TermStart{Term: term, Leader: n.cfg.Name},
		Actor: "system", Timeout: state.MaxDeadline}, later(n.cfg.Clock.Now(), n.store.Now()))
	if err != nil {
		n.cfg.Logger.Error("cannot begin the term", "error", err)
		return false
	}
	a := n.append(ctx, e)
	return a.class == clusterv1.OutcomeClass_OUTCOME_CLASS_DECIDED && a.outcome.GetFault() == nil && n.raft.CurrentTerm() == term
}

// admitFirst writes the first row of the members table: that of the controller which bootstrapped the system.
func (n *Node) admitFirst(ctx context.Context) {
	if err := n.dir.reload(ctx, n.store); err != nil || len(n.dir.all()) > 0 {
		return
	}
	conf := n.raft.GetConfiguration()
	if conf.Error() != nil || len(conf.Configuration().Servers) != 1 {
		return
	}
	m := Member{Name: n.cfg.Name, ID: n.cfg.NodeID, Address: n.cfg.Advertise, Region: n.cfg.Region, Zone: n.cfg.Zone,
		Key: n.cfg.Identity.Key, KEKPublic: n.cfg.KEKPublic, Version: n.cfg.Version}
	if _, err := n.Propose(ctx,
		state.Proposal{Command: &clusterv1.AdmitFirst{Member: m.Proto()}, Actor: "system", Reason: "bootstrap"}); err != nil {
		n.cfg.Logger.Error("cannot record the first controller", "error", err)
	}
}

// reconcile makes raft's configuration match the members table. It drops removed members, adds approved ones as
// non-voters, and updates addresses. The promoter decides on votes.
func (n *Node) reconcile(ctx context.Context) error {
	if err := n.dir.reload(ctx, n.store); err != nil {
		return err
	}
	want := map[raft.ServerID]Member{}
	for _, m := range n.dir.trusted() {
		want[raft.ServerID(m.ID)] = m
	}
	if len(want) == 0 {
		return nil
	}
	if _, me := want[raft.ServerID(n.cfg.NodeID)]; !me {
		n.cfg.Logger.Warn("this controller was removed; transferring leadership")
		return n.raft.LeadershipTransfer().Error()
	}
	conf := n.raft.GetConfiguration()
	if err := conf.Error(); err != nil {
		return err
	}
	have := map[raft.ServerID]raft.Server{}
	for _, s := range conf.Configuration().Servers {
		have[s.ID] = s
		if _, member := want[s.ID]; !member {
			n.cfg.Logger.Info("removing a controller from raft", "id", s.ID, "address", s.Address)
			if err := n.raft.RemoveServer(s.ID, 0, 5*time.Second).Error(); err != nil {
				return err
			}
		}
	}
	for id, m := range want {
		s, in := have[id]
		if in && s.Address == raft.ServerAddress(m.Address) {
			continue
		}
		change := n.raft.AddNonvoter
		if in && s.Suffrage == raft.Voter {
			change = n.raft.AddVoter
		}
		if err := change(id, raft.ServerAddress(m.Address), 0, 5*time.Second).Error(); err != nil {
			return err
		}
	}
	return nil
}

// unfit returns why this controller must not accept a kind of command as leader, or nil if it may.
func (n *Node) unfit(kind string) *fault.Error {
	if f := n.diskLow.Load(); f != nil && (!revocations[kind] || n.diskLevel() == diskspace.Full) {
		return f
	}
	return n.mayDate()
}

// handOverIfUnfit tries to transfer leadership if the disk is low or the clock is wrong. A clock that has just jumped
// does not count, because it is compared with the others within a second.
func (n *Node) handOverIfUnfit() {
	f, transfer := n.clockWrong(), n.raft.LeadershipTransfer
	if low := n.diskLow.Load(); low != nil {
		// If all disks are equally low, a steady leader can still take revocations.
		if better := n.votersBetterThan(n.diskLevel()); len(better) > 0 {
			to := better[rand.IntN(len(better))] // one of them may be unable to lead
			f, transfer = low, func() raft.Future { return n.raft.LeadershipTransferToServer(to.ID, to.Address) }
		}
	}
	if f == nil || len(n.peerAddresses()) == 0 {
		return
	}
	n.cfg.Logger.Warn("transferring leadership", "why", f.Message)
	if err := transfer().Error(); err != nil {
		n.cfg.Logger.Warn("failed to transfer leadership", "error", err)
	}
}

// TransferLeadership implements Quorum.
func (n *Node) TransferLeadership(ctx context.Context, name string) error {
	if !n.IsLeader() {
		c, err := n.leaderClient(ctx)
		if err != nil {
			return err
		}
		_, err = clusterv1.NewClusterServiceClient(c).TransferLeadership(ctx, &clusterv1.TransferLeadershipRequest{To: name})
		return fault.FromGRPC(err)
	}
	var f raft.Future
	if name == "" {
		f = n.raft.LeadershipTransfer()
	} else if name == n.cfg.Name {
		return nil
	} else {
		m, ok := n.dir.find(func(m Member) bool { return m.Name == name })
		if !ok {
			return fault.New(fault.NotFound, "no-such-controller", "there is no controller %q", name).
				Do("list them: `csm system controllers`")
		}
		f = n.raft.LeadershipTransferToServer(raft.ServerID(m.ID), raft.ServerAddress(m.Address))
	}
	if err := f.Error(); err != nil {
		return fault.Wrap(err, fault.Unavailable, "no-transfer", "leadership was not handed over").
			Do("see `csm status`: another voter must be reachable and caught up")
	}
	return nil
}

// stamped encodes an envelope for the log.
func stamped(e *clusterv1.Envelope) ([]byte, error) {
	return proto.MarshalOptions{Deterministic: true}.Marshal(e)
}
