package rollout

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/move"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func applyStart(a *state.Apply, c *clusterv1.StartRollout) (*clusterv1.RolloutReply, error) {
	s := specOf(c.Spec)
	switch {
	case s.Owner != "":
		return nil, fault.New(fault.Refused, "owned", "a rollout of %s is begun by it alone", s.Owner).Do("use `csm rotation`")
	case s.Kind != Renew:
		return nil, fault.New(fault.Refused, "step-of-rotation",
			"a rollout of kind %s is a step of a rotation, which proves what must be proved before", s.Kind).Do("use `csm rotation plan`")
	}
	p, err := planOf(a, s)
	if err != nil {
		return nil, err
	}
	if p.Hash != hex.EncodeToString(c.PlanHash) {
		return nil, fault.New(fault.Stale, "plan-stale",
			"the plan is no longer what would be done: nodes, stores or their generations are others by now").
			Do("make it again with `csm rollout plan`, look at it, then start that")
	}
	name, err := insertRollout(a, p)
	return &clusterv1.RolloutReply{Rollout: name}, err
}

// Begin starts a rollout on behalf of an owner, such as a rotation, whose plan was already reviewed. Call it only in
// Apply.
func Begin(a *state.Apply, s Spec) (name string, err error) {
	if s.Owner == "" {
		return "", fault.New(fault.Internal, "no-owner", "a rollout begun in Apply needs an owner")
	}
	p, err := planOf(a, s)
	if err != nil {
		return "", err
	}
	return insertRollout(a, p)
}

func planOf(a *state.Apply, s Spec) (Plan, error) {
	if err := record.ScopeExists(a, s.Cluster); err != nil {
		return Plan{}, err
	}
	if r, err := liveRow(a.Context(), a.Querier(), s.Cluster); err != nil {
		return Plan{}, err
	} else if r != nil {
		return Plan{}, fault.New(fault.Conflict, "rollout-runs", "%s is %s on this ring, and there is one rollout at a time%s",
			shortName(r.name), r.state, r.spec.automaticNote()).
			Do("wait for its end, or `csm rollout abort %s`", shortName(r.name))
	}
	nodes, err := nodesForPlan(a.Context(), a.Querier(), s.Cluster, a.Now)
	if err != nil {
		return Plan{}, err
	}
	return MakePlan(s, nodes, a.Now, Pace{})
}

func insertRollout(a *state.Apply, p Plan) (string, error) {
	name := nameOf(p.Cluster, p.Kind+"-"+strconv.FormatUint(a.Index, 10))
	spec, err := p.marshal()
	if err != nil {
		return "", err
	}
	hash, err := hex.DecodeString(p.Hash)
	if err != nil {
		return "", fault.Wrap(err, fault.Internal, "bad-hash", "the plan's hash")
	}
	now := a.Now.UnixMilli()
	if _, err := a.Exec(`INSERT INTO rollouts (name, cluster, kind, owner, state, back, spec, plan_hash, reason, note, creator, failures, awaits, awaits_ms, created_ms, state_ms, end_ms, revision)
		VALUES (?,?,?,?,?,0,?,?,?,'',?,0,'',?,?,?,0,?)`, name, p.Cluster, p.Kind, p.Owner, Running, spec, hash,
		a.Envelope.GetReason(), a.Envelope.GetActor(), now, now, now, a.Index); err != nil {
		return "", err
	}
	nodes, err := move.Standings(a.Context(), a.Querier(), p.Cluster, a.Now)
	if err != nil {
		return "", err
	}
	signs := storesByName(nodes)
	for i, w := range p.Waves {
		if _, err := a.Exec(`INSERT INTO rollout_waves (rollout, wave, title, why) VALUES (?,?,?,?)`, name, i, w.Title, w.Why); err != nil {
			return "", err
		}
		for _, m := range w.Nodes {
			for k, st := range m.Stores {
				s := signs[resource.Store(m.Node, st)]
				if _, err := a.Exec(`INSERT INTO rollout_stores (rollout, wave, node, store, incarnation, datacenter, rack, state, generation, before_generation, before_authority, named_before, refusals, since_ms, told_ms, detail)
					VALUES (?,?,?,?,?,?,?,?,0,?,?,?,0,?,0,'')`, name, i, m.Node, st, m.Incarnation, m.Datacenter, m.Rack,
					storePending, m.generations[k], s.Authority, s.Named, now); err != nil {
					return "", err
				}
			}
		}
	}
	a.Touch(state.Created, name)
	r, err := readRow(a.Context(), a.Querier(), name)
	if err != nil {
		return "", err
	}
	return name, advance(a, &r)
}

