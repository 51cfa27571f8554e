// Package jobs runs long work as a replicated resource with progress, cancellation, retry and a checkpoint.
//
// A feature lists its kinds of jobs in Feature.Jobs and starts one with Env.Jobs.Start. One controller at a time holds
// a job's lease, and the state accepts progress and results only from that controller. If it dies, another one runs the
// job again from its last checkpoint. A job stops when the principal that started it loses the kind's permission.
package jobs

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// Kind is one kind of job.
type Kind struct {
	// Name is a lower-case word with dashes, such as "key-rotation". Job IDs begin with it.
	Name string
	// Permission is what the job's principal must hold on its target, for as long as the job runs.
	Permission string
	// Run does the work and returns a result for JSON, or nil. It must return soon after ctx ends. It may be called
	// again for the same job on any controller, so each step after the last checkpoint must be safe to repeat.
	// rest.Authorize works in ctx, unless the system started the job.
	Run func(ctx context.Context, run *Run) (result any, err error)
	// CanRun reports whether this controller has what the job needs, such as open keys. If nil, every controller has.
	CanRun func(Job) bool
}

// Request describes a job to start. The job gets the rights of the caller in the context.
type Request struct {
	Kind string
	// Tenant owns the job. It is empty for a job of the system.
	Tenant string
	// Target is the resource or collection that the job works on. Title says in a few words what the job does.
	Target, Title string
	// Params is stored as JSON of at most 16 KiB. It must hold no secret.
	Params any
	// Actor and Reason go into the audit log. Actor is used only outside a request.
	Actor, Reason string
	// Exclusive refuses the job while another one with the same kind and target is unfinished.
	Exclusive bool
	// Immediate starts the job on this controller without queueing.
	Immediate bool
}

// API gives a job the rights of its principal. *rest.API implements it.
type API interface {
	OnBehalfOf(ctx context.Context, who *rest.Principal, correlation, reason string) context.Context
}

// Options holds the dependencies of Jobs.
type Options struct {
	Controller string
	Store      *state.Store
	Log        state.Log
	Clock      clockwork.Clock
	Logger     *slog.Logger
	// Serves reports whether this controller may claim the jobs of a tenant. If nil, it may claim all.
	Serves func(tenant string) bool
}

// Jobs starts and reads jobs, and runs those that this controller holds.
type Jobs struct {
	Options
	kinds map[string]Kind
	api   API

	// life ends when the controller stops.
	life context.Context
	stop context.CancelCauseFunc
	work sync.WaitGroup

	mu sync.Mutex
	// active holds the names of the jobs that have a goroutine on this controller.
	active map[string]bool
}

// New returns a Jobs. Register and UseAPI must be called before any job starts.
func New(o Options) *Jobs {
	j := &Jobs{Options: o, kinds: map[string]Kind{}, active: map[string]bool{}}
	j.life, j.stop = context.WithCancelCause(context.Background())
	return j
}

// Register adds kinds of jobs.
func (j *Jobs) Register(kinds ...Kind) {
	for _, k := range kinds {
		j.kinds[k.Name] = k
	}
}

// UseAPI sets the API that decides what jobs may do.
func (j *Jobs) UseAPI(api API) { j.api = api }

// Start creates a job and returns it without waiting. started reports whether this call began an Immediate job, in
// which case Kind.Run is certain to be called. It is false when a request is repeated with its idempotency key.
func (j *Jobs) Start(ctx context.Context, r Request) (job Job, started bool, err error) {
	job, err = j.draft(ctx, r)
	if err != nil {
		return job, false, err
	}
	cmd := &clusterv1.StartJob{Kind: r.Kind, Tenant: r.Tenant, Target: r.Target, Title: job.Title, Params: job.params,
		Principal: job.principal, Exclusive: r.Exclusive}
	if r.Immediate {
		cmd.Controller = j.Controller
	}
	res, err := j.Log.Propose(ctx, state.Proposal{Command: cmd, Actor: job.Actor, Tenant: r.Tenant, Reason: r.Reason})
	lease, err := state.ReplyAs[*clusterv1.JobLease](res, err)
	if err != nil {
		return job, false, err
	}
	if job, err = j.Get(context.WithoutCancel(ctx), lease.Job); err != nil {
		return job, false, err
	}
	// The lease may have passed to another controller since a repeated request first ran.
	held := job.State == Running && job.token == lease.Token && job.Controller == j.Controller
	return job, held && j.launch(job, true), nil
}

// maxParams is the bound of StartJob.params.
const maxParams = 16 << 10

