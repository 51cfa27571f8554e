// Package reviewapi serves access reviews over REST.
package reviewapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/apps/review"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Without accessReview:export, callers see only the items that they own. Without accessReview:close, they decide only those.
var permissions = rest.Permissions{
	"accessReview:list accessReview:get":     rest.Readers | rest.Developer,
	"accessReview:decide":                    rest.SecurityOfficer | rest.Operator | rest.Developer,
	"accessReview:create accessReview:close": rest.SecurityOfficer,
	"accessReview:export":                    rest.SecurityOfficer | rest.Auditor,
	askAccess:                                rest.SecurityOfficer | rest.Auditor | rest.Operator,
}

const defaultDue = 14 * 24 * time.Hour

type api struct {
	*rest.API
	reviews review.Service
}

var undecided = feature.Desc("csm_access_review_undecided", "Logins that wait for a decision in the open reviews of a cluster.", "cluster")

// Feature returns the routes, conditions and metrics of access reviews.
func Feature(reviews review.Service) feature.Feature {
	s := api{reviews: reviews}
	return feature.Feature{
		Permissions: permissions,
		Events:      review.Events,
		Routes: func(a *rest.API) {
			api{a, reviews}.reviewRoutes()
			api{a, reviews}.itemRoutes()
			api{a, reviews}.questionRoutes()
		},
		Conditions: s.conditions,
		Metrics:    []feature.Metrics{{Descs: []*prometheus.Desc{undecided}, Collect: s.collect}},
	}
}

var reviewOverdue = health.Define(health.Kind{Type: "review-overdue", Scope: health.Tenant, Severity: health.Warning,
	Check: health.CheckControllers, Doc: "An access review is open after its due date."})

func (s api) conditions(ctx context.Context) (out []health.Condition, err error) {
	open, err := s.reviews.AllOpen(ctx)
	for _, r := range open {
		if s.reviews.Database.Clock.Now().After(r.DueTime) {
			out = append(out, reviewOverdue.On(r.Name, "the access review is overdue; undecided logins: %d", r.Undecided).
				From(r.DueTime).Fix("decide them, then run {}", "csm db review close "+resource.Last(r.Name)).Via(health.OpenDatabase))
		}
	}
	return out, err
}

func (s api) collect(ctx context.Context, to chan<- prometheus.Metric) error {
	open, err := s.reviews.AllOpen(ctx)
	byCluster := map[string]int{}
	for _, r := range open {
		byCluster[resource.Parent(r.Name)] += r.Undecided
	}
	for cluster, n := range byCluster {
		feature.Gauge(to, undecided, float64(n), cluster)
	}
	return err
}

// NewAccessReview is the body of a request to start a review.
type NewAccessReview struct {
	ID    string `json:"id" maxLength:"63" example:"2026-q4"`
	Title string `json:"title,omitempty" maxLength:"200" example:"Quarterly review" doc:"default: the ID"`
	DueIn string `json:"dueIn,omitempty" maxLength:"32" example:"14d" doc:"default: 14d"`
}

// ReviewPath is the path of a review.
type ReviewPath struct {
	rest.ClusterPath
	ID string `path:"accessReview" maxLength:"63" example:"2026-q4"`
}

func (p ReviewPath) name() string { return review.Name(p.Name(), p.ID) }

type (
	listRequest struct {
		rest.ClusterPath
		rest.List
	}
	createRequest struct {
		rest.ClusterPath
		rest.Created
		Body NewAccessReview
	}
	getRequest struct {
		ReviewPath
		rest.Read
	}
	closeRequest struct {
		ReviewPath
		rest.Created
	}
	response = rest.Body[review.AccessReview]
)

func operation(id, method, path, summary string) huma.Operation {
	return huma.Operation{OperationID: id, Method: method, Path: "/v1/tenants/{tenant}/clusters/{cluster}/accessReviews" + path,
		Summary: summary, Tags: []string{"access reviews"}}
}

func (s api) reviewRoutes() {
	s.Kind("accessReviews", func(ctx context.Context, name string) (any, error) { return s.reviews.Get(ctx, name) })
	list := operation("listAccessReviews", http.MethodGet, "", "List the access reviews of a ring")
	list.Description = "Use - as the cluster for the open reviews of all clusters."
	rest.Handle(s.API, s.Watchable(rest.Filtered(list)), "accessReview:list", s.list)
	rest.Handle(s.API, operation("getAccessReview", http.MethodGet, "/{accessReview}", "Get the progress of an access review"),
		"accessReview:get", func(ctx context.Context, in *getRequest) (*response, error) { return s.get(ctx, in.name()) })

	op := operation("createAccessReview", http.MethodPost, "", "Start a review of all logins of a ring")
	op.DefaultStatus = http.StatusCreated
	rest.Handle(s.API, op, "accessReview:create", s.create)

	rest.Handle(s.API, operation("closeAccessReview", http.MethodPost, "/{accessReview}:close", "Close an access review"),
		"accessReview:close", s.close)
	s.Dangerous(rest.Danger{Effects: []string{"no decision can change afterwards"}, Describe: s.describeClose}, "closeAccessReview")
}

func (s api) get(ctx context.Context, name string) (*response, error) {
	r, err := s.reviews.Get(ctx, name)
	return &response{Body: r}, err
}

func (s api) list(ctx context.Context, in *listRequest) (*rest.PageOutput[review.AccessReview], error) {
	if err := rest.PlainList(in.List, "access reviews"); err != nil {
		return nil, err
	}
	all, err := s.reviewsOf(ctx, in.Name())
	return rest.Listed(ctx, s.API, in.List, all, err, func(r review.AccessReview) review.AccessReview { return r },
		func(r review.AccessReview) string { return r.Name })
}

func (s api) reviewsOf(ctx context.Context, cluster string) ([]review.AccessReview, error) {
	if resource.Last(cluster) == "-" {
		open, err := s.reviews.AllOpen(ctx)
		return slices.DeleteFunc(open, func(r review.AccessReview) bool { return !rest.Selects(cluster, r.Name) }), err
	}
	if err := cmp.Or(rest.Authorize(ctx, "accessReview:list", rest.Target(ctx)), s.Lookup(ctx, cluster)); err != nil {
		return nil, err
	}
	return s.reviews.List(ctx, cluster)
}

func (s api) create(ctx context.Context, in *createRequest) (*response, error) {
	dueIn, err := rest.Span("dueIn", in.Body.DueIn)
	if err := cmp.Or(resource.CheckID("review", in.Body.ID), err); err != nil {
		return nil, err
	}
	name, due := review.Name(in.Name(), in.Body.ID), s.Clock.Now().Add(cmp.Or(dueIn, defaultDue))
	if err := s.reviews.Start(ctx, name, cmp.Or(in.Body.Title, in.Body.ID), due, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	return s.get(ctx, name)
}

func (s api) close(ctx context.Context, in *closeRequest) (*response, error) {
	if err := s.reviews.Close(ctx, in.name(), rest.Actor(ctx)); err != nil {
		return nil, err
	}
	r, err := s.get(ctx, in.name())
	if fault.Is(err, fault.NotFound) { // it was incomplete, and is deleted
		return &response{Body: review.AccessReview{Name: in.name(), State: review.Closed}}, nil
	}
	return r, err
}

func (s api) describeClose(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	r, err := s.reviews.Get(ctx, c.Name)
	if p.Version = fmt.Sprint(r.Undecided); r.State == review.Preparing {
		p.Add("the review is deleted, because its list is incomplete")
	} else if r.Undecided > 0 {
		p.Add("%d of %d logins are undecided, and keep their access", r.Undecided, r.Logins)
	}
	return err
}
