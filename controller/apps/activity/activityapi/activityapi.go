// Package activityapi serves observations of the permissions in use, and the roles files that follow from them.
package activityapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/activity"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

// maxPeriod covers a monthly job.
const maxPeriod = 35 * 24 * time.Hour

// UsagePeriod is the body of a request to observe.
type UsagePeriod struct {
	Period string `json:"period" maxLength:"32" example:"24h" doc:"from now, at most 35d; 0s ends the running observation"`
}

// RolesProposal is a roles file with the permissions that were in use.
type RolesProposal struct {
	File string `json:"file" example:"roles: [{name: reader}]" doc:"YAML; its comments say what the observation has missed"`
}

type (
	getRequest struct {
		rest.ClusterPath
		rest.Read
	}
	observeRequest struct {
		rest.ClusterPath
		rest.Created
		Body UsagePeriod
	}
	proposeRequest struct {
		rest.ClusterPath
		rest.Created
	}
)

type api struct {
	env feature.Env
	db  *database.Service
}

// Feature returns the routes. They use the permissions of package databaseapi, and one more.
func Feature(env feature.Env, db *database.Service) feature.Feature {
	return feature.Feature{Events: activity.Events, Routes: api{env, db}.routes,
		Permissions: rest.Permissions{"database:observe": rest.SecurityOfficer | rest.Operator}}
}

func (s api) routes(a *rest.API) {
	operation := func(id, method, verb, summary string) huma.Operation {
		return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}/clusters/{cluster}/databaseUsage" + verb,
			Summary: summary, Tags: []string{"database roles"}}
	}
	rest.Handle(a, operation("getDatabaseUsage", http.MethodGet, "", "Get the permissions that roles were observed to use"), "database:get",
		func(ctx context.Context, in *getRequest) (*rest.One[activity.DatabaseUsage], error) {
			return s.usage(ctx, in.Name())
		})
	rest.Handle(a, operation("observeDatabaseUsage", http.MethodPost, ":observe", "Start an observation, or move its end"),
		"database:observe", s.observe)
	rest.Handle(a, operation("proposeDatabaseRoles", http.MethodPost, ":propose", "Propose a roles file from the observation"),
		"database:plan", s.propose)
	a.Dangerous(rest.Danger{Describe: describeObserve}, "observeDatabaseUsage")
}

func (s api) usage(ctx context.Context, cluster string) (*rest.One[activity.DatabaseUsage], error) {
	u, err := activity.ReadUsage(ctx, s.env.Store, cluster, s.env.Clock.Now())
	return &rest.One[activity.DatabaseUsage]{Body: u}, err
}

func (p UsagePeriod) parse() (time.Duration, error) {
	d, err := duration.Parse(p.Period)
	if err != nil || d != 0 && d < time.Minute || d > maxPeriod {
		return 0, fault.New(fault.Invalid, "bad-period", "%q is not a period between 1m and 35d", p.Period).
			Do("write it like 24h or 7d; 0s ends the observation")
	}
	return d, nil
}

func describeObserve(_ context.Context, c *rest.Call, p *plan.Plan) error {
	body := rest.BodyOf[UsagePeriod](c)
	period, err := body.parse()
	if p.Version = body.Period; period == 0 {
		p.Add("the nodes stop logging queries; the results stay")
		return err
	}
	p.Add("for %s, each node writes every query with its literals to its own audit log; a slow disk then slows queries", body.Period)
	p.Add("above max_log_size (16 GiB by default), Cassandra deletes its oldest audit files")
	p.Add("a running observation continues; the results of an ended one are deleted")
	return nil
}

func (s api) observe(ctx context.Context, in *observeRequest) (*rest.One[activity.DatabaseUsage], error) {
	period, err := in.Body.parse()
	if err != nil {
		return nil, err
	}
	if _, err := s.env.Log.Propose(ctx, state.Proposal{Actor: rest.Actor(ctx), Tenant: in.Tenant,
		Command: &clusterv1.ObserveUsage{Cluster: in.Name(), Seconds: uint32(period.Seconds())}}); err != nil {
		return nil, err
	}
	return s.usage(ctx, in.Name())
}

func (s api) propose(ctx context.Context, in *proposeRequest) (*rest.Body[RolesProposal], error) {
	u, err := s.usage(ctx, in.Name())
	if err != nil {
		return nil, err
	}
	file, err := activity.Propose(ctx, s.db, in.Name(), u.Body)
	return &rest.Body[RolesProposal]{Body: RolesProposal{File: file}}, err
}
