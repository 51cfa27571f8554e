package node

import (
	"context"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cassandra-security-manager/csm/agent/auditlog"
	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/connection"
	"github.com/cassandra-security-manager/csm/agent/links"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	"github.com/cassandra-security-manager/csm/agent/observe"
	"github.com/cassandra-security-manager/csm/agent/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// shared is all that the goroutines of a node have in common.
type shared struct {
	// These are set before the goroutines start, and are safe for concurrent use. client is nil until the node has joined.
	o         Options
	log       *slog.Logger
	folder    *state.Folder
	client    *connection.Client
	linkTable links.Table
	// clientBook records the connections of applications.
	clientBook  *links.Book
	ownAttempts auditlog.OwnAttempts

	wake, newTarget, ringAsked, healthAsked, proofsAsked signal
	isSelfCheckAsked                                     atomic.Bool

	board
}

// board holds what one goroutine has learnt and another needs. mu guards all of it.
type board struct {
	mu sync.Mutex

	// From the stream.
	online     nodestatus.Link
	target     *agentv1.Target
	frozenBy   *agentv1.Frozen // from the latest target, or from the previous run until a target arrives
	wanted     []string        // root fingerprints, likewise
	released   string
	suspended  string
	revoked    bool // the controllers have refused the identity for good
	skew       skew
	succession succession
	reopen     bool // refused claims may be retried
	wantScan   bool

	// From the main loop.
	lastInst *cassandra.Instance // the last cassandra.yaml that could be read
	up       bool                // all of Cassandra's ports listen
	required []string            // the guard's list
	snapshot *agentv1.Hello

	// From the goroutine that last needed them.
	ring       ring
	jvm        jvmView
	localPeers []*agentv1.LocalPeer

	// From the health checker.
	health   health
	observed observe.Result
	checked  selfCheckResult
	listed   whileListening[observe.Listing]
	proved   whileListening[agentv1.ProtectionProofs]

	// From the watchers of the audit log, JMX and Medusa.
	auditFinding  *agentv1.Finding     // nil unless CSM misses events of an enabled audit log
	jmxClients    map[string]time.Time // when each remote user of JMX was last seen
	medusaProblem medusaProblem
}

// whileListening is a result that holds while the same sockets listen.
type whileListening[T any] struct {
	result  *T
	sockets string
}

func newShared(o Options, f *state.Folder) *shared {
	table := o.Links
	if table == nil {
		table = links.Kernel()
	}

	return &shared{o: o, folder: f, log: o.Logger.With("instance", o.Instance.StateName()),
		linkTable: table, clientBook: links.Open(filepath.Join(f.Dir(), ClientsFile), table, o.Clock),
		wake: newSignal(), newTarget: newSignal(), ringAsked: newSignal(), healthAsked: newSignal(), proofsAsked: newSignal()}
}

// A signal wakes one goroutine. It never blocks the sender.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) send() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// poke wakes the main loop.
func (sh *shared) poke() { sh.wake.send() }

// requiredProtections returns what the node's cluster must keep.
func (sh *shared) requiredProtections() []string {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	return sh.required
}

func (sh *shared) targetOf(store string) *agentv1.StoreTarget {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	for _, t := range sh.target.GetStores() {
		if t.Store == store {
			return t
		}
	}
	return nil
}

func (sh *shared) targetAnchors() [][]byte {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	return sh.target.GetAnchors()
}

// call runs f with a deadline and retries it, for up to total, while the outcome is unknown or no controller answers.
// Retrying is safe: a request ID or a claim makes every call idempotent.
func (sh *shared) call(ctx context.Context, total time.Duration, f func(context.Context, agentv1.AgentServiceClient) error) error {
	ctx, cancel := context.WithTimeout(ctx, total)
	defer cancel()
	for try := 0; ; try++ {
		one, stop := context.WithTimeout(ctx, callFor)
		err := sh.client.Call(one, f)
		stop()
		if err == nil || !fault.Is(err, fault.Unavailable) && !fault.Is(err, fault.Unknown) || fault.From(err).RetryAfter > 0 {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-sh.o.Clock.After(callBackoff.Pause(try)):
		}
	}
}
