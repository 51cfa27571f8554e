package consensus

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/raft"
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/diskspace"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/former"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus/raftlog"
	"github.com/cassandra-security-manager/csm/controller/platform/tracing"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Profile is a set of raft timers.
type Profile string

// LAN fits round trips up to 10 ms (heartbeat and election 750 ms, lease 500 ms), WAN up to 150 ms (2 s, 2 s, 1.5 s).
const (
	LAN Profile = "lan"
	WAN Profile = "wan"
)

// Identity supplies this controller's certificates. The callbacks run at each handshake, so renewal and rotation need
// no restart.
type Identity struct {
	// Certificate returns the controller's chain, leaf first. It may fail until the system CA exists.
	Certificate func() (*tls.Certificate, error)
	// Roots returns the system bundle. During a rotation it holds both the old and the new roots.
	Roots func() []*x509.Certificate
	// TrustDomain is "<system id>.csm".
	TrustDomain string
	// Key is the SHA-256 of the controller's public key (SPKI); the key stays when the certificate is renewed.
	Key [32]byte
}

// Config configures a Node. The zero values of optional fields are good defaults.
type Config struct {
	// DataDir holds raft/ and snapshots/, which this package owns, and state/ (controller/platform/state).
	DataDir string
	// ClusterID names the system, NodeID this installation (random, new after each wipe), Name the controller.
	ClusterID, NodeID, Name string
	// Region and Zone are tags of the member.
	Region, Zone string
	// Advertise is the host:port at which other controllers reach this one.
	Advertise string
	// Peers are cluster addresses at which a controller that moved looks for the others. Optional.
	Peers []string
	// Listener accepts connections on the cluster port. Open takes ownership of it.
	Listener net.Listener

	Identity Identity
	// SignMember issues the identity of an approved member from its request. It may run on any controller.
	SignMember func(ctx context.Context, name string, csr []byte) (chain, bundle [][]byte, err error)
	// Fatal ends the process when the disk hangs or the log can no longer be trusted. It need not return.
	Fatal func(error)
	// Superseded is called once if the system was recovered without this controller. The Node has then left the quorum, and
	// the caller must stop serving. It must not call Close. Optional.
	Superseded func(former.Stop)
	// StallLimit is how long the disk may hang before Fatal is called. DefaultStallLimit when zero.
	StallLimit time.Duration
	// MinWriteTimeout extends the timeouts of all proposals and of Linearize, for a caller that cannot retry them. Optional.
	MinWriteTimeout time.Duration

	// Tracer is nil if tracing is off.
	Tracer *tracing.Tracer

	// KEKPublic is the public half of this controller's key-encryption key; recorded by BootstrapSingle. Optional.
	KEKPublic []byte
	// Version of this program and the highest feature level it knows, shown in status. Optional.
	Version      string
	FeatureLevel uint32

	// Agents is the host:port at which agents reach this controller. Other members pass it to their agents. Optional.
	Agents string
	// Able reports whether this controller accepts agents and can use an issuing CA's key. It must not block. Optional.
	Able func() (takesAgents, issues bool)
	// Reader means that this controller never votes.
	Reader bool

	// Profile selects the raft timers. The default is LAN.
	Profile Profile
	// Clock is the wall clock; stamps and offsets come from it. Optional.
	Clock  clockwork.Clock
	Logger *slog.Logger

	// Drill injects faults while a drill runs; see drill.go. Optional.
	Drill Drill

	// Stabilization is how long a non-voter must be healthy before it votes. One second when zero.
	Stabilization time.Duration

	tuning tuning
}

// tuning holds what tests override: thresholds that they can reach in seconds, and hooks that inject faults.
type tuning struct {
	trailingLogs, snapshotThreshold uint64
	snapshotInterval                time.Duration
	stall                           time.Duration
	wrapLog                         func(raft.LogStore) raft.LogStore
	diskFree                        func(dir string) (diskspace.Free, error)
	freeBytes                       func(dir string) (uint64, error)
	joinWait                        time.Duration
	// lostAfter is how long a voter may be unreachable before a standby replaces it. It is longer than a reboot.
	lostAfter time.Duration
}

