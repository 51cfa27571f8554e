package rotation

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/storeupdate"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	resultsv1 "github.com/cassandra-security-manager/csm/protocol/results/v1"
)

// Waves moves the stores of a ring, and decides in which order and how many at once. Rollouts implements it.
type Waves interface {
	// Plan decides on the waves, and Begin stores them. raised holds the requests that the same command stores first.
	Plan(in *state.Deciding, s rollout.Spec, raised []storeupdate.Request) (*resultsv1.RolloutStart, error)
	Begin(a *state.Apply, start *resultsv1.RolloutStart) error
	// Set applies a verb: pause, resume or abort. It does not change waves that have ended.
	Set(a *state.Apply, name, verb, reason string) error
	// Excuse excludes members, by host ID and full node name. It does not change waves that have ended.
	Excuse(a *state.Apply, name string, members []string) error
	// Waive sets the waits that are given up. It does not change waves that have ended.
	Waive(a *state.Apply, name string, waivers []string) error
	// SetBake changes the pause between waves. It does not change waves that have ended.
	SetBake(a *state.Apply, name string, bake time.Duration) error
	// Holds reports whether waves are moving a store or will move it.
	Holds(ctx context.Context, q state.Querier, cluster, node, store string) (bool, error)
	// Status returns the state of the named waves.
	Status(ctx context.Context, q state.Querier, name string, now time.Time) (Rollout, error)
}

// machine is the state machine of rotations. It holds the command handlers.
type machine struct {
	gates Gates
	waves Waves
}

// Module returns the tables and commands of this package.
func Module(w Waves) state.Module { return machine{All(), w}.module() }

// Guard returns the checks that fleet runs on each move: registry.Module(rotation.Guard()).
func Guard() MoveGuard { return MoveGuard{All()} }

func (m machine) module() state.Module {
	return state.Module{
		Name: "rotation",
		Redate: []string{
			state.Redate("rotations", "created_ms"),
			state.Redate("rotations", "phase_ms"),
		},
		Migrations: []state.Migration{{Number: 570, SQL: schema}},
		Alterations: []state.Alteration{{Number: 571}, {Number: 572}, {Number: 800}, {Number: 1351},
			{Number: 9721}, {Number: 9861}, {Number: 10005}, {Number: 10080}},
		Commands: func(r *state.Registry) {
			state.HandleDecided(r, m.decideStart, m.storeStart)
			state.HandleDecided(r, m.decideAdvance, m.storeAdvance)
			state.HandleDecided(r, m.decideControl, m.storeChange)
			state.HandleDecided(r, m.decideRetire, m.storeChange)
			state.HandleDecided(r, m.decideSetAside, m.storeChange)

			state.HandleDecided(r, m.decideStartEviction, m.storeStart)
			state.HandleDecided(r, m.decideStopEviction, m.storeChange)
			r.RefuseUntil(state.Release13, &clusterv1.StartEviction{})
			r.RefuseUntil(state.Release13, &clusterv1.StopEviction{})
			r.Audit(&clusterv1.StartEviction{}, EvictionStarted)
			r.Audit(&clusterv1.StopEviction{}, EvictionStopped)
		},
		TenantData: []state.TenantData{{
			Tables:   "rotations.name rotation_asides.rotation rotation_exceptions.rotation rotation_events.rotation",
			Readable: "CA rotations, with their reasons"}},
	}
}

// Times are Unix milliseconds. ended_ms is 0 while a rotation runs, and each cluster has at most one such row. Sums are
// JSON arrays of hex SHA-256. generation is the index at which the current phase began. relaxed is a JSON array of
// relaxed gates. Outside an emergency, only an automatic rotation has one.
const schema = `
CREATE TABLE rotations (
	name TEXT PRIMARY KEY,
	cluster TEXT NOT NULL,
	trust_domain TEXT NOT NULL,
	kind TEXT NOT NULL,
	phase TEXT NOT NULL,
	paused INTEGER NOT NULL,
	authority_before TEXT NOT NULL,
	authority_after TEXT NOT NULL,
	sums_before TEXT NOT NULL,
	sums_after TEXT NOT NULL,
	plan_hash BLOB NOT NULL,
	rollout TEXT NOT NULL,
	canary TEXT NOT NULL,
	rounds INTEGER NOT NULL,
	generation INTEGER NOT NULL,
	bake_ms INTEGER NOT NULL,
	emergency INTEGER NOT NULL,
	relaxed TEXT NOT NULL,
	reason TEXT NOT NULL,
	actor TEXT NOT NULL,
	created_ms INTEGER NOT NULL,
	phase_ms INTEGER NOT NULL,
	updated_ms INTEGER NOT NULL,
	ended_ms INTEGER NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE UNIQUE INDEX rotations_running ON rotations (cluster) WHERE ended_ms = 0;
CREATE INDEX rotations_cluster ON rotations (cluster, created_ms);
CREATE TABLE rotation_asides (
	rotation TEXT NOT NULL,
	host_id TEXT NOT NULL,
	node TEXT NOT NULL,
	incarnation INTEGER NOT NULL,
	reason TEXT NOT NULL,
	actor TEXT NOT NULL,
	time_ms INTEGER NOT NULL,
	PRIMARY KEY (rotation, host_id)
) STRICT, WITHOUT ROWID;
CREATE TABLE rotation_exceptions (
	rotation TEXT NOT NULL,
	client TEXT NOT NULL,
	reason TEXT NOT NULL,
	actor TEXT NOT NULL,
	PRIMARY KEY (rotation, client)
) STRICT, WITHOUT ROWID;
CREATE TABLE rotation_events (
	rotation TEXT NOT NULL,
	idx INTEGER NOT NULL,
	part INTEGER NOT NULL,
	time_ms INTEGER NOT NULL,
	phase TEXT NOT NULL,
	message TEXT NOT NULL,
	actor TEXT NOT NULL,
	PRIMARY KEY (rotation, idx, part)
) STRICT, WITHOUT ROWID;
`
