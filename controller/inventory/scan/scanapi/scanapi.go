// Package scanapi serves network scans over REST, and starts them on their schedules.
package scanapi

import (
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

var permissions = rest.Permissions{
	"scan:list scan:get scanRange:list":            rest.Readers,
	"scan:create scan:update scan:delete scan:run": rest.SecurityOfficer | rest.Operator,
	"scanRange:allow scanRange:disallow":           rest.AdministratorOnly,
}

type api struct {
	*rest.API
	scanner *scan.Scanner
}

// Feature returns the routes, the job, the loop and the metrics of scans.
func Feature(env feature.Env, network scan.Network) feature.Feature {
	scanner := &scan.Scanner{Store: env.Store, Log: env.Log, Jobs: env.Jobs, Clock: env.Clock, Network: network}
	return feature.Feature{
		Permissions: permissions,
		Events:      scan.Events(),
		Routes: func(a *rest.API) {
			api{a, scanner}.rangeRoutes()
			api{a, scanner}.scanRoutes()
		},
		Jobs: []jobs.Kind{scanner.Kind()},
		Loops: []feature.Loop{{Name: "start scheduled scans", AfterRestore: feature.Live, Leader: true, Every: time.Minute,
			Run: scanner.StartDue}},
		Metrics: []feature.Metrics{metrics(env.Store)},
	}
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: path, Summary: summary, Tags: []string{"scans"}}
}

func get(id, path, summary string) huma.Operation {
	return operation(id, http.MethodGet, path, summary)
}

type tenantList struct {
	rest.TenantPath
	rest.List
}
