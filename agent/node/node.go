// Package node manages one Cassandra instance. It inspects the files and the process, picks the next action with the
// pure function Decide, and runs it: claim, key, request, certificate, install, proof by neighbours, report. One
// goroutine, the main loop, decides and acts. Messages from the stream only wake it. See README.md.
//
// The package keeps these invariants:
//   - Changing a store needs a claim, except to finish an interrupted install or to restore or re-encode files that CSM wrote.
//   - In mode observe or stage, nothing outside the state folder is written.
//   - A report is resent until it is acknowledged.
//   - A private key is generated here, and goes into the keystore and nowhere else.
//   - Losing the controllers changes nothing on the node.
package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/config"
	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/filewatch"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/agent/medusa"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/agent/observe"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/agent/reload"
	"github.com/cassandra-security-manager/csm/agent/restart"
	"github.com/cassandra-security-manager/csm/agent/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// Protocol is the version of the agent's protocol that this agent speaks.
const Protocol = 1

// Polling intervals. A poll reads file times and the table of listening sockets. It does not connect to Cassandra.
const (
	tick = 15 * time.Second
	// firstTick is the interval while a change is expected, such as Cassandra's start. It grows to tick.
	firstTick = time.Second
	// fullInspection is how often everything is read again although nothing seems to have changed.
	fullInspection = 10 * time.Minute
)

// Options of a Node.
type Options struct {
	Config   config.Config
	Instance config.Instance
	Reloader reload.Reloader
	Clock    clockwork.Clock
	Logger   *slog.Logger
	// Install holds the installer's options. The node fills in the fields that it owns; tests shorten the waits.
	Install install.Options
	// Detect says which ports listen; nil asks the system.
	Detect func(context.Context, *cassandra.Instance) cassandra.Presence
	// Machine is the hash of the machine id; nil asks the system.
	Machine func() [32]byte
	// ClaimFor is how long claims and reports are retried while no controller answers; 0 means 10 s. A request for a
	// neighbour's proof is retried three times as long, because giving up rolls back an installed certificate.
	ClaimFor time.Duration
	// Links is the connection table; nil means the kernel's. Cutter closes connections; if it is nil, none are closed.
	Links  links.Table
	Cutter *links.Cutter
	// Restarter edits cassandra.yaml and restarts Cassandra for a migration. If it is nil, the operator does both.
	Restarter restart.Host
	// Mode returns the current mode in agent.yaml. A mode below the one at startup stops a running move. If Mode is
	// nil, the mode never changes.
	Mode func() agentv1.Mode
	// Watched is the path of agent.yaml, which is watched for changes. It may be empty.
	Watched string
	// Proc is the process table that restarts read; empty is the host's.
	Proc string
	// Read reads cassandra.yaml; nil reads it as Instance says. Probe proves ports of neighbours; nil is probe.Probe.
	Read  func() (*cassandra.Instance, []cassandra.Finding, error)
	Probe func(context.Context, probe.Request) probe.Result
	// Survey fills in health and client facts; nil queries the CQL port.
	Survey func(context.Context, *agentv1.HealthFacts, *agentv1.ClientFacts) error
	// Examine lets the agent examine the running Cassandra (package observe).
	Examine bool
	// Try makes an attempt on a protection; nil tries the real ports, if Examine is set.
	Try func(ctx context.Context, protection string) observe.Outcome
	// Dialer opens connections to controllers and may be nil. Jitter returns a number in [0, 1); nil means random.
	Dialer connection.Dialer
	Jitter func() float64
	// Tunnelled is set if Dialer leads to one controller, whatever the address.
	Tunnelled bool
	// Unwatched turns file notifications off and relies on polling. One kernel can notify hundreds of agents, but not
	// thousands.
	Unwatched bool
	// Tick is how often an idle agent looks at its host; 0 means 15 s.
	Tick time.Duration
	// Notify, if set, is called after each action.
	Notify func(store string, a decide.Action, err error)
}

