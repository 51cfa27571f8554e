// Package reopeningapi records reopenings on the leader, reports their notices, and lets a person dismiss them.
package reopeningapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/protection/reopening"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const permission = "protection:dismiss"

type service struct {
	env feature.Env
	// pending holds the commands that each cluster needs, which take the reports of all its nodes.
	pending *watched.Summary[*clusterv1.RecordReopening]
}

// Feature returns the route, the conditions and the loop of reopenings.
func Feature(env feature.Env) feature.Feature {
	s := service{env, &watched.Summary[*clusterv1.RecordReopening]{Store: env.Store}}
	return feature.Feature{Permissions: rest.Permissions{permission: rest.SecurityOfficer | rest.Operator}, Events: reopening.Events,
		Routes: s.routes, Diagnose: s.notices,
		Loops: []feature.Loop{{Name: "record reopenings", AfterRestore: feature.Local, Leader: true, Every: 5 * time.Second, Sparing: true,
			Run: s.record}}}
}

func (s service) record(ctx context.Context) error {
	clusters, err := state.Select(ctx, s.env.Store, state.Text, `SELECT cluster FROM protections ORDER BY cluster`)
	if err != nil {
		return fmt.Errorf("list the protected clusters: %w", err)
	}

	now := s.env.Clock.Now()
	commands, err := s.pending.Collect(clusters, now, func(cluster string) ([]*clusterv1.RecordReopening, time.Time, error) {
		found, err := state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) ([]*clusterv1.RecordReopening, error) {
			return reopening.Detect(ctx, q, cluster, now)
		})
		return found, now.Add(10 * time.Minute), err
	})

	for _, c := range commands {
		_, problem := s.env.Log.Propose(ctx, state.Proposal{Command: c, Actor: "system", Tenant: resource.Segment(c.Cluster, "tenants")})
		err = errors.Join(err, problem)
	}
	return err
}

func (s service) notices(ctx context.Context) ([]health.Condition, error) {
	all, err := state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) ([]reopening.Reopening, error) {
		return reopening.Read(ctx, q, "")
	})
	return reopening.Notices(all), err
}

// Dismissal is the answer of dismissReopenings.
type Dismissal struct {
	Cluster string `json:"cluster"`
	Notice  string `json:"notice,omitempty" doc:"the message that was dismissed; absent if there was none"`
}

func (s service) routes(a *rest.API) {
	rest.Handle(a, huma.Operation{OperationID: "dismissReopenings", Method: http.MethodPost, Tags: []string{"protections"},
		Path:    "/v1/tenants/{tenant}/clusters/{cluster}:dismissReopenings",
		Summary: "Dismiss the notice that a cluster ran without required protections"}, permission,
		func(ctx context.Context, in *struct {
			rest.ClusterPath
			rest.Created
			Body rest.Why
		}) (*rest.Body[Dismissal], error) {
			d, err := s.dismiss(ctx, in.Name(), in.Body.Reason)
			if err != nil {
				return nil, err
			}
			return &rest.Body[Dismissal]{Body: d}, nil
		})
}

func (s service) dismiss(ctx context.Context, cluster, reason string) (Dismissal, error) {
	d := Dismissal{Cluster: cluster}
	if reason == "" {
		return d, fault.NoReason()
	}

	notices, err := s.notices(ctx)
	if err != nil {
		return d, err
	}
	for _, c := range notices {
		if c.Resource == cluster {
			d.Notice = c.Message
		}
	}

	_, err = s.env.Log.Propose(ctx, state.Proposal{Command: &clusterv1.DismissReopenings{Cluster: cluster}, Actor: rest.Actor(ctx),
		Reason: reason, Tenant: resource.Segment(cluster, "tenants")})
	return d, rest.Effect(err)
}
