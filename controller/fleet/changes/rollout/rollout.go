// Package rollout changes many nodes in waves. It plans the waves, runs them, and decides when the next node may begin.
//
// It refuses a stale plan, a second rollout on the same ring, and any claim by a store whose turn has not come. It
// keeps these invariants:
//   - No node begins while more members are down, unsettled or unproved than the plan tolerates.
//   - No more nodes move at once than the plan's width.
//   - A failure beyond the budget halts all moves that have not begun.
//   - An abort or a rollback withdraws the requests that no node has claimed.
//
// A pure function of the facts decides the next step. Apply reads those facts only from the state, so the result does
// not depend on the caller.
package rollout

import (
	"context"
	"strings"
	"time"

	"github.com/jonboulle/clockwork"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Kinds of rollouts.
const (
	Renew  = "renew"  // a new leaf of the same authority
	Trust  = "trust"  // anchors are added
	Leaf   = "leaf"   // a new leaf of another authority
	Shrink = "shrink" // anchors are removed
	Back   = "back"   // restores the other CA's leaf that a take-over saved
)

// States of a rollout.
const (
	Running     = "running"
	Paused      = "paused"
	Halted      = "halted"
	Aborting    = "aborting"
	Aborted     = "aborted"
	RollingBack = "rolling-back"
	RolledBack  = "rolled-back"
	Done        = "done"
)

// isLive reports whether a rollout in this state still owns its stores.
func isLive(st string) bool {
	switch st {
	case Running, Paused, Halted, Aborting, RollingBack:
		return true
	}
	return false
}

// Spec describes a requested rollout.
type Spec struct {
	Cluster string `json:"cluster"`
	Kind    string `json:"kind" enum:"renew,trust,leaf,shrink,back"`
	// Nodes are short node names. Empty selects every node that can move.
	Nodes []string `json:"nodes,omitempty"`
	// Width is how many nodes of a wave may move at once.
	Width int `json:"width"`
	// MaxUnavailable is how many members may be down or unproved while further nodes begin.
	MaxUnavailable int `json:"maxUnavailable"`
	// Canary is how many nodes make up the first wave.
	Canary int `json:"canary"`
	// Bake is the pause between two waves.
	Bake time.Duration `json:"-"`
	// FailureBudget is how many nodes may fail without halting the rollout.
	FailureBudget int `json:"failureBudget"`
	// Windows are the times when nodes may begin. Blackouts are the times when none may.
	Windows   []string `json:"windows,omitempty"`
	Blackouts []string `json:"blackouts,omitempty"`
	// Start is the earliest time at which a node may begin.
	Start time.Time `json:"startTime,omitzero"`
	// Authority signs the new leaves in a rollout of kind leaf.
	Authority string `json:"authority,omitempty"`
	// Owner is the rotation that this rollout belongs to, if any.
	Owner string `json:"owner,omitempty"`
	// Undo marks a rollout that reverts its owner's changes. Members that are down and views that disagree do not block
	// it, because those changes may be the cause.
	Undo bool `json:"undo,omitempty"`
	// Aside lists the members that the owner has set aside while they are down, by host ID and by full node name. The
	// rollout does not wait for them.
	Aside []string `json:"setAside,omitempty"`
	// Waived lists the waits that the owner has given up: WaiveStreams, WaiveHealth or WaiveRevoked.
	Waived []string `json:"-"`
	// Gradual starts with one node at a time, and never moves more nodes at once than it has proved.
	Gradual bool `json:"gradual,omitempty"`
	// PeersOnly moves only the stores that trust a peer CA.
	PeersOnly bool `json:"peersOnly,omitempty"`
}

// DefaultSpec returns the default spec of a kind. Trust changes run in parallel; leaves change one node at a time.
func DefaultSpec(cluster, kind string) Spec {
	s := Spec{Cluster: cluster, Kind: kind, Width: 1, Canary: 1, Bake: time.Minute}
	if kind == Trust {
		s.Width = 16
	}
	return s
}

// Bounds of a spec.
const (
	maxWidth = 64
	maxBake  = 7 * 24 * time.Hour
)

// check validates the spec.
func (s Spec) check() error {
	switch {
	case s.Kind != Renew && s.Kind != Trust && s.Kind != Leaf && s.Kind != Shrink && s.Kind != Back:
		return fault.New(fault.Invalid, "bad-kind", "there is no rollout of kind %.40q", s.Kind).
			Do("use renew; trust, leaf, shrink and back are steps of a rotation")
	case s.Width < 1 || s.Width > maxWidth:
		return fault.New(fault.Invalid, "bad-width", "%d nodes at once cannot be", s.Width).Do("use 1 to %d", maxWidth)
	case s.MaxUnavailable < 0 || s.Canary < 0 || s.FailureBudget < 0:
		return fault.New(fault.Invalid, "bad-figure", "a figure below zero")
	case s.Bake < 0 || s.Bake > maxBake:
		return fault.New(fault.Invalid, "bad-bake", "a rest of %s between waves", s.Bake).Do("use 0s to %s", maxBake)
	case (s.Kind == Leaf) != (s.Authority != ""):
		return fault.New(fault.Invalid, "bad-authority", "kind leaf, and no other, names the authority that signs")
	}
	_, err := calendarOf(s)
	return err
}

func (s Spec) toProto() *clusterv1.RolloutSpec {
	w := &clusterv1.RolloutSpec{Cluster: s.Cluster, Kind: s.Kind, Nodes: s.Nodes, Width: uint32(s.Width),
		MaxUnavailable: uint32(s.MaxUnavailable), Canary: uint32(s.Canary),
		BakeMs: s.Bake.Milliseconds(), FailureBudget: uint32(s.FailureBudget), Windows: s.Windows, Blackouts: s.Blackouts,
		Authority: s.Authority, Owner: s.Owner, Undo: s.Undo, Aside: s.Aside,
		Waived: s.Waived, Gradual: s.Gradual, PeersOnly: s.PeersOnly}
	if !s.Start.IsZero() {
		w.StartMs = s.Start.UnixMilli()
	}
	return w
}

func (s Spec) marshal() ([]byte, error) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(s.toProto())
	if err != nil {
		return nil, fault.Wrap(err, fault.Internal, "bad-spec", "the spec cannot be encoded")
	}
	return b, nil
}

