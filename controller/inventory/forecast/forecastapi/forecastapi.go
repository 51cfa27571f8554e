// Package forecastapi serves forecasts over REST and as metrics, and runs their loops.
package forecastapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/inventory/forecast"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const permission = "forecast:get"

// Feature returns the routes, loops, conditions and metrics of forecasts.
func Feature(f *forecast.Forecaster) feature.Feature {
	monitor := &forecast.Monitor{Forecaster: f}
	return feature.Feature{
		Permissions: rest.Permissions{permission: rest.Readers},
		Events:      []events.Type{forecast.RateUnusual},
		Routes:      func(a *rest.API) { routes(a, f) },
		Loops: []feature.Loop{
			{Name: "sample rates", Prunes: true, AfterRestore: feature.Live, Leader: true, Every: time.Minute, Run: monitor.Sample},
			{Name: "forecast renewals", Prunes: true, AfterRestore: feature.Live, Leader: true, Every: 15 * time.Minute, Run: f.Track},
		},
		Diagnose: f.Conditions,
		Metrics:  []feature.Metrics{metrics(f)},
	}
}

// RenewalForecasts is the result of rehearsing the coming renewals.
type RenewalForecasts struct {
	Days      int                        `json:"days" example:"30"`
	Rehearsed int                        `json:"rehearsed" doc:"renewals that are overdue or due within these days"`
	Fails     int                        `json:"fails"`
	AtRisk    int                        `json:"atRisk"`
	Renewals  []forecast.RenewalForecast `json:"renewals" doc:"earliest first; those that pass only with all=true"`
}

type request struct {
	rest.TenantPath
	rest.Read
}

type renewalsRequest struct {
	rest.TenantPath
	rest.Read
	Days int  `query:"days" minimum:"1" maximum:"400" default:"30" doc:"how far to look ahead"`
	All  bool `query:"all" doc:"also list the renewals that pass"`
}

func routes(a *rest.API, f *forecast.Forecaster) {
	op := operation("getRenewalForecast", "renewalForecast", "Rehearse the coming renewals, and list those expected to fail")
	rest.Handle(a, op, permission, func(ctx context.Context, in *renewalsRequest) (*rest.Body[RenewalForecasts], error) {
		scope, err := scopeOf(ctx, in.Tenant)
		if err != nil {
			return nil, err
		}
		all, err := f.Renewals(ctx, scope, time.Duration(in.Days)*24*time.Hour)
		out := RenewalForecasts{Days: in.Days, Rehearsed: len(all), Renewals: []forecast.RenewalForecast{}}
		for _, r := range all {
			switch r.Verdict {
			case forecast.Fails:
				out.Fails++
			case forecast.AtRisk:
				out.AtRisk++
			}
			if in.All || r.Verdict != forecast.Passes {
				out.Renewals = append(out.Renewals, r)
			}
		}
		return &rest.Body[RenewalForecasts]{Body: out}, err
	})
	handle(a, operation("getRates", "rates", "Get the watched event rates and their anomalies"), f.Rates)
	handle(a, operation("getCapacityForecast", "capacityForecast", "Get renewal peaks, and when limits are reached"), f.Capacity)
	handle(a, operation("getForecastAccuracy", "forecastAccuracy", "Compare past forecasts with what happened"), f.Accuracy)
}

func operation(id, path, summary string) huma.Operation {
	return rest.Filtered(huma.Operation{OperationID: id, Method: http.MethodGet, Path: "/v1/tenants/{tenant}/" + path,
		Summary: summary, Tags: []string{"forecasts"}})
}

func handle[T any](a *rest.API, op huma.Operation, read func(context.Context, forecast.Scope) (T, error)) {
	rest.Handle(a, op, permission, func(ctx context.Context, in *request) (*rest.Body[T], error) {
		scope, err := scopeOf(ctx, in.Tenant)
		if err != nil {
			return nil, err
		}
		out, err := read(ctx, scope)
		return &rest.Body[T]{Body: out}, err
	})
}

// scopeOf returns what the caller may see of a tenant. The figures of the system need the permission everywhere.
func scopeOf(ctx context.Context, tenant string) (forecast.Scope, error) {
	reach, err := rest.ReachOf(ctx, permission)
	return func(name string) bool {
		if events.TenantOf(name) == "" {
			return reach.Everything()
		}
		return rest.Selects(resource.Tenant(tenant), name) && reach.Covers(name)
	}, err
}
