package rotation

import (
	"context"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/peers"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/trust"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/cause"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// This file holds what is particular to the kind Peer. Its row has the same authority before and after, and the sums of peer CAs.

// peerSlot returns the slot of the cluster's authority, or nil if that cannot sign.
func (s *viewLoader) peerSlot(name string) (*peers.Slot, error) {
	ca, err := authority.InState(s.ctx, s.q, name)
	if err != nil {
		return nil, err
	}
	return peers.SlotOf(s.ctx, s.q, s.r.cluster, ca, s.now)
}

// outgoingPeers returns the SHA-256 of the peer CAs that the retire withdraws: the signer, and all others that a node still trusts.
func (s *viewLoader) outgoingPeers(name string) (sums [][]byte, _ error) {
	slot, err := s.peerSlot(name)
	if err != nil || slot == nil {
		return nil, err
	}
	stores, err := storeupdate.ProvenIn(s.ctx, s.q, s.r.cluster)
	if err != nil {
		return nil, err
	}

	for _, peer := range slot.All {
		isTrusted := slot.Signer != nil && peer.Name == slot.Signer.Name && len(slot.Lost) == 0
		for _, p := range stores {
			isTrusted = isTrusted || peer.State == authority.Active && !peer.Standby && p.Holds(peers.Sum(&peer))
		}
		if isTrusted {
			sums = append(sums, peers.Sum(&peer))
		}
	}

	strangers, err := peers.Strangers(s.ctx, s.q, s.r.cluster)
	return append(sums, peers.UnknownAnchors(strangers)...), err
}

// peerBlockers returns the reasons to refuse the start that only the kind Peer has.
func (s *viewLoader) peerBlockers(v View) (out []Reason, _ error) {
	if s.r.kind != Peer {
		return nil, nil
	}

	withoutStore := slices.IndexFunc(v.Members, func(m Member) bool { return m.Node != "" && len(m.Stores) == 0 })
	if withoutStore >= 0 || len(s.r.sumsBefore) == 0 && v.Signer == "" {
		out = append(out, Reason{Code: "no-peer-ca", Cause: cause.Cause{Code: cause.NoPeerCA}})
	}

	missed, err := asidesWhere(s.ctx, s.q, `rotation IN (SELECT name FROM rotations WHERE cluster = ? AND ended_ms > 0)`, s.r.cluster)
	for _, m := range v.Members {
		if m.Node != "" && !m.isRevoked && slices.ContainsFunc(missed, func(x Aside) bool { return x.HostID == m.HostID }) {
			out = append(out, Reason{Code: "missed", Node: m.Name, Cause: cause.Cause{Code: cause.MissedRotation, Node: m.Node}})
		}
	}
	return out, err
}

func peerPhases(retire string) []string {
	return []string{"distribute: CSM creates a peer CA, the agents add it to the internode truststores, and neighbours prove each port",
		"reissue: the internode ports get certificates of that CA, rack by rack; CQL ports and clients do not change", retire}
}

// takeSuccessor puts the standby peer CA into the row of a rotation that starts.
func (r *row) takeSuccessor(in *state.Deciding) error {
	slot, err := newViewLoader(in.Context(), in.Querier(), in.Now, *r).peerSlot(r.after)
	if err != nil {
		return err
	}
	if slot == nil || slot.Standby == nil {
		return fault.New(fault.Unavailable, "no-peer-ca", "the new peer CA of %s does not exist yet", shortName(r.cluster)).
			Do("start the rotation again")
	}

	r.successor, r.sumsAfter = slot.Standby.Name, [][]byte{peers.Sum(slot.Standby)}
	return nil
}

// preparePeers creates the successor for a confirmed plan. A start that fails later leaves it for the next one. For any other kind,
// it refuses to start while a peer CA is lost, because no internode store could move.
func (r *Rotations) preparePeers(ctx context.Context, w Wanted, planHash string) error {
	var slot *peers.Slot
	var region string
	err := r.read.View(ctx, func(ctx context.Context, q state.Querier) error {
		s := newViewLoader(ctx, q, r.clock.Now(), row{cluster: w.Cluster})
		if !w.Peers {
			lost, err := s.lostPeerBlockers()
			if len(lost) > 0 {
				return explainGates(w.Cluster, lost)
			}
			return err
		}

		p, draft, err := s.buildPlan(w, r.gates)
		switch {
		case err != nil:
			return err
		case len(p.Blockers) > 0:
			return explainGates(w.Cluster, p.Blockers)
		case p.Hash != planHash:
			return errStalePlan("nodes, ports or trusted CAs")
		}

		t, err := trust.TrustOf(ctx, q, w.Cluster)
		if err != nil {
			return err
		}
		region = t.Region
		slot, err = s.peerSlot(draft.after)
		return err
	})

	switch {
	case err != nil || slot == nil || slot.Standby != nil:
		return err
	case state.OnlyTries(ctx): // a dry run must leave no key in an HSM
		return state.ErrTried
	}
	return r.Peers.CreateStandbyPeer(ctx, slot.Next, slot.Root.Name, w.Cluster, region)
}

// lostPeerBlockers is for plans and proposals of the other kinds. Apply does not use it.
func (s *viewLoader) lostPeerBlockers() ([]Reason, error) {
	slots, err := peers.Slots(s.ctx, s.q, s.r.cluster, s.now)
	if !slices.ContainsFunc(slots, func(x peers.Slot) bool { return len(x.Lost) > 0 }) {
		return nil, err
	}
	return []Reason{{Code: "peer-ca-lost", Cause: cause.Cause{Code: cause.PeerCALost, Advice: peers.ReplaceCommand(s.r.cluster)}}}, nil
}

// sideOfPeer returns the side of a leaf by its issuer, which is empty if the state does not know the leaf.
func (r row) sideOfPeer(issuer string) phases.Side {
	isOrdinary := issuer != "" && !authority.IsPeerName(issuer) // a store in the first pass of securing, which is never in the way
	switch {
	case issuer != "" && issuer == r.successor:
		return phases.After
	case isOrdinary && r.phase != phases.Distribute && !r.phase.Undo():
		return phases.After
	}
	return phases.Before
}

// stepOfPeer is stepOf for a leaf. The phase alone says which peer CA signs.
func stepOfPeer(r row, s Store, kind agentv1.MoveKind) Step {
	onlyProves := kind == agentv1.MoveKind_MOVE_KIND_FIRST && s.Files != phases.Unknown
	isReissuing := r.phase == phases.Reissue || r.phase == phases.Reissued
	switch {
	case onlyProves:
		return ""
	case isReissuing && s.Files != phases.After:
		return StepLeaf
	case r.phase.Undo() && s.Files != phases.Before:
		return StepBack
	}
	return ""
}

// knownPeers returns the peer CAs with these SHA-256 that the state has.
func (s *viewLoader) knownPeers(sums [][]byte) ([]authority.Issuer, error) {
	ca, err := authority.InState(s.ctx, s.q, s.r.after)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(ca.Issuers, func(i authority.Issuer) bool { return !containsSum(sums, peers.Sum(&i)) }), nil
}

// outgoingCAs returns the full names of CSM's CAs that the rotation withdraws: an authority, or peer CAs.
func (s *viewLoader) outgoingCAs() (names []string, _ error) {
	if s.r.before != s.r.after {
		return []string{s.r.before}, nil
	}

	known, err := s.knownPeers(s.r.sumsBefore)
	for _, i := range known {
		names = append(names, i.Name)
	}
	return names, err
}

// peerSignerProblem explains why the peer CA with one of these SHA-256 cannot sign. It returns "" if it can.
func (s *viewLoader) peerSignerProblem(sums [][]byte) (string, error) {
	known, err := s.knownPeers(sums)
	if err != nil || len(sums) == 0 {
		return "", err
	}

	if len(known) < len(sums) {
		return "the controllers do not have the previous peer CA", nil
	}
	if !slices.ContainsFunc(known, func(i authority.Issuer) bool { return i.State == authority.Active }) {
		return fmt.Sprintf("the peer CA %s is %s", shortName(known[0].Name), known[0].State), nil
	}
	return "", nil
}

// turnPeersBack lets the previous peer CA sign again, or refuses if it cannot.
func (d *decider) turnPeersBack() error {
	problem, err := d.loader().peerSignerProblem(d.r.sumsBefore)
	if err != nil {
		return err
	}
	if problem != "" {
		return fault.New(fault.Refused, "no-way-back", "%s, so it cannot sign again", problem).
			Do("finish the rotation: `csm rotation explain` shows what it waits for")
	}
	d.add(&effect{Kind: &resultsv1.RotationEffect_Standby{Standby: true}})
	return nil
}

// owedPeerMove returns the next move of a store that missed the replacement of its peer CA.
func (s *viewLoader) owedPeerMove(p storeupdate.Proven) (agentv1.MoveKind, error) {
	const none = agentv1.MoveKind_MOVE_KIND_UNSPECIFIED
	if peers.SignerOf(p.Node, p.Store) == "" {
		return none, nil
	}

	slot, err := s.peerSlot(s.r.before)
	switch {
	case err != nil || slot == nil || slot.Signer == nil || p.Issuer == slot.Signer.Name:
		return none, err
	case !p.Holds(peers.Sum(slot.Signer)):
		return agentv1.MoveKind_MOVE_KIND_TRUST, nil
	}
	return agentv1.MoveKind_MOVE_KIND_RENEW, nil
}

// FollowPeers brings a restored rotation of a peer CA to where the ring is. changed holds the full names of the stores that have moved
// since the backup. The gates held in the lost period. Call it only in Apply.
func FollowPeers(a *state.Apply, cluster string, changed []string) error {
	r, ok, err := runningRotation(a.Context(), a.Querier(), cluster)
	if err != nil || !ok || r.kind != Peer {
		return err
	}
	stores, err := storeupdate.ProvenIn(a.Context(), a.Querier(), cluster)
	if err != nil {
		return err
	}

	var onlyOld, onlyNew, neither bool
	for _, name := range changed {
		if p := stores[name]; peers.IsStore(p.Store) {
			hasOld, hasNew := slices.ContainsFunc(r.sumsBefore, p.Holds), slices.ContainsFunc(r.sumsAfter, p.Holds)
			onlyOld, onlyNew, neither = onlyOld || hasOld && !hasNew, onlyNew || hasNew && !hasOld, neither || !hasOld && !hasNew
		}
	}

	var to phases.Phase
	switch {
	case neither: // a later rotation has replaced both
		to = phases.RolledBack
	case onlyNew && r.phase != phases.Retire && !r.phase.Undo():
		to = phases.Retire
	case onlyOld && slices.Contains([]phases.Phase{phases.Reissue, phases.Reissued, phases.Undoing}, r.phase):
		to = phases.Withdrawing
	default:
		return nil
	}

	outgoing := r.sumsAfter
	if to == phases.Retire {
		outgoing = r.sumsBefore
	}
	if err := authority.SetStandby(a, r.successor, to != phases.Retire); err != nil {
		return err
	}
	if err := withdrawPeers(a, r, outgoing); err != nil {
		return err
	}
	if err := pinAuthority(a, cluster, ""); err != nil {
		return err
	}
	return enterPhase(a, r, to, "the ring has changed its peer CA after the backup")
}