// Node is the agent of one Cassandra instance. Run starts it.
//
// Its fields and parts belong to the main loop. The other goroutines get only shared, which has no way back to them.
type Node struct {
	*instance
	mover     *mover
	links     *linkCloser
	config    *configKeeper
	identity  *identityRenewer
	inventory *inventory

	watch     *filewatch.Watch
	finishing atomic.Bool
	// known is what the last run learnt of the controllers.
	known connection.Known

	stamps    map[string]string // path -> its stamp at the last full look
	inspected time.Time
	pace      time.Duration
	seeds     seedCache
	// clockRead is when watchClock last ran.
	clockRead reading

	actions   map[string]decide.Action
	waits     pollWait
	sent      *agentv1.Report
	compared  *agentv1.Hello // the snapshot that was last compared with sent
	published []byte
}

// Open opens the node's state folder and builds the node. Close must be called.
func Open(o Options) (*Node, error) {
	if o.Machine == nil {
		o.Machine = state.Machine
	}
	if o.Detect == nil {
		o.Detect = Detect
	}
	if o.Probe == nil {
		o.Probe = probe.Probe
	}
	if o.Jitter == nil {
		o.Jitter = jitter
	}
	o.ClaimFor = cmp.Or(o.ClaimFor, defaultClaimFor)
	f, err := state.Open(o.Config.Folder(o.Instance), o.Machine())
	if err != nil {
		return nil, err
	}
	if err := preparePod(f, o.Config, o.Instance); err != nil {
		f.Close()
		return nil, err
	}

	in := &instance{shared: newShared(o, f), births: map[string]time.Time{}, certified: map[string]cachedLeaf{}}
	n := &Node{instance: in, links: newLinkCloser(in), config: &configKeeper{instance: in}, identity: &identityRenewer{shared: in.shared},
		inventory: &inventory{instance: in}, actions: map[string]decide.Action{}, stamps: map[string]string{}, pace: firstTick}
	n.mover = newMover(in, n.prepareHello)
	if o.Read == nil {
		n.o.Read = nodestatus.ReadingFor(o.Config, o.Instance, f.Identity, func() *cassandra.JVM { return n.instJVM })
	}
	io := o.Install
	io.StateDir, io.Hold, io.Reloader, io.Clock, io.Logger = f.InstallDir(), o.Config.HoldFile, n.reloader(), o.Clock, n.log
	io.Poll, io.Waiting = o.Instance.Reload.Polls(), n.awaitsPoll
	io.Budget = reload.NewBudget(filepath.Join(f.Dir(), "reloads.json"), o.Clock)
	io.PeerBudget = reload.NewBudget(filepath.Join(f.Dir(), "peer-reloads.json"), o.Clock)
	io.Detect, io.Frozen, io.Now = o.Detect, n.halted, n.now
	if n.installer, err = install.New(io); err != nil {
		f.Close()
		return nil, err
	}
	if last, _, err := nodestatus.ReadStatus(f.Dir()); err == nil {
		n.wanted, n.known = last.Wanted, last.Controllers
	}
	n.frozenBy, n.released = f.Stop()
	n.config.openMigration()
	n.config.openGuard()
	n.watch = filewatch.None()
	if !o.Unwatched {
		n.watch = filewatch.New(n.log)
	}
	return n, nil
}

// Close releases the state folder.
func (n *Node) Close() {
	n.watch.Close()
	n.folder.Close()
}

// jitter draws from [0, 1).
func jitter() float64 {
	var b [8]byte
	_, _ = rand.Read(b[:])
	return float64(binary.BigEndian.Uint64(b[:])>>11) / (1 << 53)
}

