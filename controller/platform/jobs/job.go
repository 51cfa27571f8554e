package jobs

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// State is where a job is in its life.
type State string

// The states. The last three are final, until the job is retried.
const (
	Queued    State = "queued"
	Running   State = "running"
	Succeeded State = "succeeded"
	Failed    State = "failed"
	Cancelled State = "cancelled"
)

// Finished reports whether the state is final.
func (s State) Finished() bool { return s != Queued && s != Running }

// Progress is how far a job is. Total is 0 if it is unknown.
type Progress struct {
	Done, Total int64
	Step        string
}

// Job is the record of one job.
type Job struct {
	// Name is system/jobs/ID or tenants/T/jobs/ID.
	Name                        string
	Kind, Tenant, Target, Title string
	State                       State
	// Cancelling is set from a request to cancel until the job has stopped.
	Cancelling bool
	Progress   Progress
	// Attempts counts the leases that were granted. Controller held the last one.
	Attempts   int
	Controller string
	// Actor and Reason are those of the request that started or last retried the job.
	Actor, Reason string
	// Result is set in state Succeeded, and Fault in state Failed.
	Result json.RawMessage
	Fault  *fault.Error

	CreateTime, UpdateTime, EndTime time.Time
	Revision                        uint64

	params, checkpoint, principal []byte
	correlation                   string
	token                         uint64
	// available is when another controller may claim the job: the end of the lease, or when the job was queued.
	available     time.Time
	interruptions int
}

// Params decodes the parameters that the job was started with.
func (j Job) Params(into any) error {
	if err := json.Unmarshal(j.params, into); err != nil {
		return fmt.Errorf("decode the parameters of job %s: %w", j.Name, err)
	}
	return nil
}

// claimable reports whether a controller may take the job now.
func (j Job) claimable(now time.Time) bool {
	return j.State == Queued || j.State == Running && now.After(j.available)
}

// Collection returns the name of a tenant's jobs, or of the system's if tenant is empty.
func Collection(tenant string) string {
	if tenant == "" {
		return "system/jobs"
	}
	return resource.Tenant(tenant) + "/jobs"
}

const selectJobs = `SELECT name, kind, tenant, target, title, state, cancelling, done, total, step, attempts, interruptions,
	controller, token, available_ms, actor, reason, correlation, params, checkpoint, principal, result,
	fault_code, fault_reason, fault_message, fault_remedy, create_ms, update_ms, end_ms, revision FROM jobs `

// unfinished is spelled as in the index jobs_unfinished, so that SQLite uses it.
const unfinished = `end_ms = 0`

func scan(row state.Scanner) (Job, error) {
	var (
		j                                  Job
		f                                  fault.Error
		result                             []byte
		available, created, updated, ended int64
	)
	err := row.Scan(&j.Name, &j.Kind, &j.Tenant, &j.Target, &j.Title, &j.State, &j.Cancelling, &j.Progress.Done,
		&j.Progress.Total, &j.Progress.Step, &j.Attempts, &j.interruptions, &j.Controller, &j.token, &available, &j.Actor,
		&j.Reason, &j.correlation, &j.params, &j.checkpoint, &j.principal, &result,
		&f.Code, &f.Reason, &f.Message, &f.Remedy, &created, &updated, &ended, &j.Revision)
	j.Result, j.available = result, state.Time(available)
	j.CreateTime, j.UpdateTime, j.EndTime = state.Time(created), state.Time(updated), state.Time(ended)
	if j.State == Failed {
		j.Fault = &f
	}
	return j, err
}

func get(ctx context.Context, q state.Querier, name string) (Job, error) {
	j, err := scan(q.QueryRowContext(ctx, selectJobs+`WHERE name = ?`, name))
	found, err := state.Found(err)
	if err == nil && !found {
		err = fault.New(fault.NotFound, "no-job", "there is no job %.200q", name).
			Do("list the jobs with `csm job list`; finished jobs are deleted after 7 days")
	}
	return j, err
}

func listUnfinished(ctx context.Context, q state.Querier) ([]Job, error) {
	return state.Collect(ctx, q, scan, selectJobs+`WHERE `+unfinished+` ORDER BY seq`)
}

// Count is the number of jobs of one kind in one state.
type Count struct {
	Kind  string
	State State
	Jobs  int
}

// Counts counts all jobs.
func (j *Jobs) Counts(ctx context.Context) ([]Count, error) {
	scan := func(row state.Scanner) (c Count, err error) {
		err = row.Scan(&c.Kind, &c.State, &c.Jobs)
		return c, err
	}
	return state.Select(ctx, j.Store, scan, `SELECT kind, state, count(*) FROM jobs GROUP BY kind, state`)
}
