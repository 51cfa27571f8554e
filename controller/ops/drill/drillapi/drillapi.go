// Package drillapi serves drills over REST.
package drillapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/ops/drill"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Deps are the packages behind the routes.
type Deps struct {
	Drills *drill.Drills
	// Member is this controller's part in drills.
	Member *drill.Member
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes, metrics and background loops for drills.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Conditions: d.Drills.Findings,
		Permissions: permissions, Routes: d.routes, Peers: d.servePeers, Metrics: []feature.Metrics{d.metrics()}, Loops: []feature.Loop{
			{Name: "run drills", AfterRestore: feature.Live, Run: d.Drills.Coordinate},
			{Name: "run scheduled drills", AfterRestore: feature.Live, Leader: true, Every: time.Minute, Run: d.Drills.RunDue},
			{Name: "end drills whose controller was lost", AfterRestore: feature.Live, Every: 3 * time.Second, Run: d.Drills.Tidy},
		}}
}

func (d Deps) servePeers(r grpc.ServiceRegistrar) { clusterv1.RegisterDrillServiceServer(r, d.Member) }

// Drill is one kind of drill.
type Drill struct {
	drill.Kind
	Name     string          `json:"name"`
	Last     *DrillRun       `json:"lastRun,omitempty"`
	Schedule *drill.Schedule `json:"schedule,omitempty"`
}

// DrillRun is one run of a drill.
type DrillRun struct {
	drill.Run
	ETag string `json:"etag"`
}

func runOf(r drill.Run) DrillRun { return DrillRun{r, rest.Etag(r.Revision)} }

func one(r drill.Run, err error) (*rest.One[DrillRun], error) {
	out := runOf(r)
	return &rest.One[DrillRun]{ETag: out.ETag, Body: out}, err
}

// DrillRequest is the request body that configures a run.
type DrillRequest struct {
	Controller string `json:"controller,omitempty" maxLength:"63" doc:"that fails; default: the leader"`
	Region     string `json:"region,omitempty" maxLength:"128" doc:"that fails"`
	Token      string `json:"token,omitempty" maxLength:"127" doc:"HSM token that is lost, CONTROLLER.TOKEN"`
	For        string `json:"for,omitempty" maxLength:"16" doc:"how long it fails, 1s to 1m"`
	Delay      string `json:"delay,omitempty" maxLength:"16" doc:"slow-link: how late each message comes, up to 500ms"`
	HandOver   bool   `json:"handOver,omitempty" doc:"leader-lost: the leader only hands over"`
}

func (w DrillRequest) scenario(name string) (drill.Scenario, error) {
	d, err := rest.Span("for", w.For)
	if err != nil {
		return drill.Scenario{}, err
	}
	delay, err := rest.Span("delay", w.Delay)
	return drill.Scenario{Drill: name, Controller: w.Controller, Region: w.Region, Token: w.Token, FaultMs: d.Milliseconds(),
		DelayMs: delay.Milliseconds(), HandOver: w.HandOver}, err
}

const base = "/v1/system/drills"

// Path holds the path parameters for a kind of drill.
type Path struct {
	Drill string `path:"drill" maxLength:"32"`
}

// RunPath holds the path parameters for a run.
type RunPath struct {
	Path
	Run string `path:"run" maxLength:"63"`
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	tags := []string{"drills"}
	s.Kind("runs", func(ctx context.Context, name string) (any, error) {
		r, err := s.Drills.Get(ctx, resource.Last(name))
		return runOf(r), err
	})
	rest.Handle(s.API, huma.Operation{OperationID: "listDrills", Method: http.MethodGet, Path: base, Tags: tags,
		Summary: "List the drills, each with its last run"}, "drill:list",
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[Drill], error) {
			if err := rest.PlainList(in.List, "drills"); err != nil {
				return nil, err
			}
			planned, runs, err := s.Drills.Overview(ctx)
			return rest.Listed(ctx, s.API, in.List, drill.Kinds, err, func(k drill.Kind) Drill {
				d := Drill{Kind: k, Name: "system/drills/" + k.Name}
				if r := drill.Newest(runs, k.Name); r != nil {
					last := runOf(*r)
					d.Last = &last
				}
				for _, x := range planned {
					if x.Scenario.Drill == k.Name {
						d.Schedule = &x
					}
				}
				return d
			}, func(k drill.Kind) string { return k.Name })
		})
	rest.Handle(s.API, s.Watchable(huma.Operation{OperationID: "listDrillRuns", Method: http.MethodGet,
		Path: base + "/{drill}/runs", Tags: tags,
		Summary: "List the runs of a drill, or with - of all drills"}), "drillRun:list",
		func(ctx context.Context, in *struct {
			Path
			rest.List
		}) (*rest.PageOutput[DrillRun], error) {
			if err := rest.PlainList(in.List, "runs"); err != nil {
				return nil, err
			}
			runs, err := s.Drills.List(ctx)
			var of []drill.Run
			for _, r := range runs {
				if in.Drill == "-" || r.Scenario.Drill == in.Drill {
					of = append(of, r)
				}
			}
			return rest.Listed(ctx, s.API, in.List, of, err, runOf, func(r drill.Run) string { return r.ID })
		})
	rest.Handle(s.API, huma.Operation{OperationID: "getDrillRun", Method: http.MethodGet, Path: base + "/{drill}/runs/{run}",
		Tags: tags, Summary: "Get a run of a drill with its report"}, "drillRun:get",
		func(ctx context.Context, in *struct {
			RunPath
			rest.Read
		}) (*rest.One[DrillRun], error) {
			return one(s.Drills.Get(ctx, in.Run))
		})
	s.changes(tags)
}

