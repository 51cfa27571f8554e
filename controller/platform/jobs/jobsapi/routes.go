package jobsapi

import (
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// JobPath is the last segment of a job's path.
type JobPath struct {
	Job string `path:"job" maxLength:"63" example:"backup-1842"`
}

// The inputs of the routes, for jobs of the system and of a tenant.
type (
	systemList struct{ rest.List }
	tenantList struct {
		rest.TenantPath
		rest.List
	}
	systemRead struct {
		JobPath
		rest.Read
	}
	tenantRead struct {
		rest.TenantPath
		JobPath
		rest.Read
	}
	systemWrite struct {
		JobPath
		rest.Created
	}
	tenantWrite struct {
		rest.TenantPath
		JobPath
		rest.Created
	}
)

func (p JobPath) name(tenant string) string { return jobs.Collection(tenant) + "/" + p.Job }

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: path, Summary: summary, Tags: []string{"jobs"}}
}

const (
	systemJobs = "/v1/system/jobs"
	tenantJobs = "/v1/tenants/{tenant}/jobs"
)

func (s api) routes() {
	s.Kind("jobs", func(ctx context.Context, name string) (any, error) {
		j, err := s.jobs.Get(ctx, name)
		return JobOf(j), err
	})
	op := operation("listSystemJobs", http.MethodGet, systemJobs, "List the jobs of the system; filter by kind or state")
	rest.Handle(s.API, s.Watchable(op), "job:list", func(ctx context.Context, in *systemList) (*rest.PageOutput[Job], error) {
		return s.list(ctx, "", in.List)
	})
	op = rest.Filtered(operation("listJobs", http.MethodGet, tenantJobs, "List the jobs of a tenant; filter by kind or state"))
	rest.Handle(s.API, s.Watchable(op), "job:list", func(ctx context.Context, in *tenantList) (*rest.PageOutput[Job], error) {
		return s.list(ctx, in.Tenant, in.List)
	})
	op = operation("getSystemJob", http.MethodGet, systemJobs+"/{job}", "Get a job of the system")
	rest.Handle(s.API, op, "job:get", func(ctx context.Context, in *systemRead) (*rest.One[Job], error) {
		return One(s.jobs.Get(ctx, in.name("")))
	})
	op = operation("getJob", http.MethodGet, tenantJobs+"/{job}", "Get a job of a tenant")
	rest.Handle(s.API, op, "job:get", func(ctx context.Context, in *tenantRead) (*rest.One[Job], error) {
		return One(s.jobs.Get(ctx, in.name(in.Tenant)))
	})
	s.verb("cancel", "job:cancel", "Ask a job to stop; what it has done stays", s.jobs.Cancel)
	s.verb("retry", "job:retry", "Continue a failed or cancelled job from its checkpoint, with your rights", s.jobs.Retry)
}

func (s api) verb(verb, permission, summary string, do func(context.Context, string) (jobs.Job, error)) {
	op := operation(verb+"SystemJob", http.MethodPost, systemJobs+"/{job}:"+verb, summary)
	rest.Handle(s.API, op, permission, func(ctx context.Context, in *systemWrite) (*rest.One[Job], error) {
		return One(do(ctx, in.name("")))
	})
	op = operation(verb+"Job", http.MethodPost, tenantJobs+"/{job}:"+verb, summary)
	rest.Handle(s.API, op, permission, func(ctx context.Context, in *tenantWrite) (*rest.One[Job], error) {
		return One(do(ctx, in.name(in.Tenant)))
	})
}

var states = []jobs.State{jobs.Queued, jobs.Running, jobs.Succeeded, jobs.Failed, jobs.Cancelled}

func (s api) list(ctx context.Context, tenant string, l rest.List) (*rest.PageOutput[Job], error) {
	if l.OrderBy != "" && l.OrderBy != "name" {
		return nil, fault.New(fault.Invalid, "bad-order", "jobs are listed by name").Do("leave orderBy out")
	}
	all, err := s.jobs.List(ctx, tenant)
	if err != nil {
		return nil, err
	}
	err = rest.ApplyFilter(l.Filter, "kind=, state=", func(t rest.Term) (bool, error) {
		if t.Field == "state" && !slices.Contains(states, jobs.State(t.Value)) {
			return false, fault.New(fault.Invalid, "bad-state", "%.40q is not a state of jobs", t.Value).
				Do("use queued, running, succeeded, failed or cancelled")
		}
		all = slices.DeleteFunc(all, func(j jobs.Job) bool {
			return t.Field == "kind" && j.Kind != t.Value || t.Field == "state" && string(j.State) != t.Value
		})
		return t.Op == "=" && (t.Field == "kind" || t.Field == "state"), nil
	})
	return rest.Listed(ctx, s.API, l, all, err, JobOf, func(j jobs.Job) string { return j.Name })
}