// draft checks a request and returns its job, still without a name.
func (j *Jobs) draft(ctx context.Context, r Request) (job Job, err error) {
	kind, ok := j.kinds[r.Kind]
	if !ok {
		return job, fmt.Errorf("jobs: no feature registers the kind %q", r.Kind)
	}
	who := rest.PrincipalOf(ctx)
	job = Job{Kind: r.Kind, Tenant: r.Tenant, Target: r.Target, Title: clip.Bytes(r.Title, maxText), State: Running, Attempts: 1,
		Controller: j.Controller, Actor: r.Actor, Reason: r.Reason}
	if who.Actor != "" {
		job.Actor = who.Actor
		if err := rest.Authorize(ctx, kind.Permission, r.Target); err != nil {
			return job, err
		}
	}
	if job.params, err = json.Marshal(r.Params); err != nil {
		return job, fmt.Errorf("encode the parameters of a %s job: %w", r.Kind, err)
	}
	if len(job.params) > maxParams {
		return job, fault.New(fault.Invalid, "too-large", "the job's parameters exceed 16 KiB").Do("split the request")
	}
	job.principal, err = EncodePrincipal(who)
	return job, err
}

// Do runs an Immediate job for a route that answers with the result. It waits for the job, and decodes its result or
// returns its fault. The job continues if ctx ends first.
func (j *Jobs) Do(ctx context.Context, r Request, result any) error {
	r.Immediate = true
	job, _, err := j.Start(ctx, r)
	if err != nil {
		return err
	}

	job, err = j.Wait(ctx, job.Name)
	switch {
	case err != nil:
		return err
	case job.State == Failed:
		return job.Fault
	case job.State == Cancelled:
		return fault.New(fault.Conflict, "job-cancelled", "job %s was cancelled", resource.Last(job.Name)).
			Do("continue it with `csm job retry %s`", job.Name)
	}
	return json.Unmarshal(job.Result, result)
}

// Wait returns a job once it has finished.
func (j *Jobs) Wait(ctx context.Context, name string) (Job, error) {
	changed := j.Store.Watch(name)
	defer changed.Close()
	for {
		job, err := j.Get(context.WithoutCancel(ctx), name)
		if err != nil || job.State.Finished() {
			return job, err
		}
		select {
		case <-changed.C():
		case <-ctx.Done():
			return job, fault.New(fault.Unknown, "job-continues", "job %s has not finished yet", resource.Last(name)).
				Do("follow it with `csm job watch %s`", name)
		}
	}
}

// Get returns a job by its full name.
func (j *Jobs) Get(ctx context.Context, name string) (Job, error) {
	return state.Read(ctx, j.Store, func(ctx context.Context, q state.Querier) (Job, error) { return get(ctx, q, name) })
}

// List returns the jobs of a tenant, of all tenants for "-", or of the system for "".
func (j *Jobs) List(ctx context.Context, tenant string) ([]Job, error) {
	return state.Read(ctx, j.Store, func(ctx context.Context, q state.Querier) ([]Job, error) {
		if tenant == "-" {
			return state.Collect(ctx, q, scan, selectJobs+`WHERE tenant <> ''`)
		}
		return state.Collect(ctx, q, scan, selectJobs+`WHERE tenant = ?`, tenant)
	})
}

// Unfinished returns all queued and running jobs, oldest first.
func (j *Jobs) Unfinished(ctx context.Context) ([]Job, error) {
	return state.Read(ctx, j.Store, listUnfinished)
}

// Cancel asks a job to stop. The caller needs the permission of the job's kind.
func (j *Jobs) Cancel(ctx context.Context, name string) (Job, error) {
	return j.control(ctx, name, state.Proposal{Command: &clusterv1.CancelJob{Job: name}})
}

// Retry queues a failed or cancelled job again. It continues from its checkpoint, with the rights of the caller.
func (j *Jobs) Retry(ctx context.Context, name string) (Job, error) {
	principal, err := EncodePrincipal(rest.PrincipalOf(ctx))
	if err != nil {
		return Job{}, err
	}
	return j.control(ctx, name, state.Proposal{Command: &clusterv1.RetryJob{Job: name, Principal: principal}})
}

func (j *Jobs) control(ctx context.Context, name string, p state.Proposal) (Job, error) {
	job, err := j.Get(ctx, name)
	if err != nil {
		return job, err
	}
	kind, ok := j.kinds[job.Kind]
	if !ok {
		return job, fault.New(fault.Unavailable, "unknown-job-kind", "%s does not know jobs of kind %s", j.Controller, job.Kind).
			Do("ask a controller of a newer release")
	}
	if err := rest.Authorize(ctx, kind.Permission, job.Target); err != nil {
		return job, err
	}
	p.Actor, p.Tenant = rest.Actor(ctx), job.Tenant
	if _, err := j.Log.Propose(ctx, p); err != nil {
		return job, err
	}
	return j.Get(ctx, name)
}

// FailUnfinished fails the unfinished jobs of a restored or recovered state. They may have ended after the state was
// saved, so only a person can tell whether to run them again.
func FailUnfinished(ctx context.Context, store state.Viewer, log state.Log, actor string) error {
	for {
		left, err := state.Read(ctx, store, listUnfinished)
		if err != nil || len(left) == 0 {
			return err
		}
		if _, err := log.Propose(ctx, state.Proposal{Command: &clusterv1.SweepJobs{Restored: true}, Actor: actor}); err != nil {
			return err
		}
	}
}
