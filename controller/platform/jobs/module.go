package jobs

import (
	"fmt"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	// leaseDuration is how long a job belongs to a controller after its last renewal.
	leaseDuration = 15 * time.Second
	// maxInterruptions keeps a job that crashes its controller from crashing one after another for ever.
	maxInterruptions = 3
	// maxUnfinished and maxFinished apply to each tenant, and to the system.
	maxUnfinished = 100
	maxFinished   = 200
	keepFinished  = 7 * 24 * time.Hour
	// maxUnclaimed is how long a job waits for a controller that can run it.
	maxUnclaimed = 24 * time.Hour
)

// seq is the raft index that created the job. token is the index at which the current lease was granted.
const schema = `
CREATE TABLE jobs (
  seq INTEGER PRIMARY KEY,
  name TEXT NOT NULL UNIQUE,
  kind TEXT NOT NULL,
  tenant TEXT NOT NULL,
  target TEXT NOT NULL,
  title TEXT NOT NULL,
  exclusive INTEGER NOT NULL,
  state TEXT NOT NULL,
  cancelling INTEGER NOT NULL DEFAULT 0,
  done INTEGER NOT NULL DEFAULT 0,
  total INTEGER NOT NULL DEFAULT 0,
  step TEXT NOT NULL DEFAULT '',
  attempts INTEGER NOT NULL DEFAULT 0,
  interruptions INTEGER NOT NULL DEFAULT 0,
  controller TEXT NOT NULL DEFAULT '',
  token INTEGER NOT NULL DEFAULT 0,
  available_ms INTEGER NOT NULL,
  actor TEXT NOT NULL,
  reason TEXT NOT NULL,
  correlation TEXT NOT NULL,
  fault_code INTEGER NOT NULL DEFAULT 0,
  fault_reason TEXT NOT NULL DEFAULT '',
  fault_message TEXT NOT NULL DEFAULT '',
  fault_remedy TEXT NOT NULL DEFAULT '',
  create_ms INTEGER NOT NULL,
  update_ms INTEGER NOT NULL,
  end_ms INTEGER NOT NULL DEFAULT 0,
  revision INTEGER NOT NULL,
  params BLOB,
  checkpoint BLOB,
  result BLOB,
  principal BLOB
) STRICT;
CREATE INDEX jobs_tenant ON jobs (tenant, end_ms);
CREATE INDEX jobs_unfinished ON jobs (seq) WHERE end_ms = 0;
`

var (
	jobStarted   = events.Type{Name: "job.start", Severity: events.Info, Doc: "A job was started."}
	jobResumed   = events.Type{Name: "job.resume", Severity: events.Low, Doc: "A controller took over a job whose lease had expired."}
	jobFinished  = events.Type{Name: "job.finish", Severity: events.Info, Doc: "A job succeeded or was stopped."}
	jobFailed    = events.Type{Name: "job.fail", Severity: events.Medium, Doc: "A job failed."}
	jobCancelled = events.Type{Name: "job.cancel", Severity: events.Low, Doc: "A job was asked to stop."}
	jobRetried   = events.Type{Name: "job.retry", Severity: events.Info, Doc: "A failed or cancelled job was queued again."}
)

// Events returns the types of the audit events of jobs.
func Events() []events.Type {
	return []events.Type{jobStarted, jobResumed, jobFinished, jobFailed, jobCancelled, jobRetried}
}

// Module returns the table and the commands of jobs.
func Module() state.Module {
	return state.Module{
		Name:   "jobs",
		Redate: []string{state.Redate("jobs", "update_ms", "available_ms")},
		Migrations: []state.Migration{
			{Number: 950, SQL: schema},
		},
		Commands: func(r *state.Registry) {
			state.Handle(r, start)
			state.Handle(r, claim)
			state.Handle(r, update)
			state.Handle(r, finish)
			state.Handle(r, cancel)
			state.Handle(r, retry)
			state.Handle(r, sweep)
			r.Routine(&clusterv1.ClaimJob{}, &clusterv1.UpdateJob{}, &clusterv1.FinishJob{}, &clusterv1.SweepJobs{})
			r.Audit(&clusterv1.StartJob{}, jobStarted)
			r.Audit(&clusterv1.CancelJob{}, jobCancelled)
			r.Audit(&clusterv1.RetryJob{}, jobRetried)
		},
		TenantData: []state.TenantData{{Tables: "jobs", Readable: "Jobs, with their parameters, reasons and results",
			Kept: "ended jobs are pruned"}},
	}
}