// Run joins if necessary, keeps the stream open, and runs the main loop until ctx ends. It finishes a running install
// before it returns. An error is a problem that an operator must fix before the agent can work.
func (n *Node) Run(ctx context.Context) error {
	health := newHealthChecker(n.shared)
	n.inspect(ctx, true)
	if err := n.mover.settleAll(ctx); err != nil {
		n.log.Error("failed to finish an interrupted install; trying again", "error", err)
	}
	n.inspect(ctx, true)
	n.publish()
	n.listRing(ctx)
	if n.folder.Identity() == nil {
		if err := n.join(ctx); err != nil || n.folder.Identity() == nil {
			return err
		}
		n.inspect(ctx, true) // findings depend on the node's identity
	}

	stream := newStreamHandler(n.shared, n.mover.proofs)
	n.client = connection.New(connection.Options{Controllers: n.o.Config.Controllers, TLS: connection.IdentityTLS(n.folder.Identity, n.now),
		Handler: stream, Clock: n.o.Clock, Dialer: n.o.Dialer, Jitter: n.o.Jitter, Logger: n.log, Hopeless: n.expired,
		Region: n.o.Config.Region, Datacenter: n.datacenter, Known: n.known, Learnt: n.poke, Tunnelled: n.o.Tunnelled})
	jmx := newJMXKeeper(n.shared)
	jmx.noteJMXClients() // a plan may follow the first report at once
	n.prepareHello()

	ctx, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	for _, run := range []func(context.Context){
		func(ctx context.Context) { _ = n.client.Run(ctx) },
		func(ctx context.Context) { stream.relay.Run(ctx, n.client.Call) },
		(&prober{shared: n.shared, tasks: stream.tasks, offers: offers{}}).probeNeighbours,
		(&ringWatcher{n.shared}).watchRing,
		health.watchHealth,
		(&auditWatcher{n.shared}).watchAuditLog,
		jmx.watchJMX,
		newMedusaKeeper(n.shared).watchMedusa,
		(&sessionCloser{n.shared}).closeOldSessions,
	} {
		wg.Go(func() { run(ctx) })
	}
	defer wg.Wait()
	defer stop()

	for ctx.Err() == nil {
		last := n.finishing.Load()
		again := n.step(ctx)
		if last {
			break
		}
		n.pause(ctx, again)
	}
	n.publish()
	return nil
}

// Finish makes Run return after one more complete step. Unlike the end of Run's context, it interrupts nothing.
func (n *Node) Finish() {
	n.finishing.Store(true)
	n.poke()
}

// step inspects the node and runs at most one action for each store. It returns when to call it again.
func (n *Node) step(ctx context.Context) time.Time {
	// A restart of Cassandra ends a password change, and only a full look sees the new process.
	n.inspect(ctx, n.inst == nil || n.changed() || len(n.passwords) > 0 || n.o.Clock.Since(n.inspected) >= fullInspection)
	n.mover.flush(ctx)
	if n.identity.adoptRoots() {
		n.prepareHello()
	}
	n.mover.saveServedRoots()
	n.identity.renewIdentity(ctx)
	n.tendConfig(ctx)
	n.sendFacts()
	acted := false
	var next time.Time
	for _, s := range n.storesNow() {
		if n.inst == nil { // cassandra.yaml was lost while another store changed
			break
		}
		n.forgetKept(ctx, s)
		a := decide.Next(n.mover.view(s))
		n.note(s.Name, a)
		if a.Do != decide.Rest && a.Do != decide.Wait && ctx.Err() == nil {
			n.publish()
			err := n.mover.do(ctx, s, a)
			n.mover.after(s.Name, a, err)
			acted = true
			n.inspect(ctx, true)
			n.sendFacts()
			n.noteNext(s.Name)
			n.publish()
			continue
		}
		if !a.Again.IsZero() && (next.IsZero() || a.Again.Before(next)) {
			next = a.Again
		}
	}
	if !acted {
		n.client.Return(ctx)
	}
	if again := n.links.cycle(ctx, n.prepareHello); !again.IsZero() && (next.IsZero() || again.Before(next)) {
		next = again
	}
	n.sendFacts()
	n.inventory.scan(ctx)
	n.publish()
	if acted {
		n.pace = firstTick
		n.poke()
	}
	return next
}