// Bounds of the write path; README.md says why.
const (
	// MaxCommand is the largest command. MaxInFlight limits the pending proposals at one controller. Both are in bytes.
	MaxCommand  = 128 << 10
	MaxInFlight = 8 << 20
	// DefaultTimeout is how long a proposal or a read waits for a quorum. Its client then has the refusal within five seconds.
	DefaultTimeout = 4750 * time.Millisecond
	// MaxClockOffset is how far a member's clock may differ from the majority's.
	MaxClockOffset = 10 * time.Minute
)

func (c *Config) fill() error {
	invalid := func(what string) error {
		return fault.New(fault.Invalid, "bad-consensus-config", "%s is missing", what)
	}
	switch {
	case c.DataDir == "":
		return invalid("the data folder")
	case c.ClusterID == "" || c.NodeID == "":
		return invalid("the id of the system or of this controller")
	case c.Advertise == "":
		return invalid("the address at which other controllers reach this one")
	case c.Identity.Certificate == nil || c.Identity.Roots == nil || c.Identity.Key == [32]byte{}:
		return invalid("the identity")
	case c.Fatal == nil:
		return invalid("what to do when the disk hangs")
	}
	if err := resource.CheckID("controller", c.Name); err != nil {
		return err
	}
	if _, _, err := net.SplitHostPort(c.Advertise); err != nil {
		return fault.Wrap(err, fault.Invalid, "bad-address", "the cluster address %q", c.Advertise).
			Do("give host:port, as csm1.eu.example.net:9642")
	}
	switch c.Profile {
	case "":
		c.Profile = LAN
	case LAN, WAN:
	default:
		return fault.New(fault.Invalid, "bad-profile", "%q is not a profile of raft timers", c.Profile).Do("use lan or wan")
	}
	if c.Clock == nil {
		c.Clock = clockwork.NewRealClock()
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Drill == nil {
		c.Drill = noDrill{}
	}
	if c.StallLimit == 0 {
		c.StallLimit = DefaultStallLimit
	}
	if c.Stabilization == 0 {
		c.Stabilization = time.Second
	}
	c.tuning.fill()
	return nil
}

func (t *tuning) fill() {
	if t.trailingLogs == 0 {
		t.trailingLogs = 200_000
	}
	if t.snapshotThreshold == 0 {
		t.snapshotThreshold = 100_000
	}
	if t.snapshotInterval == 0 {
		t.snapshotInterval = 2 * time.Minute
	}
	if t.stall == 0 {
		t.stall = 3 * time.Second
	}
	if t.diskFree == nil {
		t.diskFree = diskspace.Measure
	}
	if t.freeBytes == nil {
		t.freeBytes = diskspace.FreeBytes
	}
	if t.lostAfter == 0 {
		t.lostAfter = 5 * time.Minute
	}
	if t.joinWait == 0 {
		t.joinWait = 20 * time.Second
	}
}

// raftConfig returns the raft settings. README.md explains them.
func (c *Config) raftConfig(notify chan<- bool) *raft.Config {
	r := raft.DefaultConfig()
	r.LocalID = raft.ServerID(c.NodeID)
	r.BatchApplyCh = true
	r.MaxAppendEntries = 512
	r.NoSnapshotRestoreOnStart = true
	r.RestoreCommittedLogs = false
	r.TrailingLogs = c.tuning.trailingLogs
	r.SnapshotThreshold = c.tuning.snapshotThreshold
	r.SnapshotInterval = c.tuning.snapshotInterval
	r.HeartbeatTimeout, r.ElectionTimeout, r.LeaderLeaseTimeout = 750*time.Millisecond, 750*time.Millisecond, 500*time.Millisecond
	if c.Profile == WAN {
		r.HeartbeatTimeout, r.ElectionTimeout, r.LeaderLeaseTimeout = 2*time.Second, 2*time.Second, 1500*time.Millisecond
	}
	r.NotifyCh = notify
	r.NoLegacyTelemetry = true
	r.Logger = raftlog.New(c.Logger, "raft")
	return r
}
