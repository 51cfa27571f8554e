package rotation

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/fleet/trust"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// applyStart recomputes the plan, compares it with the one that the operator confirmed, and starts the rotation.
func (m machine) applyStart(a *state.Apply, c *clusterv1.StartRotation) (*clusterv1.StartRotationReply, error) {
	if c.Reason == "" {
		return nil, fault.NoReason()
	}
	w := Wanted{Cluster: c.Cluster, Authority: c.Authority, Peers: c.Peers, Emergency: c.Emergency, Keep: c.Keep}
	p, r, err := m.planStart(a, w)
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(p.computeHash(), c.PlanHash) {
		return nil, errStalePlan("members, ports, clients or anchors are others now")
	}

	if err := m.giveWay(a, c.Cluster); err != nil { // the plan has no blocker, so only an emergency finds one
		return nil, err
	}
	r.reason, r.planHash, r.bake = c.Reason, c.PlanHash, time.Duration(c.BakeMs)*time.Millisecond
	return m.start(a, r, c.Exceptions)
}

// planStart returns the plan and the row of a rotation, or refuses it.
func (m machine) planStart(a *state.Apply, w Wanted) (RotationPlan, row, error) {
	p, r, err := newViewLoader(a.Context(), a.Querier(), a.Now, row{cluster: w.Cluster}).buildPlan(w, m.gates)
	if err == nil && len(p.Blockers) > 0 {
		err = View{}.refusal(w.Cluster, p.Blockers)
	}
	return p, r, err
}

func (m machine) start(a *state.Apply, r row, exceptions []string) (*clusterv1.StartRotationReply, error) {
	r.name = fmt.Sprintf("%s/rotations/r%d", r.trust, a.Index)
	if r.kind == Peer {
		if err := r.takeSuccessor(a); err != nil {
			return nil, err
		}
	}
	if err := insertRow(a, r); err != nil {
		return nil, err
	}
	if err := m.pinAuthority(a, r, r.before); err != nil {
		return nil, err
	}
	next, err := authority.InState(a.Context(), a.Querier(), r.after)
	if err != nil {
		return nil, err
	}
	if r.kind != Rekey && r.kind != Peer {
		if _, err := trust.AddAnchors(a, r.cluster, next.Roots(a.Now)); err != nil {
			return nil, err
		}
	}
	v, err := newViewLoader(a.Context(), a.Querier(), a.Now, r).fullView(m.waves)
	if err == nil {
		err = recordExceptions(a, r, v, exceptions, r.reason)
	}
	if err != nil {
		return nil, err
	}
	return &clusterv1.StartRotationReply{Name: r.name}, addEvent(a, r,
		fmt.Sprintf("started (%s, %s to %s%s): %s", r.kind, shortName(r.before), shortName(r.newSigner()), r.emergencySuffix(), r.reason))
}

// pinAuthority sets the authority of each existing store, so that the cluster's own authority applies only to nodes that join.
func (m machine) pinAuthority(a *state.Apply, r row, authority string) error {
	standings, err := move.Standings(a.Context(), a.Querier(), r.cluster, a.Now)
	if err != nil {
		return err
	}
	for _, n := range standings {
		for _, s := range n.Stores {
			if err := move.SetAuthority(a, n.Node, s.Store, authority); err != nil {
				return err
			}
		}
	}
	return nil
}