func start(a *state.Apply, c *clusterv1.StartJob) (*clusterv1.JobLease, error) {
	id := fmt.Sprintf("%s-%d", c.Kind, a.Index)
	if err := resource.CheckID("job", id); err != nil {
		return nil, err
	}
	j := Job{Name: Collection(c.Tenant) + "/" + id, Kind: c.Kind, Tenant: c.Tenant, Target: c.Target}
	if err := admit(a, j, c.Exclusive); err != nil {
		return nil, err
	}
	_, err := a.Exec(`INSERT INTO jobs (seq, revision, available_ms, create_ms, update_ms, name, kind, tenant, target, title,
		exclusive, state, actor, reason, correlation, params, principal) VALUES (?1,?1,?2,?2,?2,?,?,?,?,?,?,?,?,?,?,?,?)`,
		int64(a.Index), a.Now.UnixMilli(), j.Name, c.Kind, c.Tenant, c.Target, c.Title, c.Exclusive, string(Queued),
		a.Envelope.Actor, a.Envelope.Reason, a.Envelope.CorrelationId, c.Params, c.Principal)
	if err != nil {
		return nil, err
	}
	a.Touch(state.Created, j.Name)
	a.Record(jobStarted.On(j.Name).With("title", c.Title).With("target", c.Target))
	if c.Controller == "" {
		return &clusterv1.JobLease{Job: j.Name}, nil
	}
	return grant(a, j, c.Controller)
}

// admit refuses a job if its tenant has too many unfinished ones, or if it is exclusive and has an unfinished twin.
func admit(a *state.Apply, j Job, exclusive bool) error {
	var count int
	var twin string
	err := a.QueryRow(`SELECT count(*), coalesce(max(name) FILTER (WHERE kind = ? AND target = ?), '') FROM jobs
		WHERE tenant = ? AND `+unfinished, j.Kind, j.Target, j.Tenant).Scan(&count, &twin)
	switch {
	case err != nil:
		return err
	case exclusive && twin != "":
		return fault.New(fault.Conflict, "job-running", "job %s is already doing this", resource.Last(twin)).
			Do("follow it with `csm job watch %s`", twin)
	case count >= maxUnfinished:
		return fault.New(fault.Exhausted, "too-many-jobs", "%s has %d unfinished jobs", Collection(j.Tenant), count).
			Do("wait for them, or cancel some with `csm job abort`")
	}
	return nil
}

// change sets columns of a job and advances its revision.
func change(a *state.Apply, name, set string, args ...any) error {
	_, err := a.Exec(`UPDATE jobs SET `+set+`, update_ms = ?, revision = ? WHERE name = ?`,
		append(args, a.Now.UnixMilli(), int64(a.Index), name)...)
	return err
}

// end gives a job a final state. The principal is dropped, because a retry brings its own.
func end(a *state.Apply, j Job, s State, f *clusterv1.Fault) error {
	err := change(a, j.Name, `state = ?, cancelling = 0, token = 0, principal = NULL, end_ms = ?,
		fault_code = ?, fault_reason = ?, fault_message = ?, fault_remedy = ?`,
		string(s), a.Now.UnixMilli(), f.GetCode(), f.GetReason(), f.GetMessage(), f.GetRemedy())
	if err != nil {
		return err
	}
	a.Touch(state.Updated, j.Name)
	e := jobFinished.On(j.Name).With("state", string(s))
	if s == Failed {
		e = jobFailed.On(j.Name).With("cause", f.GetReason())
	}
	a.RecordAlso(e.With("title", j.Title))
	return remove(a, `tenant = ? AND end_ms > 0 ORDER BY end_ms DESC, seq DESC LIMIT -1 OFFSET ?`, j.Tenant, maxFinished)
}

