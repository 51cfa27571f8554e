package rotation_test

import (
	"encoding/hex"
	"flag"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation/phases"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	"github.com/cassandra-security-manager/csm/controller/server"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
)

var isRecording = flag.Bool("record", false, "record rotations for the next release")

// storedRuns includes the change feed, because the checksum does not cover the order of touches. It also includes rows that later
// commands overwrite.
const storedRuns = `SELECT concat_ws(' ', name, phase, paused, rollout, canary, rounds, generation, updated_ms, revision) FROM rotations
		WHERE revision = (SELECT max(revision) FROM rotations)
	UNION ALL SELECT concat_ws(' ', name, state, hex(plan_hash), note, awaits, revision) FROM rollouts WHERE end_ms = 0
	UNION ALL SELECT concat_ws(' ', name, generation, reason, wish_move, wish_authority) FROM stores
	UNION ALL SELECT concat_ws(' ', host_id, node, incarnation, reason, time_ms) FROM rotation_asides
	UNION ALL SELECT concat_ws(' ', node, generation, stage, hex(orders)) FROM link_orders
	UNION ALL SELECT lines FROM local_changes WHERE idx = (SELECT applied FROM meta) AND lines GLOB '*/ro[tl]*'`

// TestRecord writes the logs that released_test.go replays.
func TestRecord(t *testing.T) {
	if !*isRecording {
		t.Skip("needs -record")
	}

	t.Run("roots", func(t *testing.T) {
		w := serverWorld(t).adopt(3)
		w.log.Record(t, "testdata/released-roots.log.gz", storedRuns)
		w.recordTakeovers()
		w.recordAsides()
		w.recordWalk(1, 230)
	})
	t.Run("clients", func(t *testing.T) {
		w := serverWorld(t)
		w.cql = true
		w.grow(4)
		w.log.Record(t, "testdata/released-clients.log.gz", storedRuns)
		w.recordClients()
		w.recordLinks()
		w.recordRenewals()
		w.recordMarkers()
		w.recordExpiry()
	})
	t.Run("peers", func(t *testing.T) {
		w := newPeerWorld(t)
		w.log.Record(t, "testdata/released-peers.log.gz", storedRuns)
		w.recordPeers()
	})
}

// serverWorld has all modules of a controller, because the next release restores only a complete state.
func serverWorld(t *testing.T) *world {
	open := func(t testing.TB, _ ...state.Module) *statetest.Log { return statetest.New(t, server.Modules()...) }
	return emptyWorld(t, open, "", rotation.Rollouts{}, algorithm.P384)
}

// control ignores a refusal, which the log records too.
func (w *world) control(name, verb string, except ...string) {
	_, _ = w.rotations.Control(ctx, name, verb, "recorded", ann, except...)
}

func (w *world) recordTakeovers() {
	name := w.takenTo(2).Name
	w.control(name, "rollback", "leaf-n1")
	w.until(name, phases.RolledBack)
	w.forget()

	name = w.takenTo(3).Name
	w.until(name, phases.Done)
	w.forget()
}

// recordAsides sets a member aside while the waves hold its store, and lets it return in the next rotation and after the end.
func (w *world) recordAsides() {
	last := w.nodes[2]
	w.rotateWithout(last)
	name := w.start(old).Name
	w.setAside(name, last)
	w.until(name, phases.Reissue)
	w.returns(last)
	w.until(name, phases.Done)

	// The waves have asked the first member, and not yet the last one.
	name = w.start(young).Name
	w.until(name, phases.Reissue)
	w.tick()
	w.stop(last)
	w.setAside(name, last)
	w.until(name, phases.Done)
	w.returns(last)
	w.ends(name, phases.Done, young, old)

	// The first command asks a store for the trust that it has lost, and puts it into a wave. The second leaves a store to its wave.
	name = w.start(old).Name
	w.until(name, phases.Reissue)
	for _, m := range []*member{last, w.nodes[1]} {
		delete(m.trusted, old)
		m.files()
		w.must(m.report())
		w.must(w.raw(&clusterv1.AdvanceRotation{Name: name}))
	}
	w.control(name, "rollback")
	w.until(name, phases.RolledBack)

	for _, verb := range []string{"rollback", "resume"} {
		w.tick()
		_, err := w.authorities.CreateIssuer(ctx, young, "eu", "test")
		w.must(err)
		name = w.start(young).Name
		w.until(name, phases.Reissue)
		w.work()
		w.control(name, verb)
		w.finishOrUndo(name)
	}
}

