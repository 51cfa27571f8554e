package consensus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	autopilot "github.com/hashicorp/raft-autopilot"
	"golang.org/x/sync/semaphore"
	"golang.org/x/time/rate"
	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/gather"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/gossip"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/raftlog"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/startup"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/transport"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/wal"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/watchdog"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Node is this controller's member of the quorum. Its methods are safe for concurrent use.
type Node struct {
	cfg   Config
	store *state.Store
	dir   *directory
	trans *transport.Transport
	log   *wal.Log
	snaps raft.SnapshotStore
	raft  *raft.Raft
	net   *raft.NetworkTransport
	acks  *transport.Acks
	grpc  *grpc.Server
	talk  *gossip.Gossip
	pilot *autopilot.Autopilot
	dog   *watchdog.Dog

	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
	// began is when this controller started to probe the others.
	began time.Time
	// started is set once raft runs, and closed once shutdown begins.
	started, closed atomic.Bool

	// proposing limits the bytes of proposals pending here. appending limits those being appended here as leader.
	proposing, appending *semaphore.Weighted
	// dropping is held by DropHistory.
	dropping sync.Mutex
	// gather batches the entries that this controller appends as leader.
	gather gather.Batcher
	// owed is the highest index acknowledged through this controller, which may not be applied here yet.
	owed atomic.Uint64
	// vain is the value of owed for which a reader last timed out.
	vain      atomic.Uint64
	leaders   leadership
	verifying verifier
	contacts  contacts
	ticks     ticks
	clients   clients
	joins     *rate.Limiter
	matched   matched
	regions   regions
	// formerCalls are those of controllers from before a recovery. superseded is set once this controller knows that it is one.
	formerCalls former.Calls
	superseded  atomic.Pointer[former.Stop]
	// methods is nil until ServePeers is called.
	methods atomic.Pointer[peerMethods]

	diskLow  atomic.Pointer[fault.Error]
	judged   atomic.Pointer[judgement]
	excluded atomic.Pointer[fault.Error]
	// disagreed is when the clock of another member last differed from ours, or nil.
	disagreed atomic.Pointer[time.Time]
	// handedOver is when this controller last tried to hand over because it was unreachable. Only the leader's loop uses it.
	handedOver time.Time
	// schemaFailed says why this leader could not change the schema of the state.
	schemaFailed atomic.Pointer[string]
	free         atomic.Uint64 // parts per million of the disk
	freeBytes    atomic.Uint64
	stateBytes   atomic.Uint64
}

// Open starts the Node. Call Prepare before opening the store.
func Open(ctx context.Context, cfg Config, store *state.Store) (*Node, error) {
	return open(ctx, cfg, store, false)
}

// BootstrapSingle creates a new system with this controller as its only member. It returns once the controller is the
// leader, is in the members table, and has this binary's whole schema in force. It may be called again after a crash:
// if a log exists, it only opens it.
func BootstrapSingle(ctx context.Context, cfg Config, store *state.Store) (*Node, error) {
	n, err := open(ctx, cfg, store, true)
	if err != nil {
		return nil, err
	}
	for {
		w := store.Watch(resource.Controller(cfg.Name))
		if m, ok := n.dir.find(func(m Member) bool { return m.Name == cfg.Name }); ok && m.Trusted() && n.IsLeader() {
			w.Close()
			if err := n.completeNew(ctx); err != nil {
				return nil, errors.Join(err, n.Close())
			}
			return n, nil
		}
		select {
		case <-w.C():
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			w.Close()
			return nil, errors.Join(ctx.Err(), n.Close())
		}
		w.Close()
	}
}