// storesByName indexes the status of a cluster's stores by their full names.
func storesByName(nodes []move.Standing) map[string]move.StoreStanding {
	out := map[string]move.StoreStanding{}
	for _, n := range nodes {
		for _, s := range n.Stores {
			out[resource.Store(n.Node, s.Store)] = s
		}
	}
	return out
}

func applyAdvance(a *state.Apply, c *clusterv1.AdvanceRollout) (*clusterv1.RolloutReply, error) {
	r, err := readRow(a.Context(), a.Querier(), c.Rollout)
	if err != nil {
		return nil, err
	}
	return &clusterv1.RolloutReply{Rollout: r.name}, advance(a, &r)
}

// advance makes one decision and carries it out. It is safe to call at any time.
func advance(a *state.Apply, r *row) error {
	if !isLive(r.state) {
		return nil
	}
	f, from, err := factsInApply(a, *r)
	if err != nil {
		return err
	}
	if f.gone {
		if err := dropGoneStores(a, r, from); err != nil {
			return err
		}
		return advance(a, r)
	}
	act, reasons := decide(f)
	switch act.Do {
	case Look:
		return requestHealth(a, r, f)
	case Open:
		return beginNodes(a, r, from, act.Nodes)
	case Halt:
		return setState(a, r, Halted, act.Why)
	case Finish:
		end := Done
		if r.back {
			end = RolledBack
		}
		if err := withdrawFailed(a, from.stores); err != nil {
			return err
		}
		return setState(a, r, end, finalNote(f))
	case Abort:
		if err := withdrawFailed(a, from.stores); err != nil {
			return err
		}
		return setState(a, r, Aborted, r.note)
	}
	if k := reasonsKey(reasons); k != r.awaits {
		_, err := a.Exec(`UPDATE rollouts SET awaits = ?, awaits_ms = ?, revision = ? WHERE name = ?`, k, a.Now.UnixMilli(),
			a.Index, r.name)
		a.Touch(state.Updated, r.name)
		return err
	}
	return nil
}

// requestHealth requests a health check before a wave begins, and then decides again. If no agent reports health, the rollout
// continues at once.
func requestHealth(a *state.Apply, r *row, f Facts) (err error) {
	if r.look, err = fleet.AskHealth(a, r.spec.Cluster); err != nil {
		return err
	}
	r.lookWave, _ = f.currentWave()
	if _, err := a.Exec(`UPDATE rollouts SET look = ?, look_wave = ? WHERE name = ?`, r.look, r.lookWave, r.name); err != nil {
		return err
	}
	return advance(a, r)
}

// finalNote returns the final note of a rollout.
func finalNote(f Facts) string {
	n := map[string]int{}
	for _, x := range f.Nodes {
		n[x.Phase]++
	}
	out := fmt.Sprintf("%d of %s proved", n[Proved], describeCount(len(f.Nodes), "node"))
	if n[Failed] > 0 {
		out += fmt.Sprintf(", %d failed and serve what they served before", n[Failed])
	}
	if n[Gone] > 0 {
		out += fmt.Sprintf(", %d are gone, set aside or joined anew", n[Gone])
	}
	return out
}

// dropGoneStores marks the stores that goneStores returns as gone. A node that rejoined needs no move, because it got a
// certificate when it joined.
func dropGoneStores(a *state.Apply, r *row, from sources) error {
	for _, g := range goneStores(*r, from.stores, from.nodes) {
		if g.idle {
			if _, err := move.Withdraw(a, g.node, g.store, g.generation, g.before, g.named); err != nil {
				return err
			}
		}
		if err := setStore(a, r.name, g.storeRow, storeGone, g.why); err != nil {
			return err
		}
	}
	return nil
}

// withdrawFailed withdraws the requests of failed stores, so that they keep their files and stop retrying.
func withdrawFailed(a *state.Apply, stores []storeRow) error {
	for _, x := range stores {
		if x.state != storeFailed && x.state != storeBroken {
			continue
		}
		if _, err := move.Withdraw(a, x.node, x.store, x.generation, x.before, x.named); err != nil {
			return err
		}
	}
	return nil
}

type goneStore struct {
	storeRow
	why string
	// idle is true if the node still matches the plan, so that its move request must be withdrawn.
	idle bool
}

