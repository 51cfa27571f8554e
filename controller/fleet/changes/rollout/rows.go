package rollout

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/derived"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// States of a store in a rollout. The phases between open and done are derived from the store itself.
const (
	storePending = "pending"
	storeOpen    = "open"
	storeDone    = "done"
	storeFailed  = "failed"
	storeBroken  = "broken"
	storeGone    = "gone"
)

// row is a stored rollout.
type row struct {
	name, state                         string
	back                                bool
	spec                                Spec
	hash                                []byte
	reason, note, creator, awaits       string
	failures                            int
	awaitsMs, createdMs, stateMs, endMs int64
	revision                            uint64
	// healthSeq is the number of the rollout's newest health request, and lookWave the wave that it was made for.
	healthSeq  uint64
	healthWave int
}

const rowColumns = `SELECT name, state, back, spec, plan_hash, reason, note, creator, failures, awaits, awaits_ms, created_ms, state_ms, end_ms, revision, look, look_wave FROM rollouts `

func scanRow(s state.Scanner) (r row, err error) {
	var b []byte
	if err := s.Scan(&r.name, &r.state, &r.back, &b, &r.hash, &r.reason, &r.note, &r.creator, &r.failures, &r.awaits,
		&r.awaitsMs, &r.createdMs, &r.stateMs, &r.endMs, &r.revision, &r.healthSeq, &r.healthWave); err != nil {
		return r, err
	}
	var w clusterv1.RolloutSpec
	if err := proto.Unmarshal(b, &w); err != nil {
		return r, fault.Wrap(err, fault.Internal, "bad-row", "the spec of %s cannot be read", r.name)
	}
	r.spec = specOf(&w)
	return r, nil
}

// readRow reads a rollout. It returns errNoRollout if there is none.
func readRow(ctx context.Context, q state.Querier, name string) (row, error) {
	r, err := scanRow(q.QueryRowContext(ctx, rowColumns+`WHERE name = ?`, name))
	if errors.Is(err, sql.ErrNoRows) {
		return r, errNoRollout(name)
	}
	return r, err
}

// liveRow returns a cluster's active rollout, or nil.
func liveRow(ctx context.Context, q state.Querier, cluster string) (*row, error) {
	r, err := scanRow(q.QueryRowContext(ctx, rowColumns+`WHERE cluster = ? AND end_ms = 0`, cluster))
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	return &r, err
}

// storeRow is one store of a rollout.
type storeRow struct {
	wave                            int
	node, store                     string
	incarnation                     uint64
	datacenter, rack, state, detail string
	generation, before              uint64
	authority                       string // the authority that signed before the rollout
	named                           string // the authority set by an earlier request; empty for the cluster's
	refusals                        int
	sinceMs                         int64
}

const storeColumns = `SELECT wave, node, store, incarnation, datacenter, rack, state, detail, generation, before_generation, before_authority, named_before, refusals, since_ms FROM rollout_stores `

func scanStore(s state.Scanner) (*storeRow, error) {
	x := &storeRow{}
	err := s.Scan(&x.wave, &x.node, &x.store, &x.incarnation, &x.datacenter, &x.rack, &x.state, &x.detail, &x.generation,
		&x.before, &x.authority, &x.named, &x.refusals, &x.sinceMs)
	return x, err
}

// storesOf reads the stores of a rollout, by wave, node and store.
func storesOf(ctx context.Context, q state.Querier, rollout string) ([]storeRow, error) {
	byNode, err := derived.List[*storeRow]{Name: rollout, From: map[string]string{"rollout_stores": "node"},
		Child: func(x **storeRow) string { return (*x).node },
		Read: func(ctx context.Context, q state.Querier, first, last string) ([]*storeRow, error) {
			return state.Collect(ctx, q, scanStore, storeColumns+`WHERE rollout = ? AND node BETWEEN ? AND ? ORDER BY node, store`,
				rollout, first, last)
		}}.Of(ctx, q, resource.Parent(rollout))
	slices.SortStableFunc(byNode, func(a, b *storeRow) int { return cmp.Compare(a.wave, b.wave) })
	out := make([]storeRow, len(byNode))
	for i, x := range byNode {
		out[i] = *x
	}
	return out, err
}

// storeOf returns one store of a rollout, or nil if the rollout does not include it.
func storeOf(ctx context.Context, q state.Querier, rollout, node, store string) (*storeRow, error) {
	x, err := scanStore(q.QueryRowContext(ctx, storeColumns+`WHERE rollout = ? AND node = ? AND store = ?`, rollout, node, store))
	if errors.Is(err, sql.ErrNoRows) {
		return nil, nil
	}
	return x, err
}

func setStore(a *state.Apply, rollout string, x storeRow, st, detail string) error {
	_, err := a.Exec(`UPDATE rollout_stores SET state = ?, detail = ?, since_ms = ? WHERE rollout = ? AND node = ? AND store = ?`,
		st, detail, a.Now.UnixMilli(), rollout, x.node, x.store)
	return err
}

// setState sets a rollout's state and the note that explains it.
func setState(a *state.Apply, r *row, st, note string) error {
	r.state, r.note, r.stateMs = st, note, a.Now.UnixMilli()
	if !isLive(st) {
		r.endMs = r.stateMs
	}
	_, err := a.Exec(`UPDATE rollouts SET state = ?, note = ?, state_ms = ?, end_ms = ?, failures = ?, back = ?, awaits = '', awaits_ms = ?, revision = ? WHERE name = ?`,
		r.state, r.note, r.stateMs, r.endMs, r.failures, r.back, r.stateMs, a.Index, r.name)
	a.Touch(state.Updated, r.name)
	return err
}