func (w *world) finishOrUndo(name string) {
	for i := 0; i < 30 && !w.get(name).Phase.Ended(); i++ {
		if w.get(name).Phase == phases.Reissued {
			_ = w.retire(name)
		}
		w.log.Clock.Advance(2 * time.Minute)
		w.work()
	}
}

// recordClients has a canary, a failed move, a pause, waivers, exceptions and refused commands.
func (w *world) recordClients() {
	w.application("shop.example", old)
	for _, m := range w.nodes {
		m.sees(map[byte]uint32{1: 0})
	}
	plan, err := w.rotations.Plan(ctx, w.wanted(young))
	w.must(err)
	_, _ = w.rotations.Start(ctx, w.wanted(young), plan.Hash, 0, "recorded", ann, "links", "unknown")
	r, err := w.rotations.Start(ctx, w.wanted(young), plan.Hash, time.Second, "recorded", ann, plan.Clients[0].Name, "unseen")
	w.must(err)

	w.tick()
	w.nodes[slices.IndexFunc(w.nodes, (*member).pending)].failMove()
	w.run(2)
	w.control(r.Name, "resume", "streams")
	w.control(r.Name, "pause", "links")
	w.control(r.Name, "pause")
	w.control(r.Name, "resume", "unknown")
	w.control(r.Name, "resume", "health")
	w.control(r.Name, "stop")
	_ = w.retire(r.Name)
	for _, member := range []string{w.nodes[0].name, "unknown"} {
		_, _ = w.rotations.SetAside(ctx, r.Name, member, w.nodes[0].incarnation, "recorded", ann)
	}

	w.until(r.Name, phases.Reissue)
	w.run(4)
	w.control(r.Name, "resume", "seen", rotation.ExceptClosing)
	w.until(r.Name, phases.Reissued)
	_, _ = w.rotations.Retire(ctx, r.Name, plan.Hash, nil, "recorded", ann)
	w.until(r.Name, phases.Retire)
	w.control(r.Name, "rollback")
	w.until(r.Name, phases.Done)
	w.control(r.Name, "pause")
}

// recordLinks closes connections in an emergency: first by orders, and then with agents that follow none.
func (w *world) recordLinks() {
	w.emergency = true
	for i, to := range []string{old, young} {
		w.reportLinks(&agentv1.LinkFacts{Old: 4, Drains: true, FollowsOrders: i == 0}, w.nodes...)
		w.keep = [][]string{nil, {"streams"}}[i]
		name, result := w.start(to).Name, "not-back"
		w.exceptClients(name)

		for round := 0; round < 60 && !w.get(name).Phase.Ended(); round++ {
			w.work()
			for _, m := range w.nodes {
				if cycle := m.target().Cycle; cycle > m.instance.Links.Cycled {
					old := map[bool]uint32{true: 3}[w.get(name).Phase == phases.Reissued && i == 0 || result != "done"]
					w.reportLinks(&agentv1.LinkFacts{Old: old, Drains: true, FollowsOrders: i == 0, Cycled: cycle, Result: result}, m)
					w.control(name, "resume")
					result = "done"
				}
			}
		}
		phaseIs(w.t, w.get(name), phases.Done)
	}
	w.emergency, w.keep = false, nil
}

func (w *world) exceptClients(name string) {
	plan, err := w.rotations.PlanRetire(ctx, name)
	w.must(err)
	for _, client := range plan.Clients {
		w.control(name, "resume", client.Name)
	}
}

// recordRenewals applies each verb to an operator's rollout after its first move.
func (w *world) recordRenewals() {
	rollouts := rollout.New(w.log.Store, w.log, w.log.Clock)
	for _, verbs := range [][]string{{"pause", "resume", "rollback"}, {"abort"}} {
		spec := rollout.DefaultSpec(cluster, rollout.Renew)
		spec.Bake = 0
		plan, err := rollouts.Plan(ctx, spec)
		w.must(err)
		hash, err := hex.DecodeString(plan.Hash)
		w.must(err)
		name, err := rollouts.Start(ctx, spec, hash, "recorded", ann)
		w.must(err)

		w.tick()
		w.must(w.nodes[slices.IndexFunc(w.nodes, (*member).pending)].move())
		for _, verb := range verbs {
			w.must(rollouts.Set(ctx, name, verb, "recorded", ann))
		}
		w.run(4)
	}
}

