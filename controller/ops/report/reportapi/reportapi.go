// Package reportapi serves reports, their schedules and files, and the daily figures over REST, and runs their loops.
package reportapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	"github.com/cassandra-security-manager/csm/controller/ops/report"
	"github.com/cassandra-security-manager/csm/controller/ops/report/content"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Deps are the packages behind the feature.
type Deps struct {
	Ledger   ledger.Ledger
	Audit    audit.Log
	Keyring  notify.Sealer
	Assessor *assess.Assessor
}

// An auditor may run reports, because a run changes nothing that it reports on.
var permissions = rest.Permissions{
	"report:list report:get reportSchedule:list reportSchedule:get reportFile:list reportFile:get " + content.ReadFigures: rest.Readers,

	report.PermissionRun: rest.SecurityOfficer | rest.Operator | rest.Auditor,

	"report:set report:delete reportSchedule:set reportSchedule:delete " + report.PermissionSend: rest.SecurityOfficer | rest.Operator,
}

type api struct {
	*rest.API
	reports *report.Reports
}

// Feature returns the routes, the job, the loops and the metrics of reports.
func Feature(env feature.Env, d Deps) feature.Feature {
	r := &report.Reports{Env: env, Audit: d.Audit, Assessor: d.Assessor, Bodies: d.Ledger,
		Notifier: &notify.Notifier{Env: env, Keyring: d.Keyring}}
	return feature.Feature{
		Permissions: permissions, Events: report.EventTypes, Jobs: []jobs.Kind{r.JobKind()}, Peers: r.Serve, Diagnose: r.Conditions,
		Metrics: []feature.Metrics{metrics(r)},
		Routes: func(a *rest.API) {
			r.API = a
			s := &api{a, r}
			s.reportRoutes()
			s.scheduleRoutes()
			s.fileRoutes()
		},
		Loops: []feature.Loop{
			{Name: "start scheduled reports", AfterRestore: feature.Live, Leader: true, Every: 15 * time.Second, Run: r.StartDue},
			// The first assessment runs after one minute, and the figures should include it.
			{Name: "record daily figures", Prunes: true, AfterRestore: feature.Local, Leader: true, Every: 80 * time.Second, Run: r.Measure},
			{Name: "delete old report files", Prunes: true, AfterRestore: feature.Local, Every: 5 * time.Minute, Run: r.Sweep},
		},
	}
}

func get(id, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: http.MethodGet, Path: "/v1/tenants/{tenant}/" + path, Summary: summary,
		Tags: []string{"reports"}}
}

// TenantPath names one tenant. Reports do not read across tenants.
type TenantPath struct {
	Tenant string `path:"tenant" maxLength:"63" example:"default"`
}

func (s *api) checkTenant(ctx context.Context, tenant string) error {
	if err := resource.CheckID("tenant", tenant); err != nil {
		return err
	}
	return s.Exists(ctx, tenant, nil)
}
