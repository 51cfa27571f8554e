package systemca

import (
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Only the leader runs this file. Until state.Release13 is in force, its results must be those of release 1.2.0, word for word.

// decideStart recomputes the plan, and compares it with the one that the operator reviewed. Apply checks the certificates.
func decideStart(in *state.Deciding, c *clusterv1.StartSystemRotation) (*result, error) {
	if c.Reason == "" {
		return nil, fault.NoReason()
	}
	chosen, err := newRootOf(in, c)
	if err != nil {
		return nil, err
	}

	p, err := buildPlan(in.Context(), in.Querier(), in.Now, chosen)
	if err != nil {
		return nil, err
	}
	if len(p.Blockers) > 0 {
		return nil, gateError(p.Blockers)
	}
	if p.Hash != hex.EncodeToString(c.PlanHash) {
		return nil, errStalePlan("the controllers or administrators")
	}

	r := row{name: fmt.Sprintf("%s/rotations/r%d", authority.SystemName, in.Index), phase: phases.Distribute}
	out := &result{Rotation: r.name, Action: "start", Start: &resultsv1.SystemRotationResult_Start{Before: p.issuer.Name, Root: c.Root,
		NewWithOld: c.NewWithOld, OldWithNew: c.OldWithNew, PlanHash: c.PlanHash, Reason: c.Reason}}
	if chosen.KeyLost {
		out.Timeline = append(out.Timeline, r.line("the old root's key is lost"))
	}
	out.Timeline = append(out.Timeline,
		r.line(fmt.Sprintf("started (%s to %s): %s", shortName(p.issuer.Name), shortName(c.GetRoot().GetName()), c.Reason)))
	return out, nil
}

// decideAdvance takes the step that Decide returns. It is safe to propose at any time: it only does what is due.
func (m machine) decideAdvance(in *state.Deciding, c *clusterv1.AdvanceSystemRotation) (*result, error) {
	r, err := getRow(in.Context(), in.Querier(), c.Name)
	if err != nil {
		return nil, err
	}
	v, err := loadView(in.Context(), in.Querier(), in.Now, r)
	if err != nil {
		return nil, err
	}

	d, out := m.gates.Decide(v), &result{Rotation: r.name}
	switch d.Action {
	case Turn:
		out = giveTurn(r, d.Turn)
	case Enter:
		out = r.enter(d.Next, in.Now,
			fmt.Sprintf(in.Sentence("all checks of phase %s passed; the phase is now %s", "every gate of %s holds: %s begins"), r.phase, d.Next))
	}
	out.Action = string(d.Action)
	return out, nil
}

func giveTurn(r row, who string) *result {
	r.turn = who
	if who == Agents {
		return r.update("every controller is proved: the agents renew")
	}
	return r.update(shortName(who) + " takes its new identity")
}

// decideControl pauses, resumes or rolls back a rotation.
func decideControl(in *state.Deciding, c *clusterv1.ControlSystemRotation) (*result, error) {
	r, err := getRow(in.Context(), in.Querier(), c.Name)
	switch {
	case err != nil:
		return nil, err
	case r.phase.Ended():
		return nil, errEnded(r)
	}
	if len(c.Exceptions) > 0 && c.Verb != "resume" {
		return nil, fault.New(fault.Invalid, "bad-exceptions", "only resume and retire take exceptions").
			Do("`csm rotation resume --system --except NAME --reason ...`")
	}

	switch c.Verb {
	case "pause":
		r.paused = true
		return r.update("paused: " + c.Reason), nil
	case "resume":
		return resume(in, r, c)
	case "rollback":
		return rollback(in, r, c.Reason)
	}
	return nil, fault.New(fault.Invalid, "bad-verb", "%.16q is nothing that a rotation can do", c.Verb).Do("use pause, resume or rollback")
}

func resume(in *state.Deciding, r row, c *clusterv1.ControlSystemRotation) (*result, error) {
	v, err := loadView(in.Context(), in.Querier(), in.Now, r)
	if err != nil {
		return nil, err
	}
	exceptions, err := v.except(in, r, c.Exceptions, c.Reason)
	if err != nil {
		return nil, err
	}

	r.paused = false
	out := r.update("resumed")
	out.Exceptions = exceptions
	return out, nil
}

// rollback makes the old root sign again; the new root is withdrawn later. It is refused after the retire, because some
// verifiers may have dropped the old root. Apply refuses it if that root has expired.
func rollback(in *state.Deciding, r row, reason string) (*result, error) {
	switch {
	case r.phase == phases.Retire:
		return nil, fault.New(fault.Refused, "retired", "the rotation cannot roll back, because the old root is already retired").
			Do("let the rotation finish; to change the root again, start a new rotation")
	case r.phase.Undo():
		return nil, fault.New(fault.Conflict, "undoing", "the rotation is already rolling back").Do("follow it with `csm rotation status --system`")
	case r.keyLost() && r.phase != phases.Distribute:
		return nil, fault.New(fault.Refused, "key-lost", "the old root's key is lost, so it cannot sign identities again").
			Do("finish the rotation: `csm rotation explain --system` shows what it waits for")
	case reason == "":
		return nil, fault.NoReason()
	}

	r.paused = false
	return r.enter(phases.Undoing, in.Now, in.Sentence("rollback started: ", "turned round: ")+reason), nil
}

// decideRetire withdraws the old root. An operator requests it, with the hash of the reviewed retire plan.
func (m machine) decideRetire(in *state.Deciding, c *clusterv1.RetireSystemRotation) (*result, error) {
	r, err := getRow(in.Context(), in.Querier(), c.Name)
	switch {
	case err != nil:
		return nil, err
	case r.phase.Ended():
		return nil, errEnded(r)
	case r.phase != phases.Reissued:
		return nil, fault.New(fault.Refused, "rotation-phase",
			"the old root can be retired only in phase reissued, when every identity uses the new root").
			Do("see `csm rotation explain --system`")
	case c.Reason == "":
		return nil, fault.NoReason()
	}

	v, err := loadView(in.Context(), in.Querier(), in.Now, r)
	if err != nil {
		return nil, err
	}
	if retirePlan(r, v, m.gates).Hash != hex.EncodeToString(c.PlanHash) {
		return nil, errStalePlan("the controllers, agents or administrators")
	}

	exceptions, err := v.except(in, r, c.Exceptions, c.Reason)
	if err != nil {
		return nil, err
	}
	if reasons := m.gates.Ask(StepRetire, v); len(reasons) > 0 {
		return nil, gateError(reasons)
	}

	event := "retired by hand: "
	if in.Envelope.GetActor() == systemActor {
		event = "retired: "
	}
	out := r.enter(phases.Retire, in.Now, event+c.Reason)
	out.Exceptions = exceptions
	return out, nil
}

// except marks identities in the view, so that the gates no longer wait for them, and returns the exceptions to store.
// names are as in the gates' reasons. A controller cannot be excepted; it must be removed.
func (v *View) except(in *state.Deciding, r row, names []string, reason string) (out []*resultsv1.SystemRotationResult_Exception, _ error) {
	if len(names) > 0 && reason == "" {
		return nil, fault.NoReason()
	}

	for _, n := range names {
		i := slices.IndexFunc(v.Identities, func(x Identity) bool { return x.Name == n })
		switch {
		case i < 0:
			return nil, fault.New(fault.NotFound, "no-identity", "there is no agent and no administrator %.200q", n).
				Do("take the names from `csm rotation explain --system`")
		case v.Identities[i].Kind == Controller:
			return nil, fault.New(fault.Refused, "controller-named", "%s is a controller: the quorum is never cut", shortName(n)).
				Do("start it; one that is gone for good: `csm system remove %s`", shortName(n))
		}

		v.Identities[i].Named = reason
		out = append(out, &resultsv1.SystemRotationResult_Exception{Identity: v.Identities[i].id, Reason: reason,
			Line: r.line(in.Sentence("stopped waiting for ", "not waited for any more: ") + n + ": " + reason)})
	}
	return out, nil
}

func errEnded(r row) error {
	return fault.New(fault.Conflict, "ended", "the rotation %s has ended: %s", shortName(r.name), r.phase).
		Do("see `csm rotation list --system`")
}

func errStalePlan(what string) error {
	return fault.New(fault.Stale, "plan-hash", "the plan is outdated: %s have changed", what).
		Do("look at it again with `csm rotation plan --system`, or `retire --system --dry-run`")
}