// pause waits for a change, the time again or the next tick, whichever comes first.
func (n *Node) pause(ctx context.Context, again time.Time) {
	d := n.pace
	n.pace = min(n.pace*3/2, cmp.Or(n.o.Tick, tick))
	if poll := n.config.runner.Poll(); poll > 0 {
		d = min(d, poll)
	}
	if !again.IsZero() {
		d = min(d, max(again.Sub(n.o.Clock.Now()), 10*time.Millisecond))
	}
	t := n.o.Clock.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-t.Chan():
	case <-n.wake:
	case <-n.watch.C():
		n.pace = firstTick
		n.inspected = time.Time{}
	}
}

// inspect refreshes what is cheap to read. If full is set, it also rereads the stores and cassandra.yaml.
func (n *Node) inspect(ctx context.Context, full bool) {
	if full {
		n.instJVM = n.currentJVM()
		inst, findings, err := n.o.Read()
		if err != nil {
			inst = nil
		}
		inst = n.config.observeConfig(inst)
		n.inst, n.instErr = inst, err
		if err != nil {
			n.log.Warn("failed to read cassandra.yaml", "error", err)
			n.inst, n.stores = nil, nil
		} else {
			inst.UseExternalCA(n.externalCAFile())
			inst.LinkSources = n.links.linkSources(inst)
			n.resolveSeeds(ctx, inst)
			n.followManifest(ctx, inst)
			n.log.Debug("cassandra.yaml read", "findings", len(findings))
		}
		n.inspected = n.o.Clock.Now()
	}
	n.watchClock()
	if n.inst == nil {
		n.lookWithoutConfig(ctx)
		return
	}
	was := n.presence
	n.presence = n.o.Detect(ctx, n.inst)
	if was != n.presence {
		if !full {
			n.inspect(ctx, true) // Cassandra started or stopped: reread its command line
		}
		n.pace = firstTick
		n.ringAsked.send()
		n.healthAsked.send()
	}
	if !full && n.presence.Down() && n.processAppeared() {
		n.inspect(ctx, true)
		n.pace = firstTick
	}
	if full {
		n.stores = n.stores[:0]
		watched := []string{n.o.Instance.Config, n.o.Config.HoldFile, n.inst.EnvFile(), n.inst.EnvFile() + cassandra.JMXRecordSuffix}
		watched = append(watched, n.inst.OptionFiles()...)
		if real, err := filepath.EvalSymlinks(n.o.Instance.Config); err == nil {
			watched = append(watched, real)
		}
		if n.o.Watched != "" {
			watched = append(watched, n.o.Watched)
		}
		for _, s := range n.inst.Stores {
			n.stores = append(n.stores, n.facts(s))
			watched = append(watched, s.KeystorePath, s.TruststorePath, n.installer.Record(n.site(s)))
			if dir := filepath.Dir(s.KeystorePath); stamp(dir) == "absent" {
				watched = append(watched, dir)
			}
		}
		n.passwords, n.deletions = PasswordFindings(n.installer, n.inst), n.deletionFindings()
		n.watch.Set(watched...)
		if pid := n.inst.Process.PID; pid != 0 { // a restart may change what the command line says
			watched = append(watched, n.inst.Table.Process(pid).Path(""))
		}
		clear(n.stamps)
		for _, p := range append(watched, n.config.runner.Watched()...) {
			n.stamps[p] = stamp(p)
		}
	}
	n.mu.Lock()
	n.lastInst, n.up = n.inst, n.presence.Normal()
	n.mu.Unlock()
	n.prepareHello()
}

// changed reports whether a watched file or Cassandra's JVM looks different from the last full look.
func (n *Node) changed() bool {
	for p, s := range n.stamps {
		if stamp(p) != s {
			return true
		}
	}
	return n.currentJVM() != n.instJVM
}

func (n *Node) agentFacts() *agentv1.AgentFacts {
	hold, _ := install.Held(n.o.Config.HoldFile)
	machine := n.o.Machine()
	own := n.own()
	return &agentv1.AgentFacts{Version: term.Version, Protocol: Protocol, Os: runtime.GOOS, Arch: runtime.GOARCH, Machine: machine[:],
		GenerationCounter: n.folder.Counter(), Mode: n.mode(), Clock: timestamppb.New(n.o.Clock.Now()), Hold: hold,
		Choice: &agentv1.ControllerChoice{Region: own.Region, Source: string(own.Source)}}
}

