package node

import (
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/agent/node/decide"
	"github.com/cassandra-security-manager/csm/agent/node/nodestatus"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
)

// mover is the part of the main loop that changes stores, and reports the outcomes.
type mover struct {
	*instance
	proofs *proofInbox
	// prepareHello is Node.prepareHello.
	prepareHello func()

	attempts   map[string]*decide.Attempt
	failures   map[string]int
	rest       map[string]time.Time // store -> earliest time of the next periodic proof
	unanswered unansweredClaims
	trace      moveTrace // of the current action
	// peerAnchors came with the last claim.
	peerAnchors [][]byte
	// placed is the ticket of the last order.
	placed string

	counters nodestatus.Counters
	flushAt  time.Time
	// flushBroken: a kept report failed with an internal error, so waiting for it may never end.
	flushBroken bool
}

func newMover(in *instance, prepareHello func()) *mover {
	return &mover{instance: in, prepareHello: prepareHello,
		proofs:   &proofInbox{waiting: map[string]chan *agentv1.Proof{}, early: map[string]*agentv1.Proof{}},
		attempts: map[string]*decide.Attempt{}, failures: map[string]int{}, rest: map[string]time.Time{}, unanswered: unansweredClaims{}}
}

// view gathers what Decide needs.
func (mv *mover) view(s *cassandra.Store) decide.View {
	f := mv.factsOf(s.Name)
	v := decide.View{Now: mv.o.Clock.Now(), Mode: mv.mode(), Copied: mv.folder.Copied(), Running: !mv.presence.Down() && !s.Dormant,
		Settled: mv.presence.Normal() || mv.presence.Down(),
		Last:    mv.attempts[s.Name], Unreported: !mv.flushBroken && len(mv.folder.Reports()) > 0}
	v.Hold, _ = install.Held(mv.o.Config.HoldFile)
	v.Store = decide.StoreView{Name: s.Name, Manageable: s.Manageable, Blocked: blockedBy(mv.inst, s), State: f.State,
		Generation: f.Generation, Leaf: f.LeafSha256,
		NotAfter: f.GetNotAfter().AsTime(), NotBefore: mv.births[string(f.LeafSha256)], Anchors: f.Anchors,
		Changed: storeChanged(f), Unsettled: f.State == agentv1.InstallState_INSTALL_STATE_MOVING,
		Acknowledged: mv.folder.Acknowledged(s.Name)}
	if g := mv.targetOf(s.Name).GetSigning(); g != nil && g.Ticket != mv.placed {
		mv.placed = ""
	}
	v.OrderKeyLost, v.PlacedTicket = mv.hasLostOrderKey(s), mv.placed
	v.ClientLost, v.AwaitsCQL = mv.hasLostClient(s), mv.awaitsCQL(s)
	v.Store.Password = mv.passwordFinding(s.Name)
	if at, err := mv.installer.NextProof(mv.site(s)); err == nil {
		v.NextProof = at
		if r := mv.rest[s.Name]; !at.IsZero() && r.After(at) {
			v.NextProof = r
		}
	}
	mv.mu.Lock()
	defer mv.mu.Unlock()
	v.Connected, v.Suspended, v.Skew = mv.online.Connected, mv.suspended, mv.skew.at(read(mv.o.Clock))
	v.Frozen, v.Released = decide.InForce(mv.frozenBy, mv.nowLocked()), mv.released
	if mv.target != nil {
		for _, a := range mv.target.Anchors {
			v.Anchors = append(v.Anchors, fingerprint(a))
		}
		i := slices.IndexFunc(mv.target.Stores, func(t *agentv1.StoreTarget) bool { return t.Store == s.Name })
		if i >= 0 {
			v.Target = mv.target.Stores[i]
		}
	}
	return v
}

func blockedBy(i *cassandra.Instance, s *cassandra.Store) string {
	for _, f := range i.Findings {
		if f.Blocks && (f.Store == "" || f.Store == s.Name) {
			return f.Message
		}
	}
	return ""
}
