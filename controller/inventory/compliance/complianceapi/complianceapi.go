// Package complianceapi serves assessments, profiles, findings and remediations, and runs their loops.
package complianceapi

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/tenant"
	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rollout"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/readiness"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/assess"
	"github.com/cassandra-security-manager/csm/controller/inventory/compliance/remedy"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobsapi"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const (
	assessJob = "assessment"
	// interval is the age at which a tenant is assessed again. It grows to restFactor times the duration of the last
	// pass, because a pass over a million certificates keeps a core busy for minutes.
	interval, restFactor = 5 * time.Minute, 10
	// timeout bounds one pass over all tenants.
	timeout = 30 * time.Minute
)

var permissions = rest.Permissions{
	"assessment:get finding:list finding:get remediation:list remediation:get":             rest.Readers,
	"complianceProfile:list complianceProfile:get complianceSettings:get":                  rest.Readers,
	"assessment:run finding:assign finding:remediate remediation:resume":                   rest.SecurityOfficer | rest.Operator,
	"finding:accept complianceProfile:set complianceProfile:delete complianceSettings:set": rest.SecurityOfficer,
	"assessment:attest": rest.SecurityOfficer,
}

// Deps are what assessments read and what remedies use.
type Deps struct {
	Fleet       *registry.Fleet
	Readiness   readiness.Sources
	Rollouts    *rollout.Rollouts
	Authorities *authority.Authorities
	Issuance    *issuance.Issuance
	Ledger      ledger.Ledger
	Keyring     *keyring.Keyring
	Login       login.Config
	Roles       assess.RoleReader
}

type service struct {
	env      feature.Env
	assessor *assess.Assessor
	remedies *remedy.Remedies
	tenants  *tenant.Tenants
	// lastPass is how long assessDue last worked. Only that loop uses it.
	lastPass time.Duration
}

// NewAssessor returns an assessor with all sources.
func NewAssessor(env feature.Env, d Deps) *assess.Assessor {
	approvals := approval.New(env.Store, env.Log, env.Clock)
	return &assess.Assessor{Store: env.Store, Log: env.Log, Clock: env.Clock, Certificates: assess.Certificates(env.Store, d.Ledger),
		Sources: []assess.Source{assess.Settings(env.Store, d.Login, approvals), assess.Authorities(d.Authorities),
			assess.DataKeys(d.Keyring), assess.Rings(d.Fleet, d.Readiness, d.Roles), assess.Endpoints(env.Store),
			assess.NodeChains(env.Store, d.Fleet, d.Readiness)}}
}

// Feature returns the routes, loops, job and metrics of compliance.
func Feature(env feature.Env, d Deps) feature.Feature {
	approvals := approval.New(env.Store, env.Log, env.Clock)
	s := &service{env: env, tenants: tenant.New(env.Store, env.Log, env.Clock),
		assessor: NewAssessor(env, d),
		remedies: &remedy.Remedies{Env: env, Fleet: d.Fleet, Rollouts: d.Rollouts, Issuance: d.Issuance, Ledger: d.Ledger,
			Approvals: approvals}}
	s.remedies.Assessor = s.assessor
	return feature.Feature{
		Permissions: permissions,
		Events:      compliance.Events,
		Routes: func(a *rest.API) {
			s.assessmentRoutes(a)
			s.attestationRoutes(a)
			s.settingsRoutes(a)
			s.profileRoutes(a)
			s.findingRoutes(a)
			s.remediationRoutes(a)
		},
		Loops: []feature.Loop{
			{Name: "assess compliance", AfterRestore: feature.Local, Leader: true, ByTenant: true, Every: time.Minute,
				Wake: []string{fleetdb.RunEndSignal}, Run: s.assessDue},
			{Name: "follow remediations", AfterRestore: feature.Held, Leader: true, ByTenant: true, Every: 2 * time.Second,
				Run: s.remedies.Follow},
			{Name: "start remediations", AfterRestore: feature.Held, Leader: true, Every: time.Minute, Run: s.remedies.Automate},
		},
		Jobs: []jobs.Kind{{Name: assessJob, Permission: "assessment:run", Run: func(ctx context.Context, run *jobs.Run) (any, error) {
			return nil, s.assessor.Assess(ctx, resource.Segment(run.Target, "tenants"))
		}}},
		Conditions: s.conditions,
		Metrics:    []feature.Metrics{s.metrics()},
	}
}

// standings returns the standing of each active tenant.
func (s *service) standings(ctx context.Context) (map[string]compliance.Standing, error) {
	tenants, err := s.tenants.List(ctx)
	if err != nil {
		return nil, err
	}
	stored, err := state.Read(ctx, s.env.Store, compliance.ReadStandings)
	active := map[string]compliance.Standing{}
	for _, t := range tenants {
		if t.State == tenant.Active {
			active[t.ID] = stored[t.ID]
		}
	}
	return active, err
}