func open(ctx context.Context, cfg Config, store *state.Store, bootstrap bool) (_ *Node, err error) {
	if err := cfg.fill(); err != nil {
		return nil, err
	}
	n := &Node{cfg: cfg, store: store, proposing: semaphore.NewWeighted(MaxInFlight), appending: semaphore.NewWeighted(MaxInFlight),
		joins: rate.NewLimiter(20, 50), began: time.Now()}
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.leaders.init(n.ctx)
	n.dir = &directory{identity: cfg.Identity, now: cfg.Clock.Now, current: func() bool {
		return n.started.Load() && n.Age() < 10*time.Second
	}}
	defer func() {
		if err != nil {
			n.Close()
		}
	}()
	if bootstrap {
		if err := plantFirst(cfg, store); err != nil {
			return nil, fmt.Errorf("begin the log: %w", err)
		}
	}
	if n.log, err = wal.Open(startup.LogDir(cfg.DataDir), raftlog.New(cfg.Logger, "wal")); err != nil {
		return nil, err
	}
	snaps, err := startup.Snapshots(cfg.DataDir, raftlog.New(cfg.Logger, "snapshots"))
	if err != nil {
		return nil, err
	}
	n.snaps = snaps
	if err := n.checkPrepared(snaps); err != nil {
		return nil, err
	}
	if err := n.dir.reload(ctx, store); err != nil {
		return nil, err
	}
	n.trans = transport.New(transport.Config{Listener: cfg.Listener, Advertise: cfg.Advertise, Certificate: cfg.Identity.Certificate,
		Roots: cfg.Identity.Roots, Guard: n.dir, Outsiders: outsiders{n}, Logger: cfg.Logger, Line: cfg.Drill.Line})
	n.clients.trans = n.trans
	if err := n.startRaft(snaps); err != nil {
		return nil, err
	}
	n.started.Store(true)
	n.lookAtDisk()
	n.judgeClocks()
	n.startServices()
	if n.talk, err = gossip.Start(gossip.Config{Name: cfg.Name, ID: cfg.NodeID, Advertise: cfg.Advertise,
		WAN: cfg.Profile == WAN, Logger: cfg.Logger,
		Listener: n.trans.Listener(transport.Gossip), Dial: n.dialGossip, Epoch: uint64(cfg.Clock.Now().UnixMilli())}); err != nil {
		return nil, err
	}
	for _, loop := range []func(){n.followTable, n.followLeadership, n.probe, n.followTicks, n.watchDisk, n.watchLeader, n.recordMove,
		n.watchLeaderProcess, n.watchForRecovery, n.cutHistory} {
		n.wg.Add(1)
		go func() {
			defer n.wg.Done()
			loop()
		}()
	}
	return n, nil
}

// checkPrepared repeats the lost-tail check, so that a caller that skipped Prepare cannot vote with a truncated log.
func (n *Node) checkPrepared(snaps raft.SnapshotStore) error {
	list, err := snaps.List()
	if err != nil {
		return err
	}
	d := startup.Disk{State: state.FileInfo{Applied: n.store.Applied()}}
	if len(list) > 0 {
		d.Snapshot = list[0]
	}
	if d.First, err = n.log.FirstIndex(); err != nil {
		return err
	}
	if d.Last, err = n.log.LastIndex(); err != nil {
		return err
	}
	return startup.LostTail(d)
}

// batchesInFlight is how many batches may be in flight to a follower. With raft's default of 2, a write to another
// region waits for the previous round trip.
const batchesInFlight = 16

func (n *Node) startRaft(snaps raft.SnapshotStore) error {
	n.dog = watchdog.New(n.ctx, n.cfg.tuning.stall, n.cfg.StallLimit, n.cfg.Fatal)
	var logs raft.LogStore = spaceGuard{n.log, n}
	if n.cfg.tuning.wrapLog != nil {
		logs = n.cfg.tuning.wrapLog(logs)
	}
	cached, err := raft.NewLogCache(512, watchdog.Log{LogStore: logs, Dog: n.dog})
	if err != nil {
		return err
	}
	timeout := 5 * time.Second
	if n.cfg.Profile == WAN {
		timeout = 10 * time.Second
	}
	n.net = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{Stream: n.trans.StreamLayer(), MaxPool: 3,
		MaxRPCsInFlight: batchesInFlight, Timeout: timeout,
		Logger: raftlog.New(n.cfg.Logger, "raft-net"), ServerAddressProvider: n, MsgpackUseNewTimeFormat: true})
	conf := n.cfg.raftConfig(n.leaders.notify)
	stable := watchdog.Stable{StableStore: n.log, Dog: n.dog}
	replication := transport.Replication{NetworkTransport: n.net, AskAgain: conf.ElectionTimeout * 2 / 3} // by then the next voter has had its turn; see silence
	n.acks = transport.NewAcks(transport.NewGate(replication, n.muted, n.follows, n.ctx.Done()))
	if n.raft, err = raft.NewRaft(conf, watchdog.FSM{Stepping: floorGuard{tracedStore{n.store, n.cfg.Tracer}}, Dog: n.dog}, cached,
		stable, forwardSnapshots{snaps, n.store}, n.acks); err != nil {
		return fault.Wrap(err, fault.Internal, "raft", "raft cannot start")
	}
	n.gather.Apply = n.raft.Apply
	n.leaders.observe(n.ctx, n.raft)
	n.pilot = n.newAutopilot()
	return nil
}

