// Package install replaces the keystore and truststore of a running Cassandra, which never serves a bad pair meanwhile.
//
// It owns the install transaction, its journal, the old generations in the state folder, and crash recovery. README.md
// explains the order of the steps. It refuses to start if it could not roll back, if another program changed the files,
// or while the HOLD file exists.
//
// The invariant is that the pair of files on disk is always valid and trusted. Cassandra may load it at any time: at
// its poll, at the first handshake after a reload, or on a restart.
package install

import (
	"context"
	"crypto"
	"crypto/x509"
	"log/slog"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/probe"
	"github.com/cassandra-security-manager/csm/agent/reload"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Defaults.
const (
	DefaultHold = "/etc/csm/HOLD"
	// Poll is how often Cassandra checks its files (hard-coded since 4.0).
	Poll = 600 * time.Second
	// KeepGenerations is how many old generations stay in the state folder beside the current one.
	KeepGenerations = 2
	// HoldGrace is how long a transaction may continue after a HOLD file or a freeze appears. BackGrace is the same for
	// its rollback. With one check a second, they add up to less than 30 s.
	HoldGrace = 10 * time.Second
	BackGrace = 15 * time.Second
	// ContestWindow is the period within which a second foreign change marks a store as contested.
	ContestWindow = 24 * time.Hour
)

// Options of an Installer. StateDir and Reloader are required.
type Options struct {
	// StateDir is this instance's folder for journal, records and generations; created with mode 0700.
	StateDir string
	// Hold is the kill switch's file; empty is DefaultHold.
	Hold string
	// Frozen returns an error while a freeze, a suspension or a lowered mode forbids changes. It may be nil. Unlike
	// HOLD, it does not stop Recover from finishing an interrupted install.
	Frozen func() error
	// Reloader makes the instance reload. Budget limits reloads that are not rollbacks; nil is no limit.
	Reloader reload.Reloader
	Budget   *reload.Budget
	// PeerBudget is that of a peer store. With one budget for two stores, a rotation after a renewal would wait for an hour.
	PeerBudget *reload.Budget
	// Probe runs a probe; nil is probe.Probe.
	Probe func(context.Context, probe.Request) probe.Result
	// Detect says which ports are open; nil connects to them.
	Detect func(context.Context, *cassandra.Instance) cassandra.Presence
	Clock  clockwork.Clock
	Logger *slog.Logger
	// Now returns the time used to check certificates, which should ignore recent clock steps. Nil means Clock.Now.
	Now func() time.Time
	// Before is called before each step and each file change, and an error fails that step. Tests use it to inject a
	// failure or a crash at every point. It is nil in production.
	Before func(op Op) error
	// ProveFor is how long a probe is retried while the port does not answer; 0 means 15 s. ProveEvery is the delay
	// between attempts; 0 means 1 s.
	ProveFor, ProveEvery time.Duration
	// NeighbourFor bounds the neighbour's proof; 0 is DefaultNeighbourFor. HOLD and freeze shorten it to HoldGrace.
	NeighbourFor time.Duration
	// Poll means that only Cassandra's own poll reloads the stores. Run waits up to PollBound for it, and as long again
	// in a rollback. It checks the ports every PollEvery; 0 means 20 s. The Reloader must then do no reload: it is only
	// called at the start and end of each wait.
	Poll      bool
	PollEvery time.Duration
	// Waiting, if set, is called at each check with the waiting store and the deadline. store is empty when the wait
	// ends.
	Waiting func(store string, until time.Time)
}

// DefaultNeighbourFor leaves time to ask several neighbours.
const DefaultNeighbourFor = time.Minute

// Neighbour asks other nodes to verify what this node serves, and waits for their answers. It returns no proof and no
// error if no other node could do so. The local proof is then enough.
type Neighbour func(ctx context.Context, leaf [32]byte, ports []cassandra.Port) ([]*agentv1.Proof, error)

// Site is one store of one instance.
type Site struct {
	Instance *cassandra.Instance
	Store    *cassandra.Store
	// Neighbour may be nil.
	Neighbour Neighbour
}

// Plan is one install. It either adds anchors, replaces the leaf or does both, or else it only removes anchors.
type Plan struct {
	Site
	// Claim authorises the change. Generation is the target's generation.
	Claim      string
	Generation uint64
	// Key and Chain (leaf first, without the root) of the new keystore. Both nil: the keystore stays, only trust changes.
	Key   crypto.Signer
	Chain []*x509.Certificate
	// Classical is true if the controllers issued the leaf without the post-quantum signature of its hybrid issuer.
	Classical bool
	// Ordered is true if another CA signed Chain. The controllers have checked its names and its strength.
	Ordered bool
	// Anchors are the anchors that CSM installs. Those already in the truststore stay, except for Withdraw.
	Anchors []*x509.Certificate
	// Shrink removes the anchors whose SHA-256 is in Withdraw, if CSM added them, and changes nothing else. Without
	// Shrink, Withdraw is ignored.
	Shrink   bool
	Withdraw [][32]byte
	// GiveBack, if not zero, is the SHA-256 of another CA's saved leaf to put back.
	GiveBack [32]byte
	// Names are the names that the target requires, in addition to Instance.RequiredNamesFor.
	Names certificate.Names
	// Peers must each accept a certificate that changes the node's SPIFFE identity. They are unknown unless IsRingListed.
	Peers        []cassandra.Peer
	IsRingListed bool
	// MinRemaining is the minimum remaining lifetime of the new leaf; 0 means 24 h.
	MinRemaining time.Duration
	// Given is true if the controllers issued the current leaf. The plan's anchors that are already in the truststore
	// then count as ours, even without a record.
	Given bool
	// NoWayBack allows an install although the old pair is broken or expired, so that no rollback is possible. The agent
	// sets it over an expired leaf, which no peer accepts anyway.
	NoWayBack bool
}

// Outcome is how a move ended. It has everything that agentv1.ReportMoveRequest needs.
type Outcome struct {
	Result agentv1.MoveOutcome
	State  agentv1.InstallState
	Claim  string
	Store  string
	// Generation of the target that the move was about.
	Generation uint64
	// Before and After are the leaves served (or on disk, where nothing is served); zero when none.
	Before, After [32]byte
	Proofs        []*agentv1.Proof
	// Reason is a stable kebab-case word, Detail is for people.
	Reason, Detail string
	Took           time.Duration
	// Reload is the output of the last reload, or nil.
	Reload *reload.Output
	// Steps are the steps that were begun, in order.
	Steps []StepStart `json:"-"`
}

// StepStart is the time at which a step began.
type StepStart struct {
	Step  Step
	Began time.Time
}

// Installer runs the transactions of one instance. It is safe for concurrent use: one transaction at a time.
type Installer struct {
	o    Options
	turn chan struct{} // held by the running transaction

	mu    sync.Mutex
	tried map[string]time.Time // last Reprove of each store
}

// New checks the options and returns an installer. It touches nothing.
func New(o Options) (*Installer, error) {
	if o.StateDir == "" || o.Reloader == nil {
		return nil, fault.New(fault.Internal, "bad-options", "an installer needs a state folder and a reloader")
	}
	if o.Hold == "" {
		o.Hold = DefaultHold
	}
	if o.Probe == nil {
		o.Probe = probe.Probe
	}
	if o.Detect == nil {
		o.Detect = func(ctx context.Context, i *cassandra.Instance) cassandra.Presence { return i.Detect(ctx) }
	}
	if o.Clock == nil {
		o.Clock = clockwork.NewRealClock()
	}
	if o.Now == nil {
		o.Now = o.Clock.Now
	}
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	if o.Before == nil {
		o.Before = func(Op) error { return nil }
	}
	if o.Frozen == nil {
		o.Frozen = func() error { return nil }
	}
	o.ProveFor = orElse(o.ProveFor, 15*time.Second)
	o.ProveEvery = orElse(o.ProveEvery, time.Second)
	o.NeighbourFor = orElse(o.NeighbourFor, DefaultNeighbourFor)
	o.PollEvery = orElse(o.PollEvery, 20*time.Second)
	if o.Waiting == nil {
		o.Waiting = func(string, time.Time) {}
	}
	return &Installer{o: o, turn: make(chan struct{}, 1), tried: map[string]time.Time{}}, nil
}

// detect says which ports serve a store. For a dormant store, Cassandra counts as stopped.
func (i *Installer) detect(ctx context.Context, site Site) cassandra.Presence {
	if site.Store.Dormant {
		return cassandra.Presence{}
	}
	return i.o.Detect(ctx, site.Instance)
}

func orElse(d, otherwise time.Duration) time.Duration {
	if d <= 0 {
		return otherwise
	}
	return d
}
