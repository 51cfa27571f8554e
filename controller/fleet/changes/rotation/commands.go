package rotation

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// This file decides on the commands of operators.

// decideStart recomputes the plan, compares it with the one that the operator confirmed, and starts the rotation.
func (m machine) decideStart(in *state.Deciding, c *clusterv1.StartRotation) (*result, error) {
	if c.Reason == "" {
		return nil, fault.NoReason()
	}
	p, r, err := m.planStart(in, Wanted{Cluster: c.Cluster, Authority: c.Authority, Peers: c.Peers, Emergency: c.Emergency, Keep: c.Keep})
	if err != nil {
		return nil, err
	}
	if !bytes.Equal(p.computeHash(), c.PlanHash) {
		return nil, errStalePlan("nodes, ports, clients or trusted CAs")
	}

	r.reason, r.planHash, r.bake = c.Reason, c.PlanHash, time.Duration(c.BakeMs)*time.Millisecond
	return m.start(in, r, c.Exceptions)
}

// planStart returns the plan and the row of a rotation, or refuses it.
func (m machine) planStart(in *state.Deciding, w Wanted) (RotationPlan, row, error) {
	p, r, err := newViewLoader(in.Context(), in.Querier(), in.Now, row{cluster: w.Cluster}).buildPlan(w, m.gates)
	if err == nil && len(p.Blockers) > 0 {
		err = explainGates(w.Cluster, p.Blockers)
	}
	return p, r, err
}

func (m machine) start(in *state.Deciding, r row, exceptions []string) (*result, error) {
	r.name = fmt.Sprintf("%s/rotations/r%d", r.trust, in.Index)
	if r.kind == Peer {
		if err := r.takeSuccessor(in); err != nil {
			return nil, err
		}
	}
	d := m.newDecider(in, r)
	if err := d.replaceAutomatic(); err != nil { // the plan has no blocker, so only an emergency finds one
		return nil, err
	}

	d.result.Start = &resultsv1.RotationResult_Start{Cluster: r.cluster, TrustDomain: r.trust, Kind: string(r.kind), Phase: string(r.phase),
		AuthorityBefore: r.before, AuthorityAfter: r.after, SumsBefore: r.sumsBefore, SumsAfter: r.sumsAfter, PlanHash: r.planHash,
		BakeMs: r.bake.Milliseconds(), Emergency: r.emergency, Relaxed: r.relaxed, Reason: r.reason}
	d.pinAuthority(r.before)
	if r.kind != Rekey && r.kind != Peer {
		next, err := authority.InState(in.Context(), in.Querier(), r.after)
		if err != nil {
			return nil, err
		}
		d.add(&effect{Kind: &resultsv1.RotationEffect_AddedAnchors{AddedAnchors: &resultsv1.RotationEffect_Anchors{Values: next.Roots(in.Now)}}})
	}

	v, err := d.loader().fullView(m.waves)
	if err == nil {
		_, err = d.addExceptions(v, exceptions, r.reason)
	}

	what := fmt.Sprintf("(%s, %s to %s%s)", r.kind, shortName(r.before), shortName(r.newSigner()), r.emergencySuffix())
	if r.kind == Takeover {
		what = d.in.Sentence("the take-over by "+shortName(r.newSigner()), what)
	}
	d.addEvent("started %s: %s", what, r.reason)
	return d.result, err
}

// decideControl pauses, resumes or rolls back a rotation.
func (m machine) decideControl(in *state.Deciding, c *clusterv1.ControlRotation) (*result, error) {
	d, err := m.deciderOfRunning(in, c.Name)
	if err != nil {
		return nil, err
	}
	if len(c.Exceptions) > 0 && c.Verb == "pause" {
		return nil, fault.New(fault.Invalid, "bad-exceptions", "a pause takes no exceptions").
			Do("`csm rotation resume --except ID --reason ...`")
	}

	switch c.Verb {
	case "pause":
		d.r.paused = true
		d.saveRow()
		d.controlWaves("pause", "paused: "+c.Reason)
		d.addEvent("paused: %s", c.Reason)
		return d.result, nil
	case "resume":
		return d.result, d.resume(c)
	case "rollback":
		return d.result, d.rollback(c.Exceptions, c.Reason)
	}
	return nil, fault.New(fault.Invalid, "bad-verb", "%.16q is nothing that a rotation can do", c.Verb).Do("use pause, resume or rollback")
}

