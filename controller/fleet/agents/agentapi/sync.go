package agentapi

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// reportPause is the minimum time between two recorded reports of one agent. Of the reports in between, only the newest
// is kept.
const reportPause = time.Second

// pusher holds the state of one stream. Only the stream's goroutine uses it and sends on the stream.
type pusher struct {
	s      *Server
	x      *session
	stream agentv1.AgentService_SyncServer

	// watches.wave is nil unless the node is waiting for its turn, because every move in the cluster fires it.
	watches struct{ target, proofs, agent, wave *state.Watch }
	leaves  []string // certificates that watches.target covers
	timer   clockwork.Timer

	// resumed is true if the stream took over a recorded one.
	resumed bool
	// heldTarget is the hash of the target that the agent had at Hello. ringSum is the hash of its last ring view.
	heldTarget, ringSum []byte
	// clientsSum is the hash of the agent's last list of clients, and clients is that list until the state has it.
	clientsSum, clients []byte

	lastTarget sum
	generation uint64 // of lastTarget
	// region is the region that the agent reports. lastPlaces is the hash of the last list of controllers sent to it.
	region     string
	lastPlaces sum
	tasks      map[string]bool
	results    uint64
	waits      claimWait
	reported   sum
	pending    *clusterv1.AgentReported
	answered   uint64 // the newest health request that the agent answered
	finished   uint64 // the newest step of a migration that the agent finished
	reportedAt time.Time
	// at holds the due time of each scheduled action, by name.
	at map[string]time.Time
}

// A sum is the hash of a message. Comparing hashes saves keeping a full message for each of 10,000 streams.
type sum [sha256.Size]byte

func sumOf(m proto.Message) sum {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		return sum{} // only invalid UTF-8 fails, which no received or stored message contains
	}
	return sha256.Sum256(b)
}

// Sync serves the agent's stream. It receives Hello, then pushes updates until either side ends the stream.
func (s *Server) Sync(stream agentv1.AgentService_SyncServer) error {
	ctx := stream.Context()
	c := callerOf(ctx)
	if err := c.Allowed(); err != nil {
		return s.dismiss(stream, c.Caller, err)
	}
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	hello := first.GetHello()
	if hello == nil {
		return fault.New(fault.Invalid, "no-hello", "a stream begins with Hello")
	}
	if err := checkRelease(hello.Agent); err != nil {
		return err
	}
	if err := s.checkClock(hello.GetAgent().GetClock()); err != nil {
		return err
	}
	report, err := registry.Report{UID: c.UID, Incarnation: c.Incarnation, Agent: hello.Agent, Instance: hello.Instance,
		Stores: hello.Stores}.Encode()
	if err != nil {
		return err
	}
	if err := s.checkGeneration(ctx, c.Node, hello.HighestGeneration); err != nil {
		return err
	}
	x, err := s.openSession(c, hello.Trusts)
	if err != nil {
		return err
	}
	connected := false
	defer func() { s.closeSession(x, connected) }()
	p := &pusher{s: s, x: x, stream: stream, at: map[string]time.Time{}, reported: sumOfReport(report), reportedAt: s.Clock.Now(),
		region: hello.GetAgent().GetChoice().GetRegion(), heldTarget: hello.TargetSha256, ringSum: report.RingSha256,
		clientsSum: report.ClientListSha256}
	p.watchTarget(leafNames(c.Node, hello.Stores))
	p.watches.proofs = s.Store.Watch(fleetdb.ProofSignal(c.Node))
	defer p.close()
	if err := p.connect(ctx, report); err != nil {
		if fault.HasReason(err, "agent-suspended") {
			return s.dismiss(stream, fleetdb.Caller{State: fleetdb.Suspended, Reason: fault.From(err).Message}, err)
		}
		return err
	}
	connected = true
	if p.results, err = s.Fleet.ProofCursor(ctx, c.Node); err != nil {
		return err
	}
	return p.run(ctx)
}

// dismiss tells an agent why it may not act, and ends its stream.
func (s *Server) dismiss(stream agentv1.AgentService_SyncServer, c fleetdb.Caller, err error) error {
	// Ignore a send error: the returned error carries the same information, and a closed stream needs no message.
	_ = stream.Send(&agentv1.SyncResponse{Message: &agentv1.SyncResponse_Control{Control: &agentv1.Control{Suspended: true,
		Reason: c.Reason, ServerTime: timestamppb.New(s.Clock.Now())}}})
	return err
}

func (p *pusher) close() {
	p.watches.target.Close()
	p.watches.proofs.Close()
	p.watches.agent.Close()
	p.stopWaiting()
	if p.timer != nil {
		p.timer.Stop()
	}
}

type received struct {
	m   *agentv1.SyncRequest
	err error
}

// receive forwards the agent's messages until the stream ends.
func (p *pusher) receive(ctx context.Context) <-chan received {
	c := make(chan received)
	go func() {
		for {
			m, err := p.stream.Recv()
			select {
			case c <- received{m, err}:
			case <-ctx.Done():
				return
			}
			if err != nil {
				return
			}
		}
	}()
	return c
}

