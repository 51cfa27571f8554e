package drill

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus/members"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const schema = `
CREATE TABLE drill_runs (
	id TEXT PRIMARY KEY,
	drill TEXT NOT NULL,
	scenario TEXT NOT NULL,
	duties TEXT NOT NULL,
	state TEXT NOT NULL,
	coordinator TEXT NOT NULL,
	scheduled INTEGER NOT NULL,
	actor TEXT NOT NULL,
	reason TEXT NOT NULL,
	created_ms INTEGER NOT NULL,
	ended_ms INTEGER NOT NULL,
	report BLOB NOT NULL,
	revision INTEGER NOT NULL
) STRICT, WITHOUT ROWID;
CREATE TABLE drill_marks (
	writer TEXT NOT NULL,
	number INTEGER NOT NULL,
	PRIMARY KEY (writer, number)
) STRICT, WITHOUT ROWID;
`

// keepRuns is how many runs are remembered.
const keepRuns = 100

// Gate refuses a drill while some other operation is in progress.
type Gate func(ctx context.Context, q state.Querier, now time.Time) error

// Gates is the list of gates that other features supply.
type Gates []Gate

// Module is the tables and commands of this package (migrations 770 to 779).
func Module(gates ...Gate) state.Module {
	return state.Module{Name: "drill",
		Redate: []string{
			state.Redate("drill_runs", "created_ms"),
			state.Redate("drill_schedules", "since_ms"),
		},
		Migrations: []state.Migration{{Number: 770, SQL: schema}, {Number: 771, SQL: scheduleSchema}},
		Commands: func(r *state.Registry) {
			state.Handle(r, Gates(gates).start)
			state.Handle(r, finish)
			state.Handle(r, mark)
			state.Handle(r, applySchedule)
		},
		SystemTables: "drill_runs drill_marks drill_schedules",
	}
}

// ask refuses if a drill is running, and then checks each gate.
func (g Gates) ask(ctx context.Context, q state.Querier, now time.Time) error {
	r, err := running(ctx, q)
	if err != nil {
		return err
	}
	if r != nil && now.Before(r.CreateTime.Add(r.Scenario.ends())) {
		return fault.New(fault.Refused, "drill-runs", "the drill %s runs since %s", r.ID, r.CreateTime.Format(time.RFC3339)).
			Do("wait until it has ended, or abort it: `csm system drill abort`")
	}
	for _, gate := range g {
		if err := gate(ctx, q, now); err != nil {
			return err
		}
	}
	return nil
}

// planHash hashes the scenario and the duties of a plan.
func planHash(s Scenario, p []Duty) ([]byte, error) {
	b, err := json.Marshal([]any{s, p})
	sum := sha256.Sum256(b)
	return sum[:], err
}

func (g Gates) start(a *state.Apply, c *clusterv1.StartDrill) (*clusterv1.DrillStarted, error) {
	if err := g.ask(a.Context(), a.Querier(), a.Now); err != nil {
		return nil, err
	}
	all, err := members.List(a.Context(), a.Querier())
	if err != nil {
		return nil, err
	}
	scenario := scenarioOf(c.Scenario)
	do, err := duties(scenario, all)
	if err != nil {
		return nil, err
	}
	hash, err := planHash(scenario, do)
	if err != nil {
		return nil, err
	}
	if string(hash) != string(c.PlanHash) {
		return nil, outdated()
	}
	scenarioJSON, err := json.Marshal(scenario)
	if err != nil {
		return nil, err
	}
	doJSON, err := json.Marshal(do)
	if err != nil {
		return nil, err
	}
	if r, err := running(a.Context(), a.Querier()); err != nil {
		return nil, err
	} else if r != nil { // its coordinator was lost
		if err := end(a, *r, Interrupted, nil); err != nil {
			return nil, err
		}
	}
	id := fmt.Sprintf("%s-%d", a.Now.UTC().Format("20060102t150405z"), a.Index)
	if _, err := a.Exec(`INSERT INTO drill_runs (id, drill, scenario, duties, state, coordinator, scheduled, actor, reason, created_ms, ended_ms, report, revision) VALUES (?,?,?,?,?,?,?,?,?,?,0,x'',?)`,
		id, scenario.Drill, string(scenarioJSON), string(doJSON), Running, c.Coordinator, state.Flag(c.Scheduled),
		a.Envelope.GetActor(), a.Envelope.GetReason(), a.Now.UnixMilli(), int64(a.Index)); err != nil {
		return nil, err
	}
	a.Touch(state.Created, Name(scenario.Drill, id))
	return &clusterv1.DrillStarted{Id: id}, nil
}

func outdated() error {
	return fault.New(fault.Stale, "plan-hash", "the plan is outdated: the controllers, their leader or the request have changed").
		Do("check the plan again with --dry-run")
}

func finish(a *state.Apply, c *clusterv1.FinishDrill) (*clusterv1.Empty, error) {
	r, err := get(a.Context(), a.Querier(), c.Id)
	if err != nil {
		return nil, err
	}
	switch {
	case r.State != Running:
		return nil, ended(r)
	case c.State != Passed && c.State != Failed && c.State != Aborted && c.State != Interrupted:
		return nil, fault.New(fault.Invalid, "bad-state", "a drill does not end as %.20q", c.State)
	case json.Unmarshal(c.Report, new(DrillReport)) != nil:
		return nil, fault.New(fault.Invalid, "bad-report", "the report of the drill cannot be read")
	}
	return &clusterv1.Empty{}, end(a, r, c.State, c.Report)
}

func ended(r Run) error {
	return fault.New(fault.Conflict, "drill-ended", "the drill %s has ended: %s", r.ID, r.State).Do("see `csm system drill report %s`", r.ID)
}

func end(a *state.Apply, r Run, as string, report []byte) error {
	if _, err := a.Exec(`UPDATE drill_runs SET state = ?, ended_ms = ?, report = ?, revision = ? WHERE id = ?`, as,
		a.Now.UnixMilli(), append([]byte{}, report...), int64(a.Index), r.ID); err != nil {
		return err
	}
	if _, err := a.Exec(`DELETE FROM drill_marks`); err != nil {
		return err
	}
	a.Touch(state.Updated, Name(r.Scenario.Drill, r.ID))
	_, err := a.Exec(`DELETE FROM drill_runs WHERE id NOT IN (SELECT id FROM drill_runs ORDER BY created_ms DESC, id DESC LIMIT ?)`, keepRuns)
	return err
}

func mark(a *state.Apply, c *clusterv1.MarkDrill) (*clusterv1.Empty, error) {
	var runs int
	if err := a.QueryRow(`SELECT count(*) FROM drill_runs WHERE id = ? AND state = 'running'`, c.Id).Scan(&runs); err != nil {
		return nil, err
	}
	if runs == 0 || c.Number > mostMarks {
		return nil, fault.New(fault.Refused, "drill-ended", "the drill %s does not run", c.Id)
	}
	_, err := a.Exec(`INSERT INTO drill_marks (writer, number) VALUES (?,?) ON CONFLICT DO NOTHING`, c.Writer, c.Number)
	return &clusterv1.Empty{}, err
}
