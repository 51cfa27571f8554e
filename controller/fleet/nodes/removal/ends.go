package removal

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/lookup"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
)

// A Cause says why the credentials of a node must stop working. It is stored, so its values never change.
type Cause string

// The causes. Stolen means that a certificate of the node was revoked for key compromise.
const (
	Removed  Cause = "removed"
	Replaced Cause = "replaced"
	Stolen   Cause = "stolen"
)

// An End covers all that a node got until Time, in this incarnation or an earlier one. It outlives the node.
type End struct {
	Node        string
	Incarnation uint64
	Cause       Cause
	Time        time.Time
}

// EndSignal fires when an End is recorded.
const EndSignal = "signals/nodeEnds"

// EndsTable holds each End. The row of an agent cannot, because a later join overwrites its reason. host_id is
// empty if the agent never reported one.
var EndsTable = state.Migration{Number: 10280, Opens: "a record of the nodes whose access has ended", SQL: `
CREATE TABLE node_ends (
	node TEXT NOT NULL,
	incarnation INTEGER NOT NULL,
	cause TEXT NOT NULL,
	time_ms INTEGER NOT NULL,
	host_id TEXT NOT NULL,
	PRIMARY KEY (node, incarnation, cause, time_ms)
) STRICT, WITHOUT ROWID;`}

// EarlierEnds adds the nodes that were removed or replaced under release 1.2, which stored no time for that. Their last move
// bounds their certificates. An agent that only joined again has not ended.
var EarlierEnds = state.Alteration{Number: 10281, Opens: "a removed, replaced or stolen node loses its access without a further command", SQL: `
WITH replaced AS (SELECT u.uid, u.incarnation - 1 AS incarnation FROM node_token_uses u JOIN node_tokens t ON t.name = u.token WHERE t.replaces)
INSERT OR IGNORE INTO node_ends
SELECT g.node, g.incarnation, iif((g.uid, g.incarnation) IN replaced, 'replaced', 'removed'),
	max(g.joined_ms, g.transition_ms, coalesce((SELECT max(closed_ms) FROM moves m WHERE m.node = g.node AND m.uid = g.uid AND m.incarnation = g.incarnation), 0)),
	coalesce((SELECT host_id FROM ring_seen s JOIN nodes n ON n.name = s.node WHERE n.uid = g.uid AND s.incarnation = g.incarnation), '')
FROM agents g WHERE g.state = 'revoked'
	AND ((g.uid, g.incarnation) IN replaced OR NOT EXISTS (SELECT 1 FROM agents n WHERE n.uid = g.uid AND n.incarnation = g.incarnation + 1))
ORDER BY g.uid, g.incarnation`}

// RecordEnd stores an End, unless the upgrade is not finalized. Call it only in Apply.
func RecordEnd(a *state.Apply, e End) error {
	if !a.InForce(state.Release13) {
		return nil
	}

	if _, err := a.Exec(`INSERT OR IGNORE INTO node_ends VALUES (?1, ?2, ?3, ?4,
		coalesce((SELECT host_id FROM ring_seen WHERE node = ?1 AND incarnation = ?2), ''))`,
		e.Node, e.Incarnation, string(e.Cause), e.Time.UnixMilli()); err != nil {
		return fmt.Errorf("record the end of %s: %w", e.Node, err)
	}
	a.Touch(state.Signalled, EndSignal)
	return nil
}

// NodeStolen is the audit event of RecordNodeTheft.
var NodeStolen = events.Type{Name: "node.stolen", Severity: events.High, Security: true, Doc: "A key of a node was revoked as stolen."}

// ApplyRecordTheft keeps a theft beyond the life of the revoked certificate.
func ApplyRecordTheft(a *state.Apply, c *clusterv1.RecordNodeTheft) (*clusterv1.Empty, error) {
	a.Touch(state.Updated, c.Node)
	return &clusterv1.Empty{}, RecordEnd(a, End{c.Node, c.Incarnation, Stolen, state.Time(c.RevokedMs)})
}

// Ends returns the ends of the nodes below a name, such as that of a cluster. It includes thefts that are not recorded yet.
func Ends(ctx context.Context, q state.Querier, below string, now time.Time) ([]End, error) {
	recorded, unrecorded, err := readEnds(ctx, q, below, now)
	return append(recorded, unrecorded...), err
}

// UnrecordedThefts returns the thefts that only the ledger knows.
func UnrecordedThefts(ctx context.Context, q state.Querier, now time.Time) ([]End, error) {
	_, unrecorded, err := readEnds(ctx, q, "tenants", now)
	return unrecorded, err
}

func readEnds(ctx context.Context, q state.Querier, below string, now time.Time) (recorded, unrecorded []End, _ error) {
	if isKept, err := state.InForce(ctx, q, state.Release13); err != nil || !isKept {
		return nil, nil, err
	}

	recorded, err := state.Collect(ctx, q, func(r state.Scanner) (e End, err error) {
		var ms int64
		err = r.Scan(&e.Node, &e.Incarnation, &e.Cause, &ms)
		e.Time = state.Time(ms)
		return e, err
	}, `SELECT node, incarnation, cause, time_ms FROM node_ends WHERE `+state.Below("node")+` ORDER BY node, time_ms, incarnation, cause`, below)
	if err != nil {
		return nil, nil, fmt.Errorf("read the ended nodes of %s: %w", below, err)
	}

	thefts, err := lookup.Thefts(ctx, q, below, now)
	if err != nil {
		return nil, nil, fmt.Errorf("read the stolen keys of %s: %w", below, err)
	}
	for _, t := range thefts {
		if e := (End{t.Node, t.Incarnation, Stolen, t.Time}); !slices.Contains(recorded, e) {
			unrecorded = append(unrecorded, e)
		}
	}
	return recorded, unrecorded, nil
}

// EndedHosts returns the host IDs of a cluster's removed and replaced nodes. The ring may list one long after its name has gone to another host.
func EndedHosts(ctx context.Context, q state.Querier, cluster string) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT DISTINCT host_id FROM node_ends WHERE `+state.Below("node")+`
		AND cause <> ?2 AND host_id <> '' ORDER BY host_id`, cluster, string(Stolen))
}

// Epoch returns a text that changes with each recorded End of a cluster, and is empty before the first. A secret that the nodes share
// derives from it. It has a time, so that it does not repeat after a restore.
func Epoch(ctx context.Context, q state.Querier, cluster string) (epoch string, _ error) {
	err := q.QueryRowContext(ctx, `SELECT coalesce(count(*) || '@' || max(time_ms), '') FROM node_ends WHERE `+state.Below("node"), cluster).Scan(&epoch)
	return epoch, err
}