// assessDue assesses all tenants together once any is due, because they share one pass over the certificates.
func (s *service) assessDue(ctx context.Context) error {
	all, err := s.standings(ctx)
	if err != nil {
		return err
	}
	runEnds, err := state.Read(ctx, s.env.Store, readRunEnds)
	if err != nil {
		return fmt.Errorf("read when runs ended: %w", err)
	}

	var tenants []string
	due := false
	for id, standing := range all {
		if tenantscope.Covers(ctx, resource.Tenant(id)) {
			tenants, due = append(tenants, id), due || isDue(s.env.Clock.Now(), standing.Assessed, runEnds[id], s.lastPass)
		}
	}
	if !due {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	began := time.Now()
	err = s.assessor.Assess(ctx, tenants...)
	s.lastPass = time.Since(began)
	return err
}

var remediationStopped = health.Define(health.Kind{Type: "remediation-stopped", Scope: health.Tenant,
	Severity: health.Warning, Check: health.CheckControllers, WaitsFor: "remediation:resume",
	Doc: "Automatic remediation has stopped after a failure."})

func (s *service) conditions(ctx context.Context) (out []health.Condition, err error) {
	all, err := s.standings(ctx)
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if by := all[id].StoppedBy; by != "" {
			out = append(out, remediationStopped.On(resource.Tenant(id), "automatic remediation is stopped, because %s failed",
				resource.Last(by)).Fix("see `csm compliance finding remediations`, then run {}", "csm compliance resume").
				Via(health.OpenFindings))
		}
	}
	return out, err
}

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}/" + path, Summary: summary,
		Tags: []string{"compliance"}}
}

// The inputs of routes that name only a tenant.
type (
	tenantRead struct {
		rest.TenantPath
		rest.Read
	}
	tenantList struct {
		rest.TenantPath
		rest.List
	}
	tenantWrite struct {
		rest.TenantPath
		rest.Created
	}
)

// checkTenant refuses "-", and a tenant that does not exist.
func (s *service) checkTenant(ctx context.Context, id string) error {
	if id == "-" {
		return fault.New(fault.Invalid, "bad-tenant", "this request is about one tenant").Do("name it")
	}
	t, found, err := s.tenants.Find(ctx, id)
	if err == nil && (!found || t.State == tenant.Deleted) {
		err = tenant.NotFound(id)
	}
	return err
}

// propose applies a command of a request about one tenant.
func (s *service) propose(ctx context.Context, tenant string, command proto.Message) error {
	if err := s.checkTenant(ctx, tenant); err != nil {
		return err
	}
	_, err := s.env.Log.Propose(ctx, state.Proposal{Actor: rest.Actor(ctx), Tenant: tenant, Command: command})
	return err
}

// read calls one of the read functions of package compliance.
func read[T any](ctx context.Context, s *service, f func(context.Context, state.Querier, string) (T, error), key string) (T, error) {
	return state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) (T, error) { return f(ctx, q, key) })
}

func (s *service) assessment(ctx context.Context, tenant string) (compliance.Assessment, error) {
	if err := s.checkTenant(ctx, tenant); err != nil {
		return compliance.Assessment{}, err
	}
	return state.Read(ctx, s.env.Store, func(ctx context.Context, q state.Querier) (compliance.Assessment, error) {
		return compliance.ReadAssessment(ctx, q, tenant, s.env.Clock.Now())
	})
}

func (s *service) assessmentRoutes(a *rest.API) {
	op := operation("getAssessment", http.MethodGet, "assessment", "Get the latest results of all compliance profiles, with evidence")
	rest.Handle(a, op, "assessment:get", func(ctx context.Context, in *tenantRead) (*rest.Body[compliance.Assessment], error) {
		out, err := s.assessment(ctx, in.Tenant)
		return &rest.Body[compliance.Assessment]{Body: out}, err
	})
	op = operation("runAssessment", http.MethodPost, "assessment:run", "Assess the tenant now, as a job")
	op.DefaultStatus = http.StatusAccepted
	rest.Handle(a, op, "assessment:run", func(ctx context.Context, in *tenantWrite) (*rest.One[jobsapi.Job], error) {
		if err := s.checkTenant(ctx, in.Tenant); err != nil {
			return nil, err
		}
		job, _, err := s.env.Jobs.Start(ctx, jobs.Request{Kind: assessJob, Tenant: in.Tenant, Title: "assess compliance",
			Target: compliance.AssessmentName(in.Tenant), Exclusive: true, Immediate: true})
		return jobsapi.One(job, err)
	})
}
