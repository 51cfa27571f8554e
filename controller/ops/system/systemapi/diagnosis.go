package systemapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/freeze"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodehealth"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/ops/system/doctor"
	"github.com/cassandra-security-manager/csm/controller/ops/system/summary"
	wire "github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/staleness"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

type diagnosisRequest struct {
	rest.TenantPath
	rest.Read
	Cluster   string `query:"cluster" maxLength:"63" example:"prod-eu" doc:"examine only the nodes of this cluster"`
	SkipNodes bool   `query:"skipNodes" doc:"examine no nodes, which is quicker in a large fleet"`
	Brief     bool   `query:"brief" doc:"list only the first finding of each code and severity, and count the others"`
	Summary   bool   `query:"summary" doc:"add the status of each cluster, and the work that waits for a person"`
	Warning   string `query:"warning" maxLength:"32" example:"21d" doc:"a node's certificate that expires within this time is a warning"`
	Critical  string `query:"critical" maxLength:"32" example:"7d" doc:"a node's certificate that expires within this time is critical"`
}

func (in *diagnosisRequest) limits() (l doctor.Limits, err error) {
	if l.Warning, err = parseLimit("warning", in.Warning, doctor.DefaultLimits.Warning); err == nil {
		l.Critical, err = parseLimit("critical", in.Critical, doctor.DefaultLimits.Critical)
	}
	return l, err
}

// asksFor reports whether a condition concerns the request. A cluster depends on the system, and on its tenant's CAs and rules.
func (in *diagnosisRequest) asksFor(c health.Condition) bool {
	tenant, cluster := resource.Segment(c.Resource, "tenants"), resource.Segment(c.Resource, "clusters")
	switch {
	case tenant == "":
		return true
	case in.Tenant != "-" && tenant != in.Tenant:
		return false
	}
	return cmp.Or(in.Cluster, "-") == "-" || cluster == in.Cluster || cluster == "" && c.Kind().Alerting != health.ByThreshold
}

// parseLimit also accepts zero, with which only expired certificates count.
func parseLimit(field, text string, standard time.Duration) (time.Duration, error) {
	if d, err := duration.Parse(cmp.Or(text, standard.String())); err == nil {
		return d, nil
	}
	return rest.Span(field, text)
}

func (s *api) diagnosisRoute() {
	rest.Handle(s.API, rest.Compressed(rest.Filtered(huma.Operation{OperationID: "getDiagnosis", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/diagnosis", Tags: []string{"health"},
		Summary: "List problems, most serious first, each with the next command",
		Description: "This is what `csm doctor` prints. It covers the tenant and, for callers with a system-wide role, " +
			"the controllers."})), "diagnosis:get", s.diagnose)
}

func (s *api) diagnose(ctx context.Context, in *diagnosisRequest) (*rest.Body[Diagnosis], error) {
	reach, err := rest.ReachOf(ctx, "diagnosis:get")
	if err != nil {
		return nil, err
	}
	limits, err := in.limits()
	if err != nil {
		return nil, err
	}
	rest.RequestOf(ctx).Leave() // other controllers may be slow to answer
	status, err := s.status(ctx)
	if err != nil {
		return nil, err
	}
	var nodes []wire.Node
	if !in.SkipNodes {
		if nodes, err = s.visibleNodes(ctx, resource.Cluster(in.Tenant, cmp.Or(in.Cluster, "-")), reach, limits, status.steps); err != nil {
			return nil, err
		}
	}
	diagnosed, _ := s.slowConditions(ctx, status.control.Members, status.Conditions)
	shares, diagnosed := splitShares(diagnosed)
	outdated := !status.Quorum || staleness.IsOld(status.control.Age)
	current := !outdated && !in.SkipNodes && !anyCheckFailed(slices.Concat(diagnosed, status.Conditions))
	diagnosed = slices.DeleteFunc(status.steps.Unexplained(diagnosed), func(c health.Condition) bool { return !reach.Covers(c.Resource) || !in.asksFor(c) })

	var clusters []summary.Facts
	if in.Summary || !in.SkipNodes {
		if clusters, err = s.clusterFacts(ctx, in, reach, current, status.steps); err != nil {
			return nil, err
		}
		addExposures(clusters, slices.Concat(status.Conditions, diagnosed))
	}
	if !in.SkipNodes {
		diagnosed = slices.Concat(diagnosed, safetyConditions(clusters), workConditions(clusters, diagnosed))
	}

	visible, now := status.within(reach), s.Clock.Now()
	if cmp.Or(in.Cluster, "-") != "-" && in.Tenant != "-" {
		visible = visible.withoutOtherTenants(in.Tenant)
	}
	facts := doctor.Facts{Now: now, Status: statusFacts(visible), Problems: visible.typedProblems(now), Nodes: nodes,
		Diagnosed: conditionFacts(diagnosed)}

	d := Diagnosis{Diagnosis: doctor.Diagnose(facts, limits), Outdated: outdated}
	if reach.Everything() && !s.Env.IsTrial {
		d.Lacks = s.productionLacks(ctx, status.control.Members, shares)
	}
	if in.Summary {
		if err := s.summarise(ctx, in, clusters, &d); err != nil {
			return nil, err
		}
	}
	if in.Brief {
		d.Diagnosis = d.Brief()
	}
	return &rest.Body[Diagnosis]{Body: d}, nil
}

