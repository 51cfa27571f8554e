package rollout

import (
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Verbs that stop or continue a rollout.
const (
	Pause    = "pause"
	Resume   = "resume"
	AbortIt  = "abort"
	Rollback = "rollback"
)

func applySet(a *state.Apply, c *clusterv1.SetRollout) (*clusterv1.RolloutReply, error) {
	r, err := readRow(a.Context(), a.Querier(), c.Rollout)
	if err != nil {
		return nil, err
	}
	if r.spec.Owner != "" && (c.Verb == AbortIt || c.Verb == Rollback) {
		return nil, fault.New(fault.Refused, "owned", "%s is a step of %s, which alone ends it", shortName(r.name),
			resource.Last(r.spec.Owner)).Do("use `csm rotation rollback`")
	}
	return &clusterv1.RolloutReply{Rollout: r.name}, applyVerb(a, &r, c.Verb, c.Reason)
}

// SetState pauses, resumes, aborts or rolls back a rollout on behalf of its owner. Call it only in Apply.
func SetState(a *state.Apply, name, verb, reason string) error {
	r, err := readRow(a.Context(), a.Querier(), name)
	if err != nil {
		return err
	}
	return applyVerb(a, &r, verb, reason)
}

// applyVerb applies a verb if the rollout's state allows it.
func applyVerb(a *state.Apply, r *row, verb, reason string) error {
	note := fmt.Sprintf("%s (%s)", reason, actorOf(a))
	allowed := map[string][]string{Pause: {Running, RollingBack}, Resume: {Paused, Halted},
		AbortIt: {Running, Paused, Halted, RollingBack}, Rollback: {Running, Paused, Halted, Aborting, Aborted, Done}}
	from, known := allowed[verb]
	if !known {
		return fault.New(fault.Invalid, "bad-verb", "a rollout cannot be told to %.20q", verb).Do("use pause, resume, abort or rollback")
	}
	if !contains(from, r.state) {
		return fault.New(fault.Refused, "bad-state", "%s is %s: it cannot %s now", shortName(r.name), r.state, verb).
			Do("see `csm rollout explain %s`", shortName(r.name))
	}
	switch verb {
	case Pause:
		return setState(a, r, Paused, note)
	case Resume:
		return resume(a, r)
	case AbortIt:
		if err := withdrawUnclaimed(a, r); err != nil {
			return err
		}
		if err := setState(a, r, Aborting, note); err != nil {
			return err
		}
		return advance(a, r)
	}
	return rollback(a, r, note)
}

// resume continues a rollout: it retries failed stores and resets the failure count. A failed store's request is
// withdrawn until its turn comes. Otherwise an abort in between would treat the store as not started and leave the
// request in place.
func resume(a *state.Apply, r *row) error {
	stores, err := storesOf(a.Context(), a.Querier(), r.name)
	if err != nil {
		return err
	}
	if err := withdraw(a, r, failedStores(stores)); err != nil {
		return err
	}
	if err := postponeSiblings(a, r, stores); err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE rollout_stores SET state = ?, detail = '', refusals = 0, since_ms = ? WHERE rollout = ? AND state IN (?,?)`,
		storePending, a.Now.UnixMilli(), r.name, storeFailed, storeBroken); err != nil {
		return err
	}
	if err := resetHealthCheck(a, r); err != nil {
		return err
	}
	r.failures = 0
	st := Running
	if r.back {
		st = RollingBack
	}
	if err := setState(a, r, st, ""); err != nil {
		return err
	}
	fleetdb.SignalWave(a, r.spec.Cluster)
	return advance(a, r)
}

// SetExcused sets the members that the rollout's owner has set aside, by host ID and by full node name. It does nothing to
// a rollout that has ended. Call it only in Apply.
func SetExcused(a *state.Apply, name string, members []string) error {
	r, err := readRow(a.Context(), a.Querier(), name)
	if err != nil || !isLive(r.state) || slices.Equal(r.spec.Aside, members) {
		return err
	}
	r.spec.Aside = members
	return saveSpec(a, &r)
}

// saveSpec stores a changed spec, and decides again.
func saveSpec(a *state.Apply, r *row) error {
	spec, err := r.spec.marshal()
	if err != nil {
		return err
	}
	if _, err := a.Exec(`UPDATE rollouts SET spec = ?, revision = ? WHERE name = ?`, spec, a.Index, r.name); err != nil {
		return err
	}
	a.Touch(state.Updated, r.name)
	return advance(a, r)
}

// resetHealthCheck forces a new health check before the next wave begins.
func resetHealthCheck(a *state.Apply, r *row) error {
	r.healthWave = -1
	_, err := a.Exec(`UPDATE rollouts SET look_wave = -1 WHERE name = ?`, r.name)
	return err
}

// withdrawUnclaimed cancels the moves that no node has claimed. It drops pending stores, and restores the generation of stores
// that were already raised. Claimed moves run to their end.
func withdrawUnclaimed(a *state.Apply, r *row) error {
	stores, err := storesOf(a.Context(), a.Querier(), r.name)
	if err != nil {
		return err
	}
	nodes, err := storeupdate.NodeStatuses(a.Context(), a.Querier(), r.spec.Cluster, a.Now)
	if err != nil {
		return err
	}
	byName := indexStatuses(nodes)
	for _, x := range stores {
		if x.state == storeDone || x.state == storeGone {
			continue
		}
		back, err := storeupdate.Withdraw(a, x.node, x.store, x.generation, x.before, x.named)
		switch {
		case err != nil:
			return err
		case x.state == storePending && requestIsOpen(byName.of(x.node), x) && !back: // its move began before the rollback reached it
			err = setStore(a, r.name, x, storeOpen, x.detail)
		case x.state == storePending || x.state == storeOpen && back:
			err = setStore(a, r.name, x, storeGone, "not begun: it was aborted")
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// rollback cancels the moves that have not begun. Nodes that moved then move again, in reverse order, to a new leaf
// from their previous authority. Previous keys are not reused.
func rollback(a *state.Apply, r *row, note string) error {
	if r.spec.Kind == Trust || r.spec.Kind == Shrink || r.spec.Kind == Back {
		return fault.New(fault.Refused, "no-rollback", "a rollout of this kind rolls back only with its rotation").
			Do("use `csm rotation rollback`")
	}
	if r.back {
		return fault.New(fault.Refused, "bad-state", "%s goes back already", shortName(r.name)).
			Do("see `csm rollout explain %s`", shortName(r.name))
	}
	if other, err := liveRow(a.Context(), a.Querier(), r.spec.Cluster); err != nil {
		return err
	} else if other != nil && other.name != r.name {
		return fault.New(fault.Conflict, "rollout-runs", "%s is %s on this ring", shortName(other.name), other.state).
			Do("wait for its end, or abort it")
	}
	if err := withdrawUnclaimed(a, r); err != nil {
		return err
	}
	var top int
	if err := a.QueryRow(`SELECT coalesce(max(wave), 0) FROM rollout_stores WHERE rollout = ?`, r.name).Scan(&top); err != nil {
		return err
	}
	// Unproved stores roll back too. Failed stores have already rolled back, or need an operator.
	if _, err := a.Exec(`UPDATE rollout_stores SET state = ?, since_ms = ? WHERE rollout = ? AND state IN (?,?)`,
		storePending, a.Now.UnixMilli(), r.name, storeDone, storeOpen); err != nil {
		return err
	}
	for _, t := range []string{"rollout_stores", "rollout_waves"} {
		// Renumber in two steps, because wave numbers are unique.
		if _, err := a.Exec(`UPDATE `+t+` SET wave = -1 - wave WHERE rollout = ?`, r.name); err != nil {
			return err
		}
		if _, err := a.Exec(`UPDATE `+t+` SET wave = ? + wave + 1 WHERE rollout = ?`, top, r.name); err != nil {
			return err
		}
	}
	if err := resetHealthCheck(a, r); err != nil {
		return err
	}
	r.back, r.failures, r.endMs = true, 0, 0
	if err := setState(a, r, RollingBack, note); err != nil {
		return err
	}
	return advance(a, r)
}

func actorOf(a *state.Apply) string { return resource.Last(a.Envelope.GetActor()) }

func shortName(name string) string { return resource.Last(name) }

func contains(all []string, s string) bool {
	for _, x := range all {
		if x == s {
			return true
		}
	}
	return false
}
