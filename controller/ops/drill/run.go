package drill

import (
	"context"
	"encoding/json"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// The states of a run. Interrupted means that its coordinator was lost, so it has no measurements.
const (
	Running     = "running"
	Passed      = "passed"
	Failed      = "failed"
	Aborted     = "aborted"
	Interrupted = "interrupted"
)

// Run is one execution of a drill.
type Run struct {
	ID          string       `json:"uid"`
	Name        string       `json:"name"`
	Revision    uint64       `json:"revision"`
	State       string       `json:"state" enum:"running,passed,failed,aborted,interrupted"`
	Scenario    Scenario     `json:"scenario"`
	Duties      []Duty       `json:"duties" doc:"what each controller does"`
	Coordinator string       `json:"coordinator" doc:"controller that runs the drill"`
	Scheduled   bool         `json:"scheduled"`
	Actor       string       `json:"actor"`
	Reason      string       `json:"reason"`
	CreateTime  time.Time    `json:"createTime"`
	EndTime     time.Time    `json:"endTime,omitzero"`
	Report      *DrillReport `json:"report,omitempty"`
}

// Name returns the resource name of a run.
func Name(drill, id string) string { return "system/drills/" + drill + "/runs/" + id }

const columns = `SELECT id, revision, state, scenario, duties, coordinator, scheduled, actor, reason, created_ms, ended_ms, report FROM drill_runs `

func scan(row state.Scanner) (r Run, err error) {
	var scenario, do string
	var report []byte
	if err := row.Scan(&r.ID, &r.Revision, &r.State, &scenario, &do, &r.Coordinator, &r.Scheduled, &r.Actor, &r.Reason,
		state.Millis(&r.CreateTime), state.Millis(&r.EndTime), &report); err != nil {
		return r, err
	}
	if err := json.Unmarshal([]byte(scenario), &r.Scenario); err != nil {
		return r, err
	}
	r.Name = Name(r.Scenario.Drill, r.ID)
	if len(report) > 0 {
		if err := json.Unmarshal(report, &r.Report); err != nil {
			return r, err
		}
	}
	return r, json.Unmarshal([]byte(do), &r.Duties)
}

func get(ctx context.Context, q state.Querier, id string) (Run, error) {
	r, err := scan(q.QueryRowContext(ctx, columns+`WHERE id = ?`, id))
	if found, err := state.Found(err); !found {
		if err == nil {
			err = fault.New(fault.NotFound, "no-run", "there is no run %.63q of a drill", id).Do("`csm system drill list --runs` shows them")
		}
		return r, err
	}
	return r, nil
}

// running returns the run in progress, or nil.
func running(ctx context.Context, q state.Querier) (*Run, error) {
	r, err := scan(q.QueryRowContext(ctx, columns+`WHERE state = 'running' LIMIT 1`))
	if found, err := state.Found(err); !found {
		return nil, err
	}
	return &r, nil
}

// list is every run, the oldest first.
func list(ctx context.Context, q state.Querier) ([]Run, error) {
	return state.Collect(ctx, q, scan, columns+`ORDER BY created_ms, id`)
}

func marks(ctx context.Context, q state.Querier) (map[string]map[uint32]bool, error) {
	out := map[string]map[uint32]bool{}
	_, err := state.Collect(ctx, q, func(row state.Scanner) (struct{}, error) {
		var writer string
		var number uint32
		err := row.Scan(&writer, &number)
		if out[writer] == nil {
			out[writer] = map[uint32]bool{}
		}
		out[writer][number] = true
		return struct{}{}, err
	}, `SELECT writer, number FROM drill_marks ORDER BY writer, number`)
	return out, err
}
