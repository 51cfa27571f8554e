// Package servicelevelapi serves the monthly service levels over REST and as metrics.
package servicelevelapi

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ops/servicelevel"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const permission = "serviceLevel:get"

// Feature returns the route, the loop and the metrics of service levels.
func Feature(env feature.Env) feature.Feature {
	levels := servicelevel.Levels{Store: env.Store, Log: env.Log, Clock: env.Clock}
	return feature.Feature{
		Permissions: rest.Permissions{permission: rest.Readers},
		Routes:      func(a *rest.API) { routes(a, levels) },
		Loops: []feature.Loop{{Name: "measure service levels", AfterRestore: feature.Local, Leader: true, Every: 5 * time.Second,
			Run: levels.Measure}},
		Metrics: []feature.Metrics{metrics(levels)},
	}
}

// ServiceLevels is the report of one month.
type ServiceLevels struct {
	Month        string         `json:"month" example:"2026-12"`
	Objective    float64        `json:"objective" doc:"the availability that the error budgets refer to, in percent"`
	Months       []string       `json:"months" doc:"the months that have figures, newest first"`
	ControlPlane ServiceLevel   `json:"controlPlane" doc:"the time in which the controllers could write"`
	Tenants      []ServiceLevel `json:"tenants" doc:"sums over the clusters that the caller may see"`
	Clusters     []ServiceLevel `json:"clusters" doc:"the time in which stores held a valid certificate from CSM"`
}

// ServiceLevel holds the figures of the controllers, a tenant or a cluster.
type ServiceLevel struct {
	Name                  string   `json:"name" example:"tenants/default/clusters/prod-eu"`
	Availability          *float64 `json:"availability,omitempty" doc:"percent; absent if nothing was measured"`
	ErrorBudgetLeft       *float64 `json:"errorBudgetLeft,omitempty" doc:"percent; negative if the objective is missed"`
	MeasuredSeconds       float64  `json:"measuredSeconds" doc:"summed over all stores"`
	UnavailableSeconds    float64  `json:"unavailableSeconds"`
	Renewals              int      `json:"renewals" doc:"renewals that were proved"`
	FailedRenewals        int      `json:"failedRenewals" doc:"renewals that were rolled back or failed"`
	MeanRenewalSeconds    float64  `json:"meanRenewalSeconds" doc:"from the claim to the proof"`
	LongestRenewalSeconds float64  `json:"longestRenewalSeconds"`
}

type request struct {
	rest.TenantPath
	rest.Read
	Month     string  `query:"month" maxLength:"16" example:"2026-12" doc:"in UTC; default: the current month"`
	Objective float64 `query:"objective" minimum:"50" exclusiveMaximum:"100" default:"99.9" doc:"availability in percent"`
}

func routes(a *rest.API, levels servicelevel.Levels) {
	op := huma.Operation{OperationID: "getServiceLevels", Method: http.MethodGet, Path: "/v1/tenants/{tenant}/serviceLevels",
		Summary: "Get a month's availability, error budget and time to renew", Tags: []string{"service levels"}}
	rest.Handle(a, rest.Filtered(op), permission, func(ctx context.Context, in *request) (*rest.Body[ServiceLevels], error) {
		reach, err := rest.ReachOf(ctx, permission)
		if err != nil {
			return nil, err
		}
		month := cmp.Or(in.Month, a.Clock.Now().UTC().Format(servicelevel.MonthLayout))
		if _, err := time.Parse(servicelevel.MonthLayout, month); err != nil {
			return nil, fault.New(fault.Invalid, "bad-month", "%q is not a month", month).Do("write it like 2026-03")
		}
		all, err := levels.Month(ctx, month)
		if err != nil {
			return nil, err
		}
		all = slices.DeleteFunc(all, func(f servicelevel.Figures) bool {
			return f.Cluster != "" && !(rest.Selects(resource.Tenant(in.Tenant), f.Cluster) && reach.Covers(f.Cluster))
		})
		out := report(month, in.Objective, all)
		months, err := levels.Months(ctx)
		out.Months = append(out.Months, months...)
		return &rest.Body[ServiceLevels]{Body: out}, err
	})
}

func report(month string, objective float64, all []servicelevel.Figures) ServiceLevels {
	r := ServiceLevels{Month: month, Objective: objective, Months: []string{}, ControlPlane: ServiceLevel{Name: "system"},
		Tenants: []ServiceLevel{}, Clusters: []ServiceLevel{}}
	tenants := map[string]servicelevel.Figures{}
	for _, f := range all {
		if f.Cluster == "" {
			r.ControlPlane = levelOf("system", f, objective)
			continue
		}
		r.Clusters = append(r.Clusters, levelOf(f.Cluster, f, objective))
		tenant := resource.Parent(f.Cluster)
		tenants[tenant] = tenants[tenant].Add(f)
	}
	for _, name := range slices.Sorted(maps.Keys(tenants)) {
		r.Tenants = append(r.Tenants, levelOf(name, tenants[name], objective))
	}
	return r
}

func levelOf(name string, f servicelevel.Figures, objective float64) ServiceLevel {
	l := ServiceLevel{Name: name, MeasuredSeconds: float64(f.Measured) / 1000, UnavailableSeconds: float64(f.Unavailable) / 1000,
		Renewals: f.Renewals, FailedRenewals: f.FailedRenewals,
		MeanRenewalSeconds: f.MeanRenewal().Seconds(), LongestRenewalSeconds: f.LongestRenewal.Seconds()}
	if ratio, measured := f.Availability(); measured {
		percent := 100 * ratio
		l.Availability, l.ErrorBudgetLeft = &percent, new(100*(1-(100-percent)/(100-objective)))
	}
	return l
}