// resume restarts paused or halted waves, and the closing of connections, for the members that are not done. It also records
// the command's exceptions.
func (d *decider) resume(c *clusterv1.ControlRotation) error {
	v, err := d.loader().fullView(d.waves)
	if err != nil {
		return err
	}
	if v, err = d.addExceptions(v, c.Exceptions, c.Reason); err != nil {
		return err
	}
	d.addEvent("resumed")
	d.retryLinks(v)
	if slices.ContainsFunc(c.Exceptions, isWaiver) && d.r.hasWaves() {
		d.add(&effect{Kind: &resultsv1.RotationEffect_WavesWaived{WavesWaived: &resultsv1.RotationEffect_Names{Values: v.waiversInEffect()}}})
	}

	switch v.Rollout.State {
	case "", rolloutRunning, rolloutDone:
	case "paused", "halted":
		d.controlWaves("resume", "the rotation goes on")
	default: // The waves ended early. Start new ones for the members that are not done.
		d.r.rollout = ""
	}
	d.r.paused = false
	d.saveRow()
	return nil
}

// rollback reissues leaves from the old CA and then withdraws the new anchors. It is refused once the retire has begun,
// because a node may no longer trust the old CA.
func (d *decider) rollback(exceptions []string, reason string) error {
	r := d.r
	switch {
	case r.phase == phases.Retire:
		return fault.New(fault.Refused, "retired", "the rotation cannot roll back, because nodes may have stopped trusting the old CA").
			Do("let the rotation finish; to return to the old CA, start a new rotation to it")
	case r.phase.Undo():
		return fault.New(fault.Conflict, "undoing", "the rotation is already rolling back").Do("follow it with `csm rotation status`")
	case reason == "":
		return fault.NoReason()
	}

	v, err := d.loader().fullView(d.waves)
	if err != nil {
		return err
	}
	if v.Expired {
		return fault.New(fault.Refused, "root-expired", "the old root has expired, so it cannot sign again").
			Do("finish the rotation: `csm rotation explain` shows what it waits for")
	}
	named, err := d.addExceptions(v, exceptions, reason)
	if err != nil {
		return err
	}
	if reasons := d.gates.rollbackReasons(named); len(reasons) > 0 {
		return v.refusal(r.cluster, reasons)
	}
	if r.kind == Peer {
		if err := d.turnPeersBack(); err != nil {
			return err
		}
	}

	d.controlWaves("abort", "the rotation turns round: "+reason)
	d.add(&effect{Kind: &resultsv1.RotationEffect_ClusterAuthority{ClusterAuthority: r.before}})
	d.pinAuthority(r.before)
	d.r.paused = false
	d.saveRow()
	if r.kind == Rekey && r.before == r.after {
		d.enterPhase(phases.RolledBack, "rolled back: leaves of both issuers chain to the same root, none has to change: "+reason)
	} else {
		d.enterPhase(phases.Undoing, d.in.Sentence("rollback started: ", "turned round: ")+reason)
	}
	return nil
}

// decideRetire withdraws the old CA's anchors. An operator must confirm it with the hash of the plan.
func (m machine) decideRetire(in *state.Deciding, c *clusterv1.RetireRotation) (*result, error) {
	d, err := m.deciderOfRunning(in, c.Name)
	switch {
	case err != nil:
		return nil, err
	case d.r.phase != phases.Reissued:
		return nil, fault.New(fault.Refused, "rotation-phase",
			"the old CA can be retired only in phase reissued, when every node serves a certificate of the new CA").
			Do("see `csm rotation explain`")
	case c.Reason == "":
		return nil, fault.NoReason()
	}

	v, err := d.loader().fullView(m.waves)
	if err != nil {
		return nil, err
	}
	if p := retirePlan(d.r, v, m.gates); p.Hash != hex.EncodeToString(c.PlanHash) {
		return nil, errStalePlan("nodes, ports or clients")
	}
	named, err := d.addExceptions(v, c.Exceptions, c.Reason)
	if err != nil {
		return nil, err
	}
	if reasons := m.gates.Ask(StepRetire, named, ""); len(reasons) > 0 {
		return nil, v.refusal(d.r.cluster, reasons)
	}

	d.prepare(phases.Retire)
	d.enterPhase(phases.Retire, "retired by hand: "+c.Reason)
	return d.result, nil
}

// addExceptions makes the rotation stop waiting for names, the IDs that the plan and the reasons show. It returns the view with them.
func (d *decider) addExceptions(v View, names []string, reason string) (View, error) {
	if len(names) > 0 && reason == "" {
		return v, fault.NoReason()
	}

	for _, x := range names {
		d.add(&effect{Kind: &resultsv1.RotationEffect_Exception_{Exception: &resultsv1.RotationEffect_Exception{Name: x, Reason: reason}}})
		d.addEvent("%s: %s", d.describeException(x), reason)
	}
	return withExceptions(v, names)
}

func (d *decider) describeException(name string) string {
	text := "stopped waiting for " + name
	switch name {
	case ExceptClosing:
		return "old internode connections are left to a rolling restart"
	case exceptUnseen:
		text = "gave up the check for all clients that CSM cannot see"
	}
	return d.in.Sentence(text, "not waited for any more: "+name)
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
