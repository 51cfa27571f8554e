package jobs

import (
	"context"
	"errors"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/panics"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const (
	// tick is how often a controller looks for jobs to claim, and how often a running job saves its progress.
	tick = time.Second
	// renewAfter leaves time for an election before the lease expires.
	renewAfter = leaseDuration / 3
	// maxActive is how many jobs a controller runs before it leaves queued ones to others.
	maxActive = 4
	// system is the actor of the commands that maintain jobs.
	system = "system"
)

// The causes for which a job's context ends, besides a lost permission.
var (
	errCancelled = errors.New("the job was cancelled")
	errStopping  = errors.New("the controller is stopping")
	errLeaseLost = errors.New("the job's lease was lost")
)

// Work claims and runs jobs until ctx ends. It then stops them and hands them back to the queue.
func (j *Jobs) Work(ctx context.Context) error {
	ticker := j.Clock.NewTicker(tick)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.Chan():
			if err := j.Claim(ctx); err != nil && ctx.Err() == nil {
				j.Logger.Debug("failed to claim a job; will retry", "error", err)
			}
		case <-ctx.Done():
			j.mu.Lock() // so that launch adds no work after Wait has begun
			j.stop(errStopping)
			j.mu.Unlock()
			j.work.Wait()
			return nil
		}
	}
}

// Claim starts the waiting jobs that this controller can run, oldest first.
func (j *Jobs) Claim(ctx context.Context) error {
	all, err := j.Unfinished(ctx)
	if err != nil {
		return err
	}
	for _, job := range all {
		if !job.claimable(j.Clock.Now()) || !j.canRun(job) {
			continue
		}
		lease, err := state.Reply[*clusterv1.JobLease](ctx, j.Log, state.Proposal{Actor: system, Tenant: job.Tenant,
			Command: &clusterv1.ClaimJob{Job: job.Name, Controller: j.Controller}})
		if err != nil {
			return err
		}
		if job, err = j.Get(ctx, job.Name); err != nil {
			return err
		}
		if lease.Token != 0 && lease.Token == job.token {
			j.launch(job, false)
		}
	}
	return nil
}

func (j *Jobs) canRun(job Job) bool {
	j.mu.Lock()
	free := len(j.active) < maxActive && !j.active[job.Name]
	j.mu.Unlock()
	kind, known := j.kinds[job.Kind]
	return free && known && (j.Serves == nil || j.Serves(job.Tenant)) && (kind.CanRun == nil || kind.CanRun(job))
}

// launch runs a job whose lease this controller holds. It returns false if the job is active here already, or if the
// controller is stopping. authorized says that the principal's permission has just been checked.
func (j *Jobs) launch(job Job, authorized bool) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.life.Err() != nil || j.active[job.Name] {
		return false
	}
	j.active[job.Name] = true
	run := &Run{Job: job, jobs: j, progress: job.Progress, saved: job.Progress, renewed: j.Clock.Now()}
	j.work.Go(func() {
		j.execute(run, authorized)
		j.mu.Lock()
		defer j.mu.Unlock()
		delete(j.active, job.Name)
	})
	return true
}

func (j *Jobs) execute(run *Run, authorized bool) {
	ctx, stop := context.WithCancelCause(j.life)
	var result []byte
	err := panics.Catch(j.Logger, "job "+run.Kind, func() (err error) {
		result, err = j.attempt(ctx, stop, run, authorized)
		return err
	})
	cause := context.Cause(ctx)
	stop(nil)
	next, why := outcome(err, cause)
	if next == Failed {
		j.Logger.Error("job failed", "job", run.Name, "kind", run.Kind, "error", errors.Join(cause, err))
	}
	j.record(run, next, result, why)
}

// attempt calls the job's function beside a supervisor, which may end ctx through stop.
func (j *Jobs) attempt(ctx context.Context, stop context.CancelCauseFunc, run *Run, authorized bool) ([]byte, error) {
	ctx, err := j.onBehalfOf(ctx, run.Job)
	if err == nil && !authorized {
		err = j.authorize(ctx, run.Job)
	}
	if err != nil {
		return nil, err
	}
	ticker := j.Clock.NewTicker(tick)
	defer ticker.Stop()
	supervise := func() error { return j.supervise(ctx, run, ticker.Chan()) }
	j.work.Go(func() { stop(panics.Catch(j.Logger, "supervise job "+run.Kind, supervise)) })
	return run.call(ctx)
}