func (p *pusher) run(ctx context.Context) error {
	in := p.receive(ctx)
	relayTasks, stopRelays := p.s.Relays.Listen(p.x.Node)
	defer stopRelays()

	if err := p.sendControl(&agentv1.Control{ServerTime: timestamppb.New(p.s.Clock.Now()), TakesHashes: true}); err != nil {
		return err
	}
	for _, push := range []func(context.Context) error{p.checkIdentity, p.pushSystemCA, p.pushTarget, p.pushProofs, p.pushControllers} {
		if err := push(ctx); err != nil {
			return err
		}
	}
	for {
		var err error
		select {
		case r := <-in:
			err = p.handleMessage(ctx, r)
		case <-p.watches.target.C():
			err = p.pushTarget(ctx)
		case <-p.watches.proofs.C():
			err = p.pushProofs(ctx)
		case task := <-relayTasks:
			err = p.pushRelayTask(ctx, task)
		case <-p.watches.agent.C():
			err = p.checkIdentity(ctx)
		case <-p.moveEnded():
			err = p.checkWave(ctx)
		case <-p.x.wave:
			err = p.startWaiting(ctx)
		case <-p.x.system:
			err = p.pushSystemCA(ctx)
		case <-p.x.places:
			err = p.pushControllers(ctx)
		case <-p.x.retired:
			return p.s.withRejoinRemedy(ctx, errRetired(), p.x.UID, p.x.Incarnation)
		case <-p.nextTimer():
			err = p.runDueActions(ctx)
		case <-p.x.ended:
			return fault.New(fault.Unavailable, "replaced", "the node opened another stream").
				Do("an agent may have only one stream; check whether its state folder was copied")
		case <-p.x.away:
			return errAway
		case <-p.s.stop:
			return errClosing
		case <-ctx.Done():
			return fault.From(ctx.Err())
		}
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (p *pusher) handleMessage(ctx context.Context, r received) error {
	if r.err != nil {
		return r.err
	}
	p.x.lastSeen.Store(p.s.Clock.Now().UnixMilli())
	m := r.m.GetReport()
	if m == nil {
		return fault.New(fault.Invalid, "bad-message", "after Hello only reports are sent")
	}
	if err := p.s.checkClock(m.GetAgent().GetClock()); err != nil {
		return err
	}
	p.x.trusts.Store(&m.Trusts)
	if own := m.GetAgent().GetChoice().GetRegion(); own != p.region {
		p.region = own
		delete(p.at, "return")
		poke(p.x.places)
	}
	report, err := registry.Report{UID: p.x.UID, Incarnation: p.x.Incarnation, Agent: m.Agent, Instance: m.Instance, Stores: m.Stores}.Encode()
	if err != nil {
		return err
	}
	p.completeClients(m, report)
	if isKnown, err := p.completeRing(ctx, m, report); err != nil {
		return err
	} else if !isKnown {
		return p.sendControl(&agentv1.Control{SendRing: true})
	}
	// Skip an unchanged report only if none is pending. If the facts changed and changed back, record them again: a
	// move's report may have stored the intermediate facts.
	if sumOfReport(report) == p.reported && p.pending == nil {
		return nil
	}
	p.pending = report
	if seq := m.GetInstance().GetHealth().GetLook(); seq > p.answered { // record it at once: a wave waits for it
		p.answered, p.reportedAt = seq, time.Time{}
	}
	if step := m.GetInstance().GetMigration().GetStep(); step > p.finished &&
		m.Instance.Migration.Phase == agentv1.StepPhase_STEP_PHASE_DONE { // record it at once: the next restart waits for it
		p.finished, p.reportedAt = step, time.Time{}
	}
	return p.flushReport(ctx)
}

// flushReport records the newest facts, at most once per reportPause. Without a quorum it retries later, because keeping the
// stream matters more than one report.
func (p *pusher) flushReport(ctx context.Context) error {
	if p.pending == nil {
		return nil
	}
	now := p.s.Clock.Now()
	if next := p.reportedAt.Add(reportPause); now.Before(next) {
		p.at["report"] = next
		return nil
	}
	p.reportedAt = now

	slots := p.s.reports
	if len(p.pending.ClientList) > 0 {
		slots = p.s.lists
	}

	err := slots.run(ctx, reportWait, func() error { return p.s.Fleet.Reported(ctx, p.pending) })
	switch {
	case err == nil:
		if bytes.Equal(p.pending.ClientListSha256, p.clientsSum) {
			p.clients = nil
		}
		p.reported, p.pending = sumOfReport(p.pending), nil
	case fault.Is(err, fault.Unavailable) || fault.Is(err, fault.Unknown):
		p.at["report"] = now.Add(5 * time.Second)
	case fault.HasReason(err, "agent-suspended"):
		return p.s.dismiss(p.stream, fleetdb.Caller{Reason: fault.From(err).Message}, err)
	default:
		return err
	}
	return nil
}

func (p *pusher) sendControl(c *agentv1.Control) error {
	return p.stream.Send(&agentv1.SyncResponse{Message: &agentv1.SyncResponse_Control{Control: c}})
}

// pushTarget pushes the node's target if it differs from the last one pushed.
func (p *pusher) pushTarget(ctx context.Context) error {
	t, recheck, err := p.s.Fleet.Target(ctx, p.x.Node)
	if err != nil {
		return err
	}
	if now := leafNames(p.x.Node, t.Stores); slices.ContainsFunc(now, func(c string) bool { return !slices.Contains(p.leaves, c) }) {
		p.watchTarget(now)
		if t, recheck, err = p.s.Fleet.Target(ctx, p.x.Node); err != nil { // read again: a leaf may have been revoked before the watch began
			return err
		}
	}
	if p.s.Activity != nil {
		if t.Usage, err = p.s.Activity.UsageTarget(ctx, p.x.Node); err != nil {
			return err
		}
		if t.OldSessions, err = p.s.Activity.OldSessions(ctx, p.x.Node); err != nil {
			return err
		}
	}
	p.at["freeze"] = recheck
	now := sumOf(t)
	if t.Incarnation != p.x.Incarnation || t.Generation < p.generation || now == p.lastTarget {
		return nil
	}
	held := bytes.Equal(p.heldTarget, now[:])
	p.lastTarget, p.generation, p.heldTarget = now, t.Generation, nil
	if held {
		return p.sendControl(&agentv1.Control{TargetUnchanged: true})
	}
	return p.stream.Send(&agentv1.SyncResponse{Message: &agentv1.SyncResponse_Target{Target: t}})
}

// watchTarget wakes the stream when the node's target may have changed. That includes the revocation of one of the leaves,
// which the target reports, and that of a CA, after which a store orders again.
func (p *pusher) watchTarget(leaves []string) {
	if p.watches.target != nil {
		p.watches.target.Close()
	}
	signals := append(fleetdb.TargetSignals(p.x.Node), ledger.CARevocations)
	p.watches.target, p.leaves = p.s.Store.Watch(append(signals, leaves...)...), leaves
}

// leafNames returns the resource names of the leaves in a node's stores.
func leafNames[S interface{ GetLeafSha256() []byte }](node string, stores []S) (names []string) {
	for _, s := range stores {
		if leaf := s.GetLeafSha256(); len(leaf) > 0 {
			names = append(names, resource.Certificate(resource.Segment(node, "tenants"), hex.EncodeToString(leaf)))
		}
	}
	return names
}

// pushProofs pushes the agent's proof tasks, and the results of other nodes' probes of it.
func (p *pusher) pushProofs(ctx context.Context) error {
	tasks, err := p.s.Fleet.OpenTasks(ctx, p.x.Node)
	if err != nil {
		return err
	}
	var open map[string]bool
	if len(tasks) > 0 {
		open = make(map[string]bool, len(tasks))
	}
	for _, t := range tasks {
		open[t.Task] = true
		if p.tasks[t.Task] {
			continue
		}
		if err := p.stream.Send(&agentv1.SyncResponse{Message: &agentv1.SyncResponse_ProofTask{ProofTask: t}}); err != nil {
			return err
		}
	}
	p.tasks = open
	results, last, err := p.s.Fleet.Results(ctx, p.x.Node, p.results)
	if err != nil {
		return err
	}
	for _, r := range results {
		if err := p.stream.Send(&agentv1.SyncResponse{Message: &agentv1.SyncResponse_ProofResult{ProofResult: r}}); err != nil {
			return err
		}
	}
	p.results = last
	return nil
}

// checkIdentity ends the stream if the agent's identity is no longer valid.
func (p *pusher) checkIdentity(ctx context.Context) error {
	c, err := p.s.Fleet.Caller(ctx, p.x.UID, p.x.Incarnation)
	if err != nil {
		return err
	}
	if err := c.Allowed(); err != nil {
		return p.s.dismiss(p.stream, c, err)
	}
	// The agent may have been suspended and resumed between two checks. It then needs a new stream to count as connected.
	if c.Ended == p.x.stream || p.resumed && c.Open != p.x.stream {
		return fault.New(fault.Unavailable, "stream-ended", "the state records this stream as ended").Do("connect again")
	}
	return nil
}

// nextTimer returns a channel that fires when the earliest scheduled action is due, or nil if there is none.
func (p *pusher) nextTimer() <-chan time.Time {
	var first time.Time
	for _, t := range p.at {
		if !t.IsZero() && (first.IsZero() || t.Before(first)) {
			first = t
		}
	}
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
	if first.IsZero() {
		return nil
	}
	// Fire a millisecond late rather than early, because times in the state are whole milliseconds.
	p.timer = p.s.Clock.NewTimer(first.Sub(p.s.Clock.Now()) + time.Millisecond)
	return p.timer.Chan()
}

func (p *pusher) runDueActions(ctx context.Context) error {
	now := p.s.Clock.Now()
	for what, do := range map[string]func(context.Context) error{"report": p.flushReport, "freeze": p.pushTarget, "wave": p.checkWave,
		"return": p.sendHome} {
		t := p.at[what]
		if t.IsZero() || now.Before(t) {
			continue
		}
		delete(p.at, what)
		if err := do(ctx); err != nil {
			return err
		}
	}
	return nil
}
