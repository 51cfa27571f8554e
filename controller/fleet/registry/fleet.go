// Package registry owns the observed and the desired state of Cassandra. This covers clusters, nodes and their
// incarnations, one-time join tokens, agent identities, each store's target and generation, claims, proofs and freezes.
//
// A node may change only under a claim. Fleet refuses a claim if the agent is suspended, replaced, not in mode manage,
// held, frozen or on an old generation, or if its files differ from its last report. It keeps these invariants:
//   - At most one node of a cluster moves at a time. The exceptions are rollouts, which have their own width, and
//     installs that no running ring depends on (see mayRunInParallel in package storeupdate).
//   - If a node has a neighbour, only a neighbour can prove its move.
//   - The generation of a node's target never decreases.
//   - A token creates one identity for one key.
//
// Pure handlers in Apply make all decisions. The methods of Fleet only propose commands and read.
package registry

import (
	"context"
	"crypto/rand"
	"encoding/base32"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Reader reads the replicated state; *state.Store is one.
type Reader = state.Viewer

// Anchors returns the trust anchors (DER) of the authority with the given full name.
type Anchors func(ctx context.Context, authority string) ([][]byte, error)

// Controllers tells which controllers are reachable; *consensus.Node is one.
type Controllers interface {
	Answers(controller string) bool
	// SilentSince returns when a controller stopped answering, or the zero time if that is unknown.
	SilentSince(controller string) time.Time
}

// Fleet proposes commands and reads the state. It holds only caches and observations that are not replicated.
type Fleet struct {
	ahead aheadNodes

	read      Reader
	log       state.Log
	clock     clockwork.Clock
	rand      io.Reader
	anchors   Anchors
	reachable Controllers
	regions   func(controller string) string
	revoked   func(ctx context.Context, q state.Querier, sha256 []byte) (bool, error)
	steps     StepReader

	// targets is a semaphore that limits concurrent reads of targets.
	targets chan struct{}

	mu      sync.Mutex
	bundles map[string]cachedAnchors
	// lastProber maps each cluster to the last candidate that proberCandidates returned.
	lastProber map[string]string

	verdicts verdicts
	// newestMark spares each scrape a scan of all proofs and moves.
	newestMark state.Memo[Mark]
}

type cachedAnchors struct {
	version uint64
	anchors [][]byte
}

// New returns a Fleet. It calls anchors when a cluster is created and in GrowTrust.
func New(read Reader, log state.Log, clock clockwork.Clock, anchors Anchors) *Fleet {
	return &Fleet{read: read, log: log, clock: clock, rand: rand.Reader, anchors: anchors,
		targets: make(chan struct{}, maxTargetReads), bundles: map[string]cachedAnchors{}, lastProber: map[string]string{}}
}

// SetReachable sets what reports whether a controller is reachable. A stream on an unreachable controller
// counts as lost, because a dead controller cannot report that its streams ended. Call SetReachable before the first read.
// By default every controller counts as reachable.
func (f *Fleet) SetReachable(c Controllers) { f.reachable = c }

func (f *Fleet) isReachable(controller string) bool {
	return f.reachable == nil || f.reachable.Answers(controller)
}

// Regions sets the function that returns a controller's region. Call it before the first read. By default no region is
// known.
func (f *Fleet) Regions(of func(controller string) string) { f.regions = of }

// Revocations sets the function that reports whether a certificate is revoked. Call it before the first read. By
// default no certificate counts as revoked.
func (f *Fleet) Revocations(revoked func(ctx context.Context, q state.Querier, sha256 []byte) (bool, error)) {
	f.revoked = revoked
}

func (f *Fleet) propose(ctx context.Context, name, actor, reason string, c proto.Message) (state.Result, error) {
	return Propose(ctx, f.log, name, actor, reason, c)
}

// Propose proposes a command about the named resource, on behalf of that resource's tenant.
func Propose(ctx context.Context, log state.Log, name, actor, reason string, c proto.Message) (state.Result, error) {
	return log.Propose(ctx, state.Proposal{Command: c, Actor: actor, Tenant: resource.Segment(name, "tenants"), Reason: reason})
}

func (f *Fleet) newID() (string, error) { return NewID(f.rand) }

// NewID returns 16 random bytes as 26 lower-case base32 characters.
func NewID(random io.Reader) (string, error) {
	b := make([]byte, 16)
	if _, err := io.ReadFull(random, b); err != nil {
		return "", fault.Wrap(err, fault.Internal, "no-randomness", "cannot read random bytes")
	}
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(b)), nil
}
