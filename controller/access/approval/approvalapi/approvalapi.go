// Package approvalapi serves approvals and their rules over REST, and holds back the requests that need one.
package approvalapi

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps is what the routes need besides the environment.
type Deps struct {
	// CheckTemplate returns an error if the tenant has no such template.
	CheckTemplate func(ctx context.Context, tenant, name string) error
	// RequirePlan refuses grave requests without the hash of their plan.
	RequirePlan bool
}

type api struct {
	*rest.API
	Deps
	approvals *approval.Approvals
}

// Without approval:review, callers list and get only their own requests.
var permissions = rest.Permissions{
	"approval:list approval:get approvalRules:get": rest.Readers | rest.Developer,
	"approval:cancel":                rest.SecurityOfficer | rest.Operator | rest.Developer,
	"approval:review":                rest.SecurityOfficer | rest.Auditor,
	"approval:approve approval:deny": rest.SecurityOfficer,
	"approvalRules:set":              rest.SecurityOfficer,
}

var tags = []string{"approvals"}

// Feature returns the routes, metrics and loops of approvals. It must come after the tenants, so that a request that a
// tenant's state refuses asks for no approval.
func Feature(env feature.Env, d Deps) feature.Feature {
	s := &api{Deps: d, approvals: approval.New(env.Store, env.Log, env.Clock)}
	return feature.Feature{
		Permissions: permissions,
		Events:      approval.Events,
		Diagnose:    s.approvals.Waits,
		Routes: func(a *rest.API) {
			s.API, a.RequirePlan = a, d.RequirePlan
			s.Intercept(s.gate)
			s.reads()
			s.decisions()
			s.ruleRoutes()
		},
		Metrics: []feature.Metrics{s.metrics()},
		Loops: []feature.Loop{{Name: "expire approvals", Prunes: true, AfterRestore: feature.Local, Leader: true, Every: time.Minute,
			Run: s.approvals.Expire}},
	}
}