func (s *api) changes(tags []string) {
	rest.Handle(s.API, rest.WorksWithoutQuorum(huma.Operation{OperationID: "planDrillRun", Method: http.MethodPost,
		Path: base + "/{drill}/runs:plan", Tags: tags,
		Summary: "Show what a drill would do, and what blocks it; nothing is changed or stored"}), "drillRun:plan",
		func(ctx context.Context, in *struct {
			Path
			Body DrillRequest
		}) (*rest.Body[drill.DrillPlan], error) {
			scenario, err := in.Body.scenario(in.Drill)
			if err != nil {
				return nil, err
			}
			p, err := s.Drills.Plan(ctx, scenario)
			return &rest.Body[drill.DrillPlan]{Body: p}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "startDrillRun", Method: http.MethodPost, Path: base + "/{drill}/runs",
		Tags: tags, DefaultStatus: http.StatusAccepted,
		Summary: "Run a planned drill, whose fault the controllers simulate; refused as stale when the plan is outdated"}, "drillRun:start",
		func(ctx context.Context, in *struct {
			Path
			rest.Created
			Body struct {
				DrillRequest
				PlanHash string `json:"planHash" minLength:"64" maxLength:"64" doc:"of runs:plan"`
				Reason   string `json:"reason" minLength:"1" maxLength:"1024"`
			}
		}) (*rest.One[DrillRun], error) {
			scenario, err := in.Body.scenario(in.Drill)
			if err != nil {
				return nil, err
			}
			r, err := s.Drills.Start(ctx, scenario, in.Body.PlanHash, in.Body.Reason, rest.Actor(ctx))
			if errors.Is(err, state.ErrTried) {
				return &rest.One[DrillRun]{}, nil
			}
			return one(r, err)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "scheduleDrill", Method: http.MethodPost, Path: base + "/{drill}:schedule",
		Tags: tags, DefaultStatus: http.StatusNoContent,
		Summary: "Run a harmless drill again and again, or never again"}, "drill:schedule",
		func(ctx context.Context, in *struct {
			Path
			rest.Created
			Body struct {
				DrillRequest
				Every  string `json:"every,omitempty" maxLength:"16" doc:"time between two runs, 1h to 366d; without it the drill runs no more"`
				Reason string `json:"reason" minLength:"1" maxLength:"1024"`
			}
		}) (*struct{}, error) {
			scenario, err := in.Body.scenario(in.Drill)
			if err != nil {
				return nil, err
			}
			every, err := rest.Span("every", in.Body.Every)
			if err != nil {
				return nil, err
			}
			return nil, rest.Effect(s.Drills.Schedule(ctx, scenario, every, in.Body.Reason, rest.Actor(ctx)))
		})
	rest.Handle(s.API, huma.Operation{OperationID: "abortDrillRun", Method: http.MethodPost,
		Path: base + "/{drill}/runs/{run}:abort", Tags: tags, DefaultStatus: http.StatusAccepted,
		Summary: "Abort a drill: what fails is put back at once"}, "drillRun:abort",
		func(ctx context.Context, in *struct {
			RunPath
			Body rest.Why
		}) (*rest.One[DrillRun], error) {
			return one(s.Drills.Abort(ctx, in.Run, in.Body.Reason, rest.Actor(ctx)))
		})
}