func (n *Node) instanceFacts() *agentv1.InstanceFacts {
	if n.inst == nil {
		return n.factsWithoutConfig()
	}
	f := n.inst.Facts(!n.presence.Down())
	f.Migration = n.config.migrationFacts()
	f.Migration.Problem = cmp.Or(f.Migration.Problem, n.config.whyRestartLeavesRing())
	n.mu.Lock()
	f.Ring, f.Health, f.Clients, f.Migration.Links = n.ring.view, n.health.facts, n.health.clients, n.health.links
	f.Migration.Proofs = n.proofFacts()
	if listing := n.listed.result; listing != nil {
		f.PortCertificates = listing.Certificates()
	}
	for _, finding := range append(n.selfCheckFindings(), n.health.finding, n.auditFinding) {
		if finding != nil && len(f.Findings) < 99 {
			f.Findings = append(f.Findings, finding)
		}
	}
	n.mu.Unlock()
	f.Findings = append(f.Findings, n.hostFindings()...)
	if n.inventory.cut != nil {
		f.Findings = append(f.Findings, n.inventory.cut)
	}
	if isStarting(n.presence, n.inst.Process, n.o.Clock.Now()) && len(f.Findings) < 90 {
		f.Findings = append(f.Findings, &agentv1.Finding{Code: "cassandra-starting", Severity: string(cassandra.Info),
			Message: "Cassandra runs, but not all its ports listen"})
	}
	n.addObservation(f)
	n.inst.Identify(f)
	f.Links, f.Reload, f.KeptFiles = n.links.linkFacts(), n.reloadFacts(), n.config.keptFiles()
	f.HasMedusa = medusa.IsInstalled(n.o.Instance.MedusaFile(), os.Getenv("PATH"))
	if n.folder.Copied() {
		f.Findings = append(f.Findings, &agentv1.Finding{Code: "copied-state", Severity: "error",
			Message: "the agent's state folder was copied from another machine",
			Remedy:  "remove it on the copy and join again with a new token"})
	}
	return f
}

// prepareHello saves a snapshot for the next Hello, so that the stream's goroutine does not depend on the main loop.
func (n *Node) prepareHello() {
	h := &agentv1.Hello{Agent: n.agentFacts(), Instance: n.instanceFacts(), HighestGeneration: n.folder.Highest(), Trusts: n.trusts()}
	for _, s := range n.stores {
		h.Stores = append(h.Stores, proto.CloneOf(s))
	}
	n.mu.Lock()
	n.snapshot = h
	n.mu.Unlock()
}

// sendFacts sends a report if the facts have changed since the last one.
func (n *Node) sendFacts() {
	n.mu.Lock()
	h, connected := n.snapshot, n.online.Connected
	n.mu.Unlock()
	if !connected || h == n.compared {
		return
	}
	n.compared = h
	r := &agentv1.Report{Agent: proto.CloneOf(h.Agent), Instance: h.Instance, Stores: h.Stores, Trusts: h.Trusts}
	r.Agent.Clock = nil
	if n.sent != nil && connection.SameReport(n.sent, r) {
		return
	}
	n.sent = r
	n.client.Report(&agentv1.Report{Agent: h.Agent, Instance: h.Instance, Stores: h.Stores, Trusts: h.Trusts})
}

// local returns the source address for probes of neighbours. The node's certificate contains it.
func local(i *cassandra.Instance) netip.Addr {
	if i.Listen.IsUnspecified() {
		return netip.Addr{}
	}
	return i.Listen
}

// stamp returns the modification time, size and real path of a file, or "absent".
func stamp(path string) string {
	fi, err := os.Stat(path)
	if err != nil {
		return "absent"
	}
	real, _ := filepath.EvalSymlinks(path) // a switched link may lead to a copy with the same time
	return fi.ModTime().String() + "/" + itoa(fi.Size()) + real
}