// goneStores returns the stores to drop from the rollout. Either their node no longer matches the plan, or their move was
// cancelled before it changed anything. It is pure.
func goneStores(r row, stores []storeRow, nodes []move.Standing) (out []goneStore) {
	byName := standingOf(nodes)
	for _, x := range stores {
		if x.state != storePending && x.state != storeOpen {
			continue
		}
		switch n := byName.of(x.node); {
		case n.Incarnation != x.incarnation:
			out = append(out, goneStore{x, fmt.Sprintf("joined anew as incarnation %d", n.Incarnation), false})
		case n.Agent == record.Revoked:
			out = append(out, goneStore{x, "its agent was revoked", false})
		case !hasStore(n, x.store):
			out = append(out, goneStore{x, "its cassandra.yaml no longer names store " + x.store, false})
		case contains(r.spec.Aside, x.node) && !hasOpenClaim(x, n):
			out = append(out, goneStore{x, "set aside while it is down", true})
		case r.state == Aborting && x.state == storeOpen && awaitsClaim(x, n):
			out = append(out, goneStore{x, "not begun: it was aborted", true})
		case r.back && x.state == storePending && requestIsOpen(n, x) && awaitsClaim(x, n):
			out = append(out, goneStore{x, "not begun: it has nothing to take back", true})
		}
	}
	return out
}

func hasOpenClaim(x storeRow, n move.Standing) bool {
	return n.Claim != nil && n.Claim.Store == x.store
}

// awaitsClaim reports whether a node has neither started nor finished its requested move. It is pure.
func awaitsClaim(x storeRow, n move.Standing) bool {
	x.state = storeOpen
	phase, _ := phaseOf(x, n)
	return phase == Told
}

// requestIsOpen reports whether this rollout's last request for the store is still current and not yet installed. It is pure.
func requestIsOpen(n move.Standing, x storeRow) bool {
	return slices.ContainsFunc(n.Stores, func(s move.StoreStanding) bool {
		return s.Store == x.store && s.Generation == x.generation && s.Installed < x.generation
	})
}

func hasStore(n move.Standing, store string) bool {
	for _, s := range n.Stores {
		if s.Store == store {
			return true
		}
	}
	return false
}

// moveKinds maps each kind of rollout to the kind of move that its stores make.
var moveKinds = map[string]agentv1.MoveKind{
	Renew: agentv1.MoveKind_MOVE_KIND_RENEW, Leaf: agentv1.MoveKind_MOVE_KIND_RENEW, Trust: agentv1.MoveKind_MOVE_KIND_TRUST,
	Shrink: agentv1.MoveKind_MOVE_KIND_SHRINK,
	Back:   agentv1.MoveKind_MOVE_KIND_GIVE_BACK,
}

// beginNodes lets nodes begin by raising their stores' generations.
func beginNodes(a *state.Apply, r *row, from sources, nodes []string) error {
	now := storesByName(from.nodes)
	for _, x := range from.stores {
		if x.state != storePending || !contains(nodes, x.node) {
			continue
		}
		before := now[resource.Store(x.node, x.store)]
		if r.spec.Kind == Back && !before.Kept {
			if err := setStore(a, r.name, x, storeGone, "it has the certificate of before already"); err != nil {
				return err
			}
			continue
		}
		w := move.Request{Node: x.node, Store: x.store, Move: moveKinds[r.spec.Kind], Authority: r.spec.Authority,
			PlanHash: r.hash, Reason: r.spec.Kind + " by rollout " + resource.Last(r.name),
			TakeOver: r.spec.Kind == Leaf && r.spec.Owner != ""} // only a rotation replaces the leaf of another CA
		if r.back {
			w.Move, w.Authority, w.Reason = agentv1.MoveKind_MOVE_KIND_RENEW, x.authority, "rollback of "+resource.Last(r.name)
		}
		g, err := move.RaiseStore(a, w)
		if err != nil {
			return err
		}
		if _, err := a.Exec(`UPDATE rollout_stores SET state = ?, generation = ?, before_generation = ?, named_before = ?, since_ms = ?, told_ms = ?, detail = '', refusals = 0 WHERE rollout = ? AND node = ? AND store = ?`,
			storeOpen, g, before.Generation, before.Named, a.Now.UnixMilli(), a.Now.UnixMilli(), r.name, x.node, x.store); err != nil {
			return err
		}
	}
	_, err := a.Exec(`UPDATE rollouts SET awaits = '', awaits_ms = ?, revision = ? WHERE name = ?`, a.Now.UnixMilli(), a.Index, r.name)
	a.Touch(state.Updated, r.name)
	return err
}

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
	if err := withdrawFailed(a, stores); err != nil {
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
	record.SignalWave(a, r.spec.Cluster)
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
	r.lookWave = -1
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
	nodes, err := move.Standings(a.Context(), a.Querier(), r.spec.Cluster, a.Now)
	if err != nil {
		return err
	}
	byName := standingOf(nodes)
	for _, x := range stores {
		if x.state == storeDone || x.state == storeGone {
			continue
		}
		back, err := move.Withdraw(a, x.node, x.store, x.generation, x.before, x.named)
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
		return fault.New(fault.Refused, "no-rollback", "a rollout of kind %s goes back by the rotation that it is a step of", r.spec.Kind).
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
