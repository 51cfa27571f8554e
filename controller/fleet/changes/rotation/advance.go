package rotation

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
)

// decideAdvance turns the result of Decide into effects. It is safe to propose at any time, because it does only what is due.
func (m machine) decideAdvance(in *state.Deciding, c *clusterv1.AdvanceRotation) (*result, error) {
	r, err := getRow(in.Context(), in.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	d := m.newDecider(in, r)
	s := d.loader()
	v, err := s.phaseView(m.waves)
	if err != nil {
		return nil, err
	}

	if !r.phase.Ended() {
		d.includeReturned(&v)
	}
	raised, err := d.raiseLateMembers(v)
	if err != nil {
		return nil, err
	}

	next := m.gates.Decide(v)
	d.result.Action = string(next.Action)
	switch next.Action {
	case Rest:
		d.includeCaughtUp(v)
	case Begin:
		err = d.beginWaves(s.waveSpec(v), v, raised)
	case Enter:
		if v.Expired && v.Phase == phases.Distribute {
			d.controlWaves("abort", "the old root has expired")
		}
		d.prepare(next.Next)
		if next.Next.Ended() && r.isAutomatic() {
			err = d.forgetEvicted()
		}
		d.enterPhase(next.Next,
			fmt.Sprintf(in.Sentence("all checks of phase %s passed; the phase is now %s", "every gate of %s holds: %s begins"), r.phase, next.Next))
	case Cycle:
		err = d.closeLinks(v, next)
	}
	return d.result, err
}

// beginWaves starts waves for the members that lack what the phase requires. raised holds the requests that precede them.
func (d *decider) beginWaves(w rollout.Spec, v View, raised []storeupdate.Request) error {
	var nodes []string
	for _, x := range v.Members {
		if belongsInWave(v, x) {
			nodes = append(nodes, x.Node)
		}
	}
	first := chooseCanary(v, nodes)
	if first != "" {
		nodes, d.r.canary = []string{first}, first
	}
	for _, n := range nodes {
		w.Nodes = append(w.Nodes, shortName(n))
	}

	d.r.rollout, d.r.rounds = noRollout, d.r.rounds+1
	if len(nodes) > 0 {
		start, err := d.waves.Plan(d.in, w, raised)
		if err != nil {
			return err
		}
		d.r.rollout = start.Rollout
		d.add(&effect{Kind: &resultsv1.RotationEffect_Waves{Waves: start}})
	}
	d.saveRow()

	if first != "" {
		d.addEvent("%s goes first (%s); %s", shortName(first), shortName(d.r.rollout),
			d.in.Sentence("the other nodes follow when its clients have reconnected", "the others follow when its clients have connected anew"))
	} else {
		d.addEvent("waves begin: %s for %d nodes (%s)", w.Kind, len(nodes), shortName(d.r.rollout))
	}
	return nil
}

// waveSpec returns the waves of the phase, without their nodes.
func (s *viewLoader) waveSpec(v View) rollout.Spec {
	r, w := s.r, rollout.DefaultSpec(s.r.cluster, rollout.Shrink)
	w.Owner, w.Bake, w.PeersOnly, w.Aside, w.Waived = r.name, r.bake, r.kind == Peer, excludedMembers(v), v.waiversInEffect()
	switch r.phase {
	case phases.Distribute:
		if w.Kind = rollout.Trust; needsOnlyMarkers(v) {
			w.Kind = rollout.Renew // a newer leaf of the old CA is the marker
		}
	case phases.Reissue:
		w.Kind, w.Authority = rollout.Leaf, r.after
	case phases.Undoing:
		if w.Kind, w.Authority, w.Undo = rollout.Leaf, r.before, true; r.kind == Takeover {
			w.Kind, w.Authority = rollout.Back, ""
		}
	}
	s.setWidth(&w, v)
	return w
}

// needsOnlyMarkers reports whether all truststores are complete, so that the missing proofs need only a marker (see Port.Marker).
func needsOnlyMarkers(v View) bool {
	for _, m := range v.Members {
		for _, s := range m.Stores {
			if !m.isGated() || !storeNeedsMove(v, s) {
				continue
			}
			if s.Behind || s.Lacks || slices.ContainsFunc(s.Ports, func(p Port) bool { return !p.Trusts && p.Exempt == "" && !p.Marker }) {
				return false
			}
		}
	}
	return true
}

// memberNeedsMove reports whether the waves of this phase must change a store of the member.
func memberNeedsMove(v View, m Member) bool {
	for _, s := range m.Stores {
		if storeNeedsMove(v, s) {
			return true
		}
	}
	return false
}

// prepare makes the changes that a phase needs first. The caller has checked the gates.
func (d *decider) prepare(to phases.Phase) {
	switch to {
	case phases.Reissue: // From now on, a node that joins gets its first leaf from the new CA. Existing nodes follow in waves.
		d.add(&effect{Kind: &resultsv1.RotationEffect_ClusterAuthority{ClusterAuthority: d.r.after}})
		if d.r.kind == Peer {
			d.add(&effect{Kind: &resultsv1.RotationEffect_Standby{Standby: false}})
		}
	case phases.Withdrawing:
		d.withdrawAnchors(to)
	case phases.Retire:
		d.pinAuthority("")
		d.withdrawAnchors(to)
	case phases.Done, phases.RolledBack:
		d.pinAuthority("")
		if d.r.kind == Takeover {
			d.add(&effect{Kind: &resultsv1.RotationEffect_ForgetsPreviousLeaves{ForgetsPreviousLeaves: true}})
		}
	}
}

// withdrawAnchors removes the anchors that a phase drops from the nodes' targets.
func (d *decider) withdrawAnchors(phase phases.Phase) {
	sums := &resultsv1.RotationEffect_Anchors{Values: d.r.withdrawnAnchors(phase)}
	if d.r.kind == Peer {
		d.add(&effect{Kind: &resultsv1.RotationEffect_WithdrawnPeers{WithdrawnPeers: sums}})
	} else if len(sums.Values) > 0 {
		d.add(&effect{Kind: &resultsv1.RotationEffect_WithdrawnAnchors{WithdrawnAnchors: sums}})
	}
}
