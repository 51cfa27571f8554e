// Package restoreapi serves the review of a restored system, and refuses the requests that a hold or a rehearsal forbids.
package restoreapi

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/ops/restore"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/restored"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
)

type api struct {
	restore.Service
	refused []string
	held    *watched.Value[bool]
}

var heldDesc = feature.Desc("csm_restore_held", "1 while a restored system waits for csm backup resume.")

// Feature returns the routes, the loop, the condition and the metric. refused holds the IDs of the operations that a hold refuses.
func Feature(service restore.Service, refused []string) feature.Feature {
	s := api{Service: service, refused: refused, held: &watched.Value[bool]{}}
	return feature.Feature{
		Permissions: rest.Permissions{"restore:get": rest.Readers, "restore:resume": rest.AdministratorOnly},
		Events:      restore.Events, Routes: s.routes, Conditions: s.conditions,
		Loops: []feature.Loop{{Name: "settle a restored state", AfterRestore: feature.Local, Leader: true, Every: time.Second,
			Run: s.Settle}},
		Metrics: []feature.Metrics{{Descs: []*prometheus.Desc{heldDesc}, Collect: func(ctx context.Context, to chan<- prometheus.Metric) error {
			held, err := restored.IsHeld(ctx, s.Store)
			if err == nil {
				feature.Gauge(to, heldDesc, float64(state.Flag(held)))
			}
			return err
		}}},
	}
}

func (s api) routes(a *rest.API) {
	a.Intercept(s.admit)
	tags := []string{"backups"}
	rest.Handle(a, huma.Operation{OperationID: "getRestore", Method: http.MethodGet, Path: "/v1/" + restore.Name, Tags: tags,
		Summary: "Compare a restored system with its nodes, rings and stores"}, "restore:get",
		func(ctx context.Context, _ *struct{ rest.Read }) (*rest.Body[restore.RestoreReport], error) {
			return s.report(ctx)
		})
	rest.Handle(a, huma.Operation{OperationID: "resumeRestore", Method: http.MethodPost, Path: "/v1/" + restore.Name + ":resume",
		Tags: tags, Summary: "Let a restored system follow its rings and continue its work"}, "restore:resume",
		func(ctx context.Context, _ *struct{ rest.Created }) (*rest.Body[restore.RestoreReport], error) {
			if err := s.Resume(ctx, rest.Actor(ctx)); err != nil {
				return nil, err
			}
			return s.report(ctx)
		})
	a.Dangerous(rest.Danger{Grave: true, Describe: s.describe}, "resumeRestore")
}

func (s api) report(ctx context.Context) (*rest.Body[restore.RestoreReport], error) {
	r, err := s.Report(ctx)
	return &rest.Body[restore.RestoreReport]{Body: r}, err
}

// describe makes the report the plan, so the person who confirms has seen it.
func (s api) describe(ctx context.Context, _ *rest.Call, p *plan.Plan) error {
	r, err := s.Report(ctx)
	for _, f := range slices.Concat(r.Differences, r.Unfinished) {
		p.Add("%s; %s", f.Message, f.Next)
	}
	if len(r.Waiting) > 0 {
		p.Add("this work starts again: %s", strings.Join(r.Waiting, "; "))
	}
	p.Add("changes that the restore has not repeated stay undone until you do; `csm backup review` lists them")
	p.Version = r.Version
	return err
}

func (s api) conditions(ctx context.Context) ([]health.Condition, error) {
	status, err := state.Read(ctx, s.Store, restored.Read)
	if err != nil || status.Index == 0 || s.Rehearsal {
		return nil, err
	}
	if !status.Held {
		return s.BlockedRings(ctx, status)
	}
	return []health.Condition{restore.HeldCondition("system", status,
		"the system was restored from "+status.Source+"; unfinished work waits for a review")}, nil
}