// recordMarkers proves trust on ports that ask for no certificate. A node joins again while the waves hold its store.
func (w *world) recordMarkers() {
	for _, m := range w.nodes {
		m.instance.Internode = &agentv1.TLSSection{Enabled: true, Mode: "all", ClientAuth: "false"}
		w.must(m.report())
	}
	name := w.start(old).Name
	w.until(name, phases.Reissue)
	w.tick()
	w.nodes[3].rejoin()
	w.control(name, "rollback")
	w.exceptClients(name)
	w.until(name, phases.RolledBack)
}

// recordExpiry lets the old root expire while the waves distribute trust.
func (w *world) recordExpiry() {
	ca, err := w.authorities.Get(ctx, young)
	w.must(err)
	w.log.Clock.Advance(ca.Anchor().NotAfter.Sub(w.log.Clock.Now()) - time.Hour)
	next, err := w.authorities.CreateRoot(ctx, "default", "next", authority.CreateOptions{Algorithm: ca.Algorithm, Actor: "test"})
	w.must(err)
	_, err = w.authorities.CreateIssuer(ctx, next.Name, "eu", "test")
	w.must(err)
	w.gossip()

	name := w.start(next.Name).Name
	w.tick()
	w.log.Clock.Advance(2 * time.Hour)
	w.gossip()
	w.tick()
	w.tick()
	w.control(name, "rollback")
	phaseIs(w.t, w.get(name), phases.Reissue)
}

func (w *world) recordPeers() {
	for _, end := range []phases.Phase{phases.RolledBack, phases.Done} {
		wanted := rotation.Wanted{Cluster: cluster, Peers: true}
		plan, err := w.rotations.Plan(ctx, wanted)
		w.must(err)
		r, err := w.rotations.Start(ctx, wanted, plan.Hash, 0, "recorded", ann, "links")
		w.must(err)

		w.until(r.Name, phases.Reissued)
		if end == phases.RolledBack {
			w.control(r.Name, "rollback")
		}
		w.until(r.Name, end)
	}
}

// recordWalk takes random steps. It checks no promise, because a later release must repeat each decision, good or bad.
func (w *world) recordWalk(seed uint64, steps int) {
	random, name := rand.New(rand.NewPCG(seed, 1)), ""
	for range steps {
		m := w.nodes[random.IntN(len(w.nodes))]
		if name == "" || w.get(name).Phase.Ended() {
			w.emergency = random.IntN(2) == 0
			wanted := w.wanted([]string{old, young}[random.IntN(2)])
			if plan, err := w.rotations.Plan(ctx, wanted); err == nil {
				if r, err := w.rotations.Start(ctx, wanted, plan.Hash, 0, "walk", ann, "links"); err == nil {
					name = r.Name
				}
			}
		}

		switch n := random.IntN(40); {
		case n < 3 && w.down[m.name], n < 12 && w.down[m.name] && !m.pending():
			w.startCassandra(m)
		case n < 2:
			w.stop(m)
		case n < 5 && m.behind():
			if claim, err := m.claim(m.target().Stores[0].Move); err == nil {
				_ = m.done(claim, agentv1.MoveOutcome_MOVE_OUTCOME_ROLLED_BACK)
			}
		case n == 5:
			w.control(name, []string{"pause", "rollback"}[random.IntN(2)])
		case n < 9:
			w.control(name, "resume", []string{"links", "streams", "health"}[random.IntN(3)])
		case n < 16 && w.down[m.name]:
			_, _ = w.rotations.SetAside(ctx, name, m.name, m.incarnation, "walk", ann)
		case n < 17:
			_, _ = w.log.Propose(ctx, state.Proposal{Command: &clusterv1.AdvanceRotation{Name: name}, Actor: ann})
		case n < 22 && m.pending():
			_ = m.move()
		case name != "" && w.get(name).Phase == phases.Reissued && w.retire(name) == nil:
		default:
			w.log.Clock.Advance(time.Minute)
			_ = w.rotations.Watch(ctx) // refused while the previous waves abort
			w.work()
		}
	}
}
