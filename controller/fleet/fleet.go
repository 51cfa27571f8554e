// Package fleet owns what the control plane knows and wants of Cassandra: clusters, their nodes and incarnations, the
// one-time tokens by which agents join, the agents' identities, the wish for each store with its generation, the claims
// under which a node may change, the proofs that neighbours give, and freezes.
//
// It refuses every effect that is not claimed, and every claim of an agent that is suspended, replaced, not in mode
// manage, held, frozen, behind, or whose files are not those it last reported. It keeps these invariants: at most one
// node of a cluster is on the move (installs before Cassandra's first start excepted), a move counts as proven only by
// the eyes of a neighbour while there is one, generations never go back, and a token makes one identity for one key.
//
// All decisions are made inside Apply by pure handlers; the methods of Fleet only form commands and read.
package fleet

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

// Anchors gives the trust anchors (DER) of an authority, by its full name.
type Anchors func(ctx context.Context, authority string) ([][]byte, error)

// Defaults of what is asked without a figure.
const (
	// ClaimTTL is how long a node may be on the move before its claim lapses, one that waits for its Cassandra's own look at the files
	// longer (claimTTL).
	ClaimTTL = 15 * time.Minute
	// ProofTTL is how long a prober has to answer.
	ProofTTL = 20 * time.Second
)

// Fleet forms commands and reads. It holds no state of its own but a cache of encoded trust bundles.
type Fleet struct {
	ahead aheadNodes

	read    Reader
	log     state.Log
	clock   clockwork.Clock
	rand    io.Reader
	anchors Anchors
	answers func(controller string) bool
	regions func(controller string) string
	revoked func(ctx context.Context, q state.Querier, sha256 []byte) (bool, error)

	// targets holds a place for each target that is being read.
	targets chan struct{}

	mu      sync.Mutex
	bundles map[string]bundle
	summary summary
}

type bundle struct {
	version uint64
	anchors [][]byte
}

// New makes a Fleet. anchors is asked when a cluster is created and when its trust is to grow.
func New(read Reader, log state.Log, clock clockwork.Clock, anchors Anchors) *Fleet {
	return &Fleet{read: read, log: log, clock: clock, rand: rand.Reader, anchors: anchors, targets: make(chan struct{}, targetsAtOnce), bundles: map[string]bundle{}}
}

// Holders sets who knows whether a controller answers. A stream that is held by one that does not counts as lost: a
// controller that died cannot say that its streams ended, and an agent that died with it never says so either. It is set
// before the first read; without it every controller is taken to answer.
func (f *Fleet) Holders(answers func(controller string) bool) { f.answers = answers }

func (f *Fleet) holds(controller string) bool { return f.answers == nil || f.answers(controller) }

// Regions sets who knows the region of a controller. It is set before the first read; without it no region is known.
func (f *Fleet) Regions(of func(controller string) string) { f.regions = of }

// Revocations sets who knows whether a certificate was revoked. It is set before the first read; without it none was.
func (f *Fleet) Revocations(revoked func(ctx context.Context, q state.Querier, sha256 []byte) (bool, error)) {
	f.revoked = revoked
}

// propose sends a command about a resource, whose tenant it is.
func (f *Fleet) propose(ctx context.Context, name, actor, reason string, c proto.Message) (state.Result, error) {
	return Propose(ctx, f.log, name, actor, reason, c)
}

// Propose sends a command about a resource, and names its tenant.
func Propose(ctx context.Context, log state.Log, name, actor, reason string, c proto.Message) (state.Result, error) {
	return log.Propose(ctx, state.Proposal{Command: c, Actor: actor, Tenant: resource.Segment(name, "tenants"), Reason: reason})
}

func (f *Fleet) id() (string, error) { return NewID(f.rand) }

// NewID gives 26 lower-case characters out of 16 random bytes.
func NewID(random io.Reader) (string, error) {
	b := make([]byte, 16)
	if _, err := io.ReadFull(random, b); err != nil {
		return "", fault.Wrap(err, fault.Internal, "no-randomness", "cannot read random bytes")
	}
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(b)), nil
}