// outcome returns the state in which an attempt leaves its job. err is what the attempt returned, and cause is why its
// context ended, if it did. Work that was completed counts even if a request to stop came first.
func outcome(err, cause error) (State, *fault.Error) {
	switch {
	case err == nil:
		return Succeeded, nil
	case errors.Is(cause, errCancelled):
		return Cancelled, nil
	case errors.Is(cause, errStopping), errors.Is(cause, errLeaseLost), fault.HasReason(err, leaseLost):
		return Queued, nil
	case cause != nil:
		return Failed, fault.From(cause)
	}
	return Failed, fault.From(err)
}

// record saves the end of an attempt. If that fails, the lease expires and the job runs again.
func (j *Jobs) record(run *Run, next State, result []byte, why *fault.Error) {
	progress, timeout := run.latest(), leaseDuration
	if next == Succeeded {
		progress.Done, progress.Step = max(progress.Done, progress.Total), ""
	}
	if j.life.Err() != nil {
		timeout = tick // do not hold up a shutdown without a quorum
	}
	cmd := &clusterv1.FinishJob{Lease: run.Lease(), State: string(next), Progress: progress.proto(), Result: result,
		Fault: state.EncodeFault(why)}
	p := state.Proposal{Command: cmd, Actor: system, Tenant: run.Tenant, CorrelationID: run.correlation, Timeout: timeout}
	if _, err := j.Log.Propose(context.WithoutCancel(j.life), p); err != nil {
		j.Logger.Warn("failed to record the end of a job", "job", run.Name, "state", next, "error", err)
	}
}

// onBehalfOf returns a context with the rights of the job's principal.
func (j *Jobs) onBehalfOf(ctx context.Context, job Job) (context.Context, error) {
	if len(job.principal) == 0 {
		return ctx, nil
	}
	who, err := DecodePrincipal(job.principal)
	if err != nil {
		return ctx, err
	}
	return j.api.OnBehalfOf(ctx, who, job.correlation, job.Reason), nil
}

func (j *Jobs) authorize(ctx context.Context, job Job) error {
	if len(job.principal) == 0 {
		return nil
	}
	return rest.Authorize(ctx, j.kinds[job.Kind].Permission, job.Target)
}

// supervise renews a job's lease and saves its progress. It returns the cause for which the job must stop.
func (j *Jobs) supervise(ctx context.Context, run *Run, ticks <-chan time.Time) error {
	changed := j.Store.Watch(run.Name, rest.AccessChanged)
	defer changed.Close()
	for {
		if cause := j.mustStop(ctx, run); cause != nil {
			return cause
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed.C():
		case <-ticks:
			if age, unsaved := run.leaseStatus(); unsaved || age >= renewAfter {
				if err := run.renew(ctx, nil); err != nil && ctx.Err() == nil {
					j.Logger.Warn("failed to renew the lease of a job", "job", run.Name, "error", err)
				}
			}
		}
	}
}

func (j *Jobs) mustStop(ctx context.Context, run *Run) error {
	if age, _ := run.leaseStatus(); age >= leaseDuration {
		return errLeaseLost
	}
	job, err := j.Get(ctx, run.Name)
	switch {
	case fault.Is(err, fault.NotFound), err == nil && job.token != run.token:
		return errLeaseLost
	case err == nil && job.Cancelling:
		return errCancelled
	}
	if err := j.authorize(ctx, run.Job); fault.Is(err, fault.Refused) || fault.Is(err, fault.Unauthenticated) {
		return err
	}
	return nil // a read that failed is repeated at the next tick
}

// Sweep deletes old finished jobs and fails those that no controller has claimed for a day.
func (j *Jobs) Sweep(ctx context.Context) error {
	now := j.Clock.Now()
	due, err := state.Read(ctx, j.Store, func(ctx context.Context, q state.Querier) (due bool, err error) {
		err = q.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM jobs WHERE iif(end_ms = 0, available_ms < ?, end_ms < ?))`,
			now.Add(-maxUnclaimed).UnixMilli(), now.Add(-keepFinished).UnixMilli()).Scan(&due)
		return due, err
	})
	if err == nil && due {
		_, err = j.Log.Propose(ctx, state.Proposal{Command: &clusterv1.SweepJobs{}, Actor: system})
	}
	return err
}