func specOf(w *clusterv1.RolloutSpec) Spec {
	s := Spec{Cluster: w.GetCluster(), Kind: w.GetKind(), Nodes: w.GetNodes(), Width: int(w.GetWidth()),
		MaxUnavailable: int(w.GetMaxUnavailable()), Canary: int(w.GetCanary()),
		Bake: time.Duration(w.GetBakeMs()) * time.Millisecond, FailureBudget: int(w.GetFailureBudget()),
		Windows: w.GetWindows(), Blackouts: w.GetBlackouts(),
		Authority: w.GetAuthority(), Owner: w.GetOwner(), Undo: w.GetUndo(), Aside: w.GetAside(), Gradual: w.GetGradual(),
		Waived: w.GetWaived(), PeersOnly: w.GetPeersOnly()}
	if w.GetStartMs() != 0 {
		s.Start = time.UnixMilli(w.StartMs).UTC()
	}
	return s
}

// Reader reads the replicated state; *state.Store is one.
type Reader = state.Viewer

// Rollouts proposes commands and reads the state. It holds no state itself.
type Rollouts struct {
	read  Reader
	log   state.Log
	clock clockwork.Clock
}

// New returns a Rollouts.
func New(read Reader, log state.Log, clock clockwork.Clock) *Rollouts {
	return &Rollouts{read: read, log: log, clock: clock}
}

func (r *Rollouts) propose(ctx context.Context, cluster, actor, reason string, c proto.Message) (*clusterv1.RolloutReply, error) {
	reply, err := state.Reply[*clusterv1.RolloutReply](ctx, r.log,
		state.Proposal{Command: c, Actor: actor, Tenant: resource.Segment(cluster, "tenants"), Reason: reason})
	return reply, err
}

// Plan builds a plan from this controller's state. It changes nothing.
func (r *Rollouts) Plan(ctx context.Context, s Spec) (Plan, error) {
	var p Plan
	err := r.read.View(ctx, func(ctx context.Context, q state.Querier) (err error) {
		now := r.clock.Now()
		p, err = planFromState(ctx, q, s, now)
		p, err = explainPlan(ctx, q, now, p, err)
		return err
	})
	return p, err
}

// Start starts a rollout. hash is the hash of its plan. Start refuses the plan as stale if the state no longer produces
// that hash.
func (r *Rollouts) Start(ctx context.Context, s Spec, hash []byte, reason, actor string) (name string, err error) {
	if reason == "" {
		return "", fault.NoReason()
	}
	if err := s.check(); err != nil {
		return "", err
	}
	out, err := r.propose(ctx, s.Cluster, actor, reason, &clusterv1.StartRollout{Spec: s.toProto(), PlanHash: hash})
	return out.GetRollout(), err
}

// Set pauses, resumes, aborts or rolls back a rollout.
func (r *Rollouts) Set(ctx context.Context, name, verb, reason, actor string) error {
	if reason == "" {
		return fault.NoReason()
	}
	_, err := r.propose(ctx, name, actor, reason, &clusterv1.SetRollout{Rollout: name, Verb: verb, Reason: reason})
	if err == nil && verb == AbortIt {
		r.finishAbort(name)
	}
	return err
}

// finishAbort ends a rollout that has no open claim, so that its caller can start another at once. The steps are the leader's and
// not the caller's, so they have a context of their own. After a failure, the leader's loop takes them.
func (r *Rollouts) finishAbort(name string) {
	const steps = 2 // drop the stores, and end

	ctx, cancel := context.WithTimeout(context.Background(), state.DefaultTimeout)
	defer cancel()
	for range steps {
		if r.watchOne(ctx, name, false) != nil {
			return
		}
	}
}

// nameOf returns the full name of a rollout.
func nameOf(cluster, id string) string { return cluster + "/rollouts/" + id }

func errNoRollout(name string) error {
	return fault.New(fault.NotFound, "no-rollout", "there is no rollout %.200q", strings.TrimPrefix(name, "tenants/")).
		Do("see `csm rollout list`")
}
