package rollout

import (
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Every controller runs this file, so it changes only behind a gate. start.go and step.go have the leader's part.

// StepSignal fires when a rollout may be able to take a step. It is not a resource.
const StepSignal = "signals/rollouts"

// advance asks the leader for the next step. It is safe to call at any time.
func advance(a *state.Apply, r *row) error {
	if a.InForce(state.Release13) {
		a.Touch(state.Signalled, StepSignal)
		return nil
	}

	step, err := state.DecideInApply(a, func(in *state.Deciding) (*resultsv1.RolloutStep, error) { return decideStep(in, *r) })
	if err != nil {
		return err
	}
	return writeStep(a, r, step)
}

func storeStart(a *state.Apply, start *resultsv1.RolloutStart) (*clusterv1.RolloutReply, error) {
	return &clusterv1.RolloutReply{Rollout: start.Rollout}, Begin(a, start)
}

// Begin stores the result of DecideStart. Call it only in Apply.
func Begin(a *state.Apply, start *resultsv1.RolloutStart) error {
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`INSERT INTO rollouts (name, cluster, kind, owner, state, back, spec, plan_hash, reason, note, creator, failures,
		awaits, awaits_ms, created_ms, state_ms, end_ms, revision) VALUES (?,?,?,?,?,0,?,?,?,'',?,0,'',?,?,?,0,?)`,
		start.Rollout, start.Cluster, start.Kind, start.Owner, Running, start.Spec, start.PlanHash,
		a.Envelope.GetReason(), a.Envelope.GetActor(), now, now, now, a.Index); err != nil {
		return fmt.Errorf("write %s: %w", start.Rollout, err)
	}
	for i, wave := range start.Waves {
		if err := insertWave(a, start.Rollout, i, wave); err != nil {
			return fmt.Errorf("write wave %d of %s: %w", i, start.Rollout, err)
		}
	}
	a.Touch(state.Created, start.Rollout)

	r, err := readRow(a.Context(), a.Querier(), start.Rollout)
	if err != nil {
		return err
	}
	return advance(a, &r)
}

func insertWave(a *state.Apply, rollout string, number int, wave *resultsv1.RolloutStart_Wave) error {
	if _, err := a.Exec(`INSERT INTO rollout_waves (rollout, wave, title, why) VALUES (?,?,?,?)`, rollout, number, wave.Title, wave.Why); err != nil {
		return err
	}

	for _, s := range wave.Stores {
		if _, err := a.Exec(`INSERT INTO rollout_stores (rollout, wave, node, store, incarnation, datacenter, rack, state, generation,
			before_generation, before_authority, named_before, refusals, since_ms, told_ms, detail) VALUES (?,?,?,?,?,?,?,?,0,?,?,?,0,?,0,'')`,
			rollout, number, s.Node, s.Store, s.Incarnation, s.Datacenter, s.Rack, storePending, s.Generation, s.Authority, s.NamedAuthority,
			a.Now.UnixMilli()); err != nil {
			return err
		}
	}
	return nil
}

func storeStep(a *state.Apply, step *resultsv1.RolloutStep) (*clusterv1.RolloutReply, error) {
	r, err := readRow(a.Context(), a.Querier(), step.Rollout)
	if err != nil {
		return nil, err
	}
	return &clusterv1.RolloutReply{Rollout: r.name}, writeStep(a, &r, step)
}

func writeStep(a *state.Apply, r *row, step *resultsv1.RolloutStep) error {
	for _, d := range step.Droppings {
		if err := dropStore(a, r, d); err != nil {
			return err
		}
	}
	if step.HealthWave != nil {
		if err := requestHealth(a, r, int(*step.HealthWave)); err != nil {
			return err
		}
	}
	for _, o := range step.Openings {
		if err := openStore(a, r, o); err != nil {
			return err
		}
	}

	if err := withdraw(a, r, step.Withdrawals); err != nil {
		return err
	}
	if step.State != "" {
		if err := setState(a, r, step.State, step.Note); err != nil {
			return err
		}
	}
	if step.Awaits != nil {
		a.Touch(state.Updated, r.name)
		if _, err := a.Exec(`UPDATE rollouts SET awaits = ?, awaits_ms = ?, revision = ? WHERE name = ?`, *step.Awaits, a.Now.UnixMilli(),
			a.Index, r.name); err != nil {
			return err
		}
	}

	if step.Continues {
		return advance(a, r)
	}
	return nil
}

func dropStore(a *state.Apply, r *row, d *resultsv1.RolloutStep_Dropping) error {
	x, err := storeOf(a.Context(), a.Querier(), r.name, d.Node, d.Store)
	if err != nil || x == nil {
		return err
	}

	if d.WithdrawsRequest {
		if _, err := storeupdate.Withdraw(a, x.node, x.store, x.generation, x.before, x.named); err != nil {
			return err
		}
	}
	return setStore(a, r.name, *x, storeGone, d.Why)
}

func requestHealth(a *state.Apply, r *row, wave int) (err error) {
	if r.healthSeq, err = registry.AskHealth(a, r.spec.Cluster); err != nil {
		return err
	}

	r.healthWave = wave
	_, err = a.Exec(`UPDATE rollouts SET look = ?, look_wave = ? WHERE name = ?`, r.healthSeq, r.healthWave, r.name)
	return err
}

// openStore lets a store begin, by raising its generation.
func openStore(a *state.Apply, r *row, o *resultsv1.RolloutStep_Opening) error {
	generation, err := storeupdate.RaiseStore(a,
		storeupdate.Request{Node: o.Node, Store: o.Store, Move: o.Move, Authority: o.Authority, TakeOver: o.TakeOver, PlanHash: r.hash, Reason: o.Reason})
	if err != nil {
		return err
	}

	_, err = a.Exec(`UPDATE rollout_stores SET state = ?1, generation = ?2, before_generation = ?3, named_before = ?4, since_ms = ?5, told_ms = ?5,
		detail = '', refusals = 0 WHERE rollout = ?6 AND node = ?7 AND store = ?8`,
		storeOpen, generation, o.PreviousGeneration, o.PreviousNamedAuthority, a.Now.UnixMilli(), r.name, o.Node, o.Store)
	return err
}

// withdraw takes back the requests of stores, given by their full names, so that they keep their files and stop retrying.
func withdraw(a *state.Apply, r *row, stores []string) error {
	for _, name := range stores {
		x, err := storeOf(a.Context(), a.Querier(), r.name, resource.Parent(name), resource.Last(name))
		if err == nil && x != nil {
			_, err = storeupdate.Withdraw(a, x.node, x.store, x.generation, x.before, x.named)
		}
		if err != nil {
			return fmt.Errorf("withdraw the request of %s: %w", name, err)
		}
	}
	return nil
}