func remove(a *state.Apply, where string, args ...any) error {
	names, err := state.Collect(a.Context(), a.Querier(), state.Text, `SELECT name FROM jobs WHERE `+where, args...)
	if err != nil {
		return err
	}
	for _, name := range names {
		if _, err := a.Exec(`DELETE FROM jobs WHERE name = ?`, name); err != nil {
			return err
		}
		a.Touch(state.Deleted, name)
	}
	return nil
}

func cancel(a *state.Apply, c *clusterv1.CancelJob) (*clusterv1.Empty, error) {
	j, err := get(a.Context(), a.Querier(), c.Job)
	switch {
	case err != nil:
		return nil, err
	case j.State == Cancelled:
		return &clusterv1.Empty{}, nil
	case j.State.Finished():
		return nil, fault.New(fault.Conflict, "job-finished", "job %s has already %s", resource.Last(j.Name), j.State).
			Do("see its result with `csm job get %s`", j.Name)
	case j.claimable(a.Now):
		return &clusterv1.Empty{}, end(a, j, Cancelled, nil)
	}
	a.Touch(state.Updated, j.Name)
	return &clusterv1.Empty{}, change(a, j.Name, `cancelling = 1`)
}

func retry(a *state.Apply, c *clusterv1.RetryJob) (*clusterv1.Empty, error) {
	j, err := get(a.Context(), a.Querier(), c.Job)
	if err != nil {
		return nil, err
	}
	if j.State != Failed && j.State != Cancelled {
		return nil, fault.New(fault.Conflict, "job-not-failed", "job %s is in state %s", resource.Last(j.Name), j.State).
			Do("only failed and cancelled jobs can be retried")
	}
	var exclusive bool
	if err := a.QueryRow(`SELECT exclusive FROM jobs WHERE name = ?`, j.Name).Scan(&exclusive); err != nil {
		return nil, err
	}
	if err := admit(a, j, exclusive); err != nil {
		return nil, err
	}
	a.Touch(state.Updated, j.Name)
	return &clusterv1.Empty{}, change(a, j.Name, `state = ?, end_ms = 0, interruptions = 0, available_ms = ?,
		principal = ?, actor = ?, reason = ?, correlation = ?`,
		string(Queued), a.Now.UnixMilli(), c.Principal, a.Envelope.Actor, a.Envelope.Reason, a.Envelope.CorrelationId)
}

// sweepBatch keeps a sweep within the number of resources that one command may touch.
const sweepBatch = 1000

func sweep(a *state.Apply, c *clusterv1.SweepJobs) (*clusterv1.Empty, error) {
	waitingSince := a.SteadyNow().Add(-maxUnclaimed).UnixMilli()
	why := fault.New(fault.Unavailable, "job-unclaimed", "no controller was able to run the job for 24 hours").
		Do("check the controllers with `csm status`, then use `csm job retry`")
	if c.Restored {
		why = fault.New(fault.Unavailable, "job-restored", "the job was unfinished when the state was restored").
			Do("use `csm job retry` if it is still needed")
	}
	stuck, err := state.Collect(a.Context(), a.Querier(), scan,
		selectJobs+`WHERE `+unfinished+` AND (? OR available_ms < ?) ORDER BY seq LIMIT ?`, c.Restored, waitingSince, sweepBatch)
	if err != nil {
		return nil, err
	}
	for _, j := range stuck {
		if err := end(a, j, Failed, state.EncodeFault(why)); err != nil {
			return nil, err
		}
	}
	endedBefore := a.SteadyNow().Add(-keepFinished).UnixMilli()
	return &clusterv1.Empty{}, remove(a, `end_ms > 0 AND end_ms < ? ORDER BY seq LIMIT ?`, endedBefore, sweepBatch)
}