// ServerAddr implements raft.ServerAddressProvider: a member may move; raft's configuration follows later.
func (n *Node) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	if m, ok := n.dir.find(func(m Member) bool { return m.ID == string(id) }); ok {
		return raft.ServerAddress(m.Address), nil
	}
	if string(id) == n.cfg.NodeID { // raft asks at each reply of a new controller, whose table is still empty
		return raft.ServerAddress(n.cfg.Advertise), nil
	}
	return "", errors.New("not in the members table")
}

// lastWord is how long a removed controller's connections stay open, so that a controller that removed itself gets the
// response. Its new connections and calls are refused at once.
const lastWord = 100 * time.Millisecond

// followTable keeps the directory in sync with the members table and disconnects removed members.
func (n *Node) followTable() {
	w := n.store.Watch("system/controllers/")
	defer w.Close()
	again := time.NewTicker(5 * time.Second)
	defer again.Stop()
	for {
		if err := n.dir.reload(n.ctx, n.store); err != nil && n.ctx.Err() == nil {
			n.cfg.Logger.Warn("failed to read the members table", "error", err)
		}
		time.AfterFunc(lastWord, n.trans.Recheck)
		n.clients.keep(n.dir.trusted())
		n.talk.Peers(n.peerAddresses())
		n.leaders.wake()
		select {
		case <-w.C():
		case <-again.C:
		case <-n.ctx.Done():
			return
		}
	}
}

// peerAddresses maps the other members' names to their addresses.
func (n *Node) peerAddresses() map[string]string {
	out := map[string]string{}
	for _, m := range n.dir.trusted() {
		if m.ID != n.cfg.NodeID {
			out[m.Name] = m.Address
		}
	}
	return out
}

// Close transfers leadership if possible and stops the Node. The store stays open.
func (n *Node) Close() error {
	if n.closed.Swap(true) {
		return nil
	}
	if n.raft != nil && n.raft.State() == raft.Leader && len(n.peerAddresses()) > 0 {
		done := make(chan struct{})
		go func() {
			defer close(done)
			n.raft.LeadershipTransfer().Error()
		}()
		select {
		case <-done:
		case <-time.After(2 * time.Second):
		}
	}
	return n.stop()
}

// stop shuts down without transferring leadership.
func (n *Node) stop() error {
	n.closed.Store(true)
	n.cancel()
	var errs []error
	if n.talk != nil {
		n.talk.Close()
	}
	if n.raft != nil {
		errs = append(errs, n.raft.Shutdown().Error())
	}
	if n.grpc != nil {
		n.grpc.Stop()
	}
	n.clients.close()
	if n.net != nil {
		n.net.Close()
	}
	if n.trans != nil {
		errs = append(errs, n.trans.Close())
	} else if n.cfg.Listener != nil {
		n.cfg.Listener.Close()
	}
	n.wg.Wait()
	if n.log != nil {
		errs = append(errs, n.log.Close())
	}
	return errors.Join(errs...)
}

// Prepare runs the checks of package startup on a data folder. Call it before state.Open, and stop if it fails. It uses
// only DataDir, ClusterID, NodeID and Logger from cfg. It also verifies the state file, so the caller may set
// state.Options.Checked.
func Prepare(ctx context.Context, cfg Config) (startup.Report, error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	return startup.Prepare(ctx, cfg.DataDir, cfg.ClusterID, cfg.NodeID, cfg.Logger)
}