// applyAdvance carries out the result of Decide. It is safe to propose at any time, because it does only what is due.
func (m machine) applyAdvance(a *state.Apply, c *clusterv1.AdvanceRotation) (*clusterv1.AdvanceRotationReply, error) {
	r, err := getRow(a.Context(), a.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	s := newViewLoader(a.Context(), a.Querier(), a.Now, r)
	v, err := s.phaseView(m.waves)
	if err != nil {
		return nil, err
	}
	if r.phase.Ended() {
		return &clusterv1.AdvanceRotationReply{Action: string(Rest)}, m.catchUpAfterEnd(a, r, v)
	}
	if err := m.includeReturned(a, r, &v); err != nil {
		return nil, err
	}
	if err := m.raiseLateMembers(a, r, v); err != nil {
		return nil, err
	}
	d := m.gates.Decide(v)
	switch d.Action {
	case Begin:
		err = m.beginWaves(a, r, v, s.standings)
	case Enter:
		if err = m.abortAfterExpiry(a, r, v); err == nil {
			err = m.prepareAndEnter(a, r, d.Next)
		}
	case Cycle:
		err = closeLinks(a, r, v, d)
	}
	return &clusterv1.AdvanceRotationReply{Action: string(d.Action)}, err
}

// beginWaves starts waves for the members that lack what the phase requires.
func (m machine) beginWaves(a *state.Apply, r row, v View, nodes []move.Standing) error {
	w := Wave{Cluster: r.cluster, Owner: r.name, PlanHash: r.planHash, Bake: r.bake, PeersOnly: r.kind == Peer,
		Reason: fmt.Sprintf("%s: %s", shortName(r.name), r.phase)}
	switch r.phase {
	case phases.Distribute:
		if w.Kind = waveTrust; needsOnlyMarkers(v) {
			w.Kind = waveRenew
		}
	case phases.Reissue:
		w.Kind, w.Authority = waveLeaf, r.after
	case phases.Undoing:
		if w.Kind, w.Authority, w.Undo = waveLeaf, r.before, true; r.kind == Takeover {
			w.Kind, w.Authority = waveBack, ""
		}
	default:
		w.Kind = waveShrink
	}
	for _, x := range v.Members {
		if belongsInWave(v, x) {
			w.Members = append(w.Members, x.Node)
		}
	}
	w.Width, w.Aside, w.Waived = v.waveWidth(w.Kind), excludedMembers(v), v.waiversInEffect()
	if err := w.setWidth(a, nodes); err != nil {
		return err
	}
	first := chooseCanary(v, w.Members)
	if first != "" {
		w.Members = []string{first}
	}
	name := noRollout
	if len(w.Members) > 0 {
		var err error
		if name, err = m.waves.Begin(a, w); err != nil {
			return err
		}
	}
	if _, err := a.Exec(`UPDATE rotations SET rollout = ?, canary = iif(? <> '', ?, canary), rounds = rounds + 1, updated_ms = ?, revision = ? WHERE name = ?`,
		name, first, first, a.Now.UnixMilli(), a.Index, r.name); err != nil {
		return err
	}
	if first != "" {
		return addEvent(a, r, fmt.Sprintf("%s goes first (%s); the others follow when its clients have connected anew",
			shortName(first), shortName(name)))
	}
	return addEvent(a, r, fmt.Sprintf("waves begin: %s for %d nodes (%s)", w.Kind, len(w.Members), shortName(name)))
}

// noRollout is stored as the rollout name of a phase that had no member to move.
const noRollout = "none"

func (r row) hasWaves() bool { return r.rollout != "" && r.rollout != noRollout }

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

// prepareAndEnter makes the changes that a phase needs first, and then records the new phase.
func (m machine) prepareAndEnter(a *state.Apply, r row, to phases.Phase) error {
	switch to {
	case phases.Reissue: // From now on, a node that joins gets its first leaf from the new CA. Existing nodes follow in waves.
		if err := trust.SetClusterAuthority(a, r.cluster, r.after); err != nil {
			return err
		}
		if r.kind == Peer {
			if err := authority.SetStandby(a, r.successor, false); err != nil {
				return err
			}
		}
	case phases.Withdrawing:
		if err := withdrawAnchors(a, r, phases.Withdrawing); err != nil {
			return err
		}
	case phases.Retire:
		if err := m.retire(a, r); err != nil {
			return err
		}
	case phases.Done, phases.RolledBack:
		if err := m.pinAuthority(a, r, ""); err != nil {
			return err
		}
		if r.isAutomatic() {
			if err := forgetEvicted(a, r); err != nil {
				return err
			}
		}
		if r.kind == Takeover {
			if err := move.ForgetPreviousLeaves(a, r.cluster); err != nil {
				return err
			}
		}
	}
	return enterPhase(a, r, to, fmt.Sprintf("every gate of %s holds: %s begins", r.phase, to))
}

// applyControl pauses, resumes or rolls back a rotation.
func (m machine) applyControl(a *state.Apply, c *clusterv1.ControlRotation) (*clusterv1.Empty, error) {
	r, err := getRow(a.Context(), a.Querier(), c.Name)
	switch {
	case err != nil:
		return nil, err
	case r.phase.Ended():
		return nil, errEnded(r)
	}
	if len(c.Exceptions) > 0 && c.Verb == "pause" {
		return nil, fault.New(fault.Invalid, "bad-exceptions", "nothing is waited for while it is paused, so nothing is named").
			Do("`csm rotation resume --except ID --reason ...`")
	}
	switch c.Verb {
	case "pause":
		return &clusterv1.Empty{}, m.setPaused(a, r, true, "paused: "+c.Reason)
	case "resume":
		return &clusterv1.Empty{}, m.resume(a, r, c)
	case "rollback":
		return &clusterv1.Empty{}, m.rollback(a, r, c)
	}
	return nil, fault.New(fault.Invalid, "bad-verb", "%.16q is nothing that a rotation can do", c.Verb).Do("use pause, resume or rollback")
}

func (m machine) setPaused(a *state.Apply, r row, on bool, message string) error {
	paused := 0
	if on {
		paused = 1
	}
	if _, err := a.Exec(`UPDATE rotations SET paused = ?, updated_ms = ?, revision = ? WHERE name = ?`, paused,
		a.Now.UnixMilli(), a.Index, r.name); err != nil {
		return err
	}
	if on {
		if err := m.controlWaves(a, r, "pause", message); err != nil {
			return err
		}
	}
	return addEvent(a, r, message)
}

// controlWaves pauses, resumes or aborts the waves of the phase, if there are any.
func (m machine) controlWaves(a *state.Apply, r row, verb, reason string) error {
	if !r.hasWaves() {
		return nil
	}
	return m.waves.Set(a, r.rollout, verb, reason)
}

// resume restarts paused or halted waves, and the closing of connections, for the members that are not done. It also records
// the command's exceptions.
func (m machine) resume(a *state.Apply, r row, c *clusterv1.ControlRotation) error {
	v, err := newViewLoader(a.Context(), a.Querier(), a.Now, r).fullView(m.waves)
	if err != nil {
		return err
	}
	if err := recordExceptions(a, r, v, c.Exceptions, c.Reason); err != nil {
		return err
	}
	if err := m.setPaused(a, r, false, "resumed"); err != nil {
		return err
	}
	if err := retryLinks(a, v); err != nil {
		return err
	}
	if err := m.waiveInWaves(a, r, v, c.Exceptions); err != nil {
		return err
	}
	switch v.Rollout.State {
	case "", rolloutRunning, rolloutDone:
		return nil
	case "paused", "halted":
		return m.controlWaves(a, r, "resume", "the rotation goes on")
	}
	_, err = a.Exec(`UPDATE rotations SET rollout = '' WHERE name = ?`, r.name) // The waves ended early. Start new ones for the members that are not done.
	return err
}

// rollback reissues leaves from the old CA and then withdraws the new anchors. It is refused once the retire has begun,
// because a node may no longer trust the old CA.
func (m machine) rollback(a *state.Apply, r row, c *clusterv1.ControlRotation) error {
	reason := c.Reason
	switch {
	case r.phase == phases.Retire:
		return fault.New(fault.Refused, "retired", "anchors of the CA before are withdrawn already: a leaf of it may be refused by a peer").
			Do("go on to the end; to return to that CA, start a rotation to it")
	case r.phase.Undo():
		return fault.New(fault.Conflict, "undoing", "the rotation is on its way back already")
	case reason == "":
		return fault.NoReason()
	}
	s := newViewLoader(a.Context(), a.Querier(), a.Now, r)
	v, err := s.fullView(m.waves)
	if err != nil {
		return err
	}
	if v.Expired {
		return fault.New(fault.Refused, "root-expired", "the old root has expired, so it cannot sign again").
			Do("finish the rotation: `csm rotation explain` shows what it waits for")
	}
	if err := recordExceptions(a, r, v, c.Exceptions, c.Reason); err != nil {
		return err
	}
	if named, err := withExceptions(v, c.Exceptions); err != nil {
		return err
	} else if reasons := m.gates.rollbackReasons(named); len(reasons) > 0 {
		return v.refusal(r.cluster, reasons)
	}
	if r.kind == Peer {
		if err := s.turnPeersBack(a); err != nil {
			return err
		}
	}
	if err := m.controlWaves(a, r, "abort", "the rotation turns round: "+reason); err != nil {
		return err
	}
	if err := trust.SetClusterAuthority(a, r.cluster, r.before); err != nil {
		return err
	}
	if err := m.pinAuthority(a, r, r.before); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE rotations SET paused = 0 WHERE name = ?`, r.name); err != nil {
		return err
	}
	if r.kind == Rekey && r.before == r.after {
		return enterPhase(a, r, phases.RolledBack,
			"rolled back: leaves of both issuers chain to the same root, none has to change: "+reason)
	}
	return enterPhase(a, r, phases.Undoing, "turned round: "+reason)
}

// applyRetire withdraws the old CA's anchors. An operator must confirm it with the hash of the plan.
func (m machine) applyRetire(a *state.Apply, c *clusterv1.RetireRotation) (*clusterv1.Empty, error) {
	r, err := getRow(a.Context(), a.Querier(), c.Name)
	switch {
	case err != nil:
		return nil, err
	case r.phase.Ended():
		return nil, errEnded(r)
	case r.phase != phases.Reissued:
		return nil, fault.New(fault.Refused, "rotation-phase",
			"the rotation is in phase %s: the CA before goes only when every member is proved without it", r.phase).
			Do("see `csm rotation explain`")
	case c.Reason == "":
		return nil, fault.NoReason()
	}
	s := newViewLoader(a.Context(), a.Querier(), a.Now, r)
	v, err := s.fullView(m.waves)
	if err != nil {
		return nil, err
	}
	if p := retirePlan(r, v, m.gates); p.Hash != hex.EncodeToString(c.PlanHash) {
		return nil, errStalePlan("members, ports or clients are others now")
	}
	named, err := withExceptions(v, c.Exceptions)
	if err != nil {
		return nil, err
	}
	if reasons := m.gates.Ask(StepRetire, named, ""); len(reasons) > 0 {
		return nil, v.refusal(r.cluster, reasons)
	}
	if err := recordExceptions(a, r, v, c.Exceptions, c.Reason); err != nil {
		return nil, err
	}
	if err := m.retire(a, r); err != nil {
		return nil, err
	}
	return &clusterv1.Empty{}, enterPhase(a, r, phases.Retire, "retired by hand: "+c.Reason)
}

// retire unpins the stores, so that they use the cluster's authority, and withdraws the old anchors. The caller has
// checked the gates of StepRetire.
func (m machine) retire(a *state.Apply, r row) error {
	if err := m.pinAuthority(a, r, ""); err != nil {
		return err
	}
	return withdrawAnchors(a, r, phases.Retire)
}

// withdrawAnchors removes the anchors that a phase drops from the nodes' targets.
func withdrawAnchors(a *state.Apply, r row, phase phases.Phase) error {
	if r.kind == Peer {
		return withdrawPeers(a, r, r.withdrawnAnchors(phase))
	}
	if sums := r.withdrawnAnchors(phase); len(sums) > 0 {
		return trust.WithdrawAnchors(a, r.trust, sums)
	}
	return nil
}

// recordExceptions records exceptions, so that the rotation stops waiting for them. names are the IDs that the plan and the reasons show.
func recordExceptions(a *state.Apply, r row, v View, names []string, reason string) error {
	if len(names) == 0 {
		return nil
	}
	if reason == "" {
		return fault.NoReason()
	}
	if _, err := withExceptions(v, names); err != nil {
		return err
	}
	for _, x := range names {
		if _, err := a.Exec(`INSERT INTO rotation_exceptions (rotation, client, reason, actor) VALUES (?,?,?,?) ON CONFLICT DO NOTHING`,
			r.name, x, reason, a.Envelope.GetActor()); err != nil {
			return err
		}
		event := "not waited for any more: " + x
		if x == ExceptClosing {
			event = "old internode connections are left to a rolling restart"
		}
		if err := addEvent(a, r, event+": "+reason); err != nil {
			return err
		}
	}
	return nil
}

func withExceptions(v View, names []string) (View, error) {
	clients, seen, members := slices.Clone(v.Clients), slices.Clone(v.Seen), slices.Clone(v.Members)
	v.Bundles = slices.Clone(v.Bundles)
	for _, n := range names {
		v.LinksAccepted = v.LinksAccepted || n == exceptLinks
		found := n == exceptLinks || n == exceptSeen || n == exceptUnseen || n == ExceptClosing
		if isWaiver(n) {
			v.Waived, found = slices.Concat(v.Waived, []string{n}), true
		}
		for i := range members {
			if v.Kind == Takeover && members[i].Node != "" && keepLeafException(members[i]) == n {
				members[i].Stores, found = markKeepOurs(members[i].Stores), true
			}
		}
		for i := range clients {
			if clients[i].Name == n {
				clients[i].Named, found = true, true
			}
		}
		for i := range v.Bundles {
			if v.Bundles[i].Name == n || n == exceptBundles {
				v.Bundles[i].Named, found = true, true
			}
		}
		for i := range seen {
			if x := &seen[i]; x.Name == n || n == exceptSeen && x.Name != exceptUnseen {
				x.Named, found = true, true
			}
		}
		if !found {
			return v, fault.New(fault.NotFound, "no-client", "the plan names no client %.100q", n).Do("see `csm rotation plan`")
		}
	}
	v.Clients, v.Seen, v.Members = clients, seen, members
	return v, nil
}