func (s *api) visibleNodes(ctx context.Context, cluster string, reach rest.Reach, limits doctor.Limits, steps health.Steps) (
	[]wire.Node, error,
) {
	tenant, all := resource.Segment(cluster, "tenants"), resource.Last(cluster) == "-"
	if !all && s.Exists != nil {
		if !reach.Covers(cluster) { // refuse first, so that the answer does not reveal whether the cluster exists
			return nil, rest.Refusal(ctx, "diagnosis:get", cluster)
		}
		if err := s.Exists(ctx, tenant, []string{cluster}); err != nil {
			return nil, err
		}
	}
	prefix := cluster + "/"
	if all { // "-" stands for all clusters, and maybe all tenants
		prefix = prefix[:strings.Index(prefix, "/-/")+1]
	}
	nodes, err := s.Fleet.Outlines(ctx, func(node string) bool { return strings.HasPrefix(node, prefix) && reach.Covers(node) })
	if err != nil {
		return nil, err
	}
	var expiring []string // the doctor says only of these why they do not move
	now := s.Clock.Now()
	for _, n := range nodes {
		if slices.ContainsFunc(n.Stores, func(s registry.StoreOutline) bool { return s.ExpiresWithin(limits.Warning, now) }) {
			expiring = append(expiring, n.Name)
		}
	}
	why, err := s.Fleet.Explain(ctx, expiring)
	out := make([]wire.Node, len(nodes))
	for i, n := range nodes {
		n.Conditions = steps.Unexplained(n.Conditions)
		out[i] = nodeFacts(n, why[n.Name])
	}
	return out, err
}

// nodeFacts copies the fields that the doctor reads.
func nodeFacts(n registry.Outline, why string) wire.Node {
	out := wire.Node{Name: n.Name, Why: why, Conditions: conditionFacts(n.Conditions)}
	out.Agent.Connected, out.Instance.Running = n.Connected, n.Running
	for _, s := range n.Stores {
		out.Stores = append(out.Stores, wire.Store{Name: s.Name, State: s.State, NotAfter: s.NotAfter, RenewAt: s.RenewAt})
	}
	if n.Frozen != nil {
		out.Frozen = new(freezeFacts(*n.Frozen))
	}
	return out
}

func conditionFacts(all []health.Condition) (out []wire.Condition) {
	for _, c := range all {
		out = append(out, wire.Condition{Type: c.Type, Severity: c.Severity, Resource: c.Resource, Message: c.Message, Remedy: c.Remedy,
			Command: (*wire.RemedyCommand)(c.Command), CausedBy: c.CausedBy})
	}
	return out
}

func freezeFacts(z freeze.Freeze) wire.Freeze {
	return wire.Freeze{Scope: z.Scope, Actor: z.Actor, Reason: z.Reason, Since: z.Since, Until: z.Until}
}

// statusFacts copies the fields that the doctor reads.
func statusFacts(s Status) wire.Status {
	out := wire.Status{Controller: s.Controller, Quorum: s.Quorum, Problems: s.Problems, Conditions: conditionFacts(s.Conditions)}
	for _, z := range s.Freezes {
		out.Freezes = append(out.Freezes, freezeFacts(z))
	}
	for _, c := range s.Controllers {
		out.Controllers = append(out.Controllers, wire.Controller{Reachable: c.Reachable, Version: c.Version})
	}
	if s.Grace != nil {
		out.Grace = &wire.Given{Until: s.Grace.Until, Reason: s.Grace.Reason}
	}
	return out
}

// typedProblems returns the conditions behind the sentences in Problems.
func (s Status) typedProblems(now time.Time) []health.Condition {
	all := slices.Clone(s.control.Conditions)
	for _, z := range s.Freezes {
		if z.Alarm != "" {
			all = append(all, nodehealth.JudgeFrozenExpiry(z.Scope, z.Scope, z.Alarm, z.FirstExpiry.Sub(now)))
		}
	}
	return all
}
