package reviewapi

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/apps/review"
	"github.com/cassandra-security-manager/csm/controller/apps/rights"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const askAccess = "clusterAccess:get"

// AccessQuestion holds the parameters of a question.
type AccessQuestion struct {
	rest.ClusterPath
	rest.Read
	On          string `query:"on" maxLength:"1024" example:"shop.orders" doc:"KEYSPACE, KEYSPACE.TABLE, or a resource such as roles/admin"`
	Permission  string `query:"permission" maxLength:"32" example:"MODIFY" doc:"default: SELECT on data"`
	Application string `query:"application" maxLength:"63" example:"orders" doc:"only what this application holds"`
	User        string `query:"user" maxLength:"512" example:"alice" doc:"only what this person holds, with any of their accounts"`
}

type reportRequest struct {
	AccessQuestion
	Format string `query:"format" enum:"pdf,html,csv" default:"pdf"`
}

func (s api) questionRoutes() {
	op := huma.Operation{OperationID: "getClusterAccess", Method: http.MethodGet, Path: "/v1/tenants/{tenant}/clusters/{cluster}/access",
		Tags: []string{"access reviews"}, Summary: "List who can get into a cluster, by which port, and to what",
		Description: "Use - as the cluster for all clusters of the tenant."}
	rest.Handle(s.API, rest.Filtered(op), askAccess, func(ctx context.Context, in *AccessQuestion) (*rest.Body[review.AccessAnswer], error) {
		answer, err := s.ask(ctx, in)
		return &rest.Body[review.AccessAnswer]{Body: answer}, err
	})

	op.OperationID, op.Path, op.Summary, op.Responses = "exportClusterAccess", op.Path+":export", "Get that list as a report", fileResponse()
	rest.Handle(s.API, rest.Filtered(op), askAccess, s.report)
}

func (s api) ask(ctx context.Context, in *AccessQuestion) (review.AccessAnswer, error) {
	clusters, err := s.clustersOf(ctx, in.ClusterPath)
	if err != nil {
		return review.AccessAnswer{}, err
	}

	q := review.Question{On: strings.TrimSpace(in.On), Permission: in.Permission, Application: in.Application}
	if q.Application != "" && in.User != "" {
		return review.AccessAnswer{}, fault.New(fault.Invalid, "bad-question", "the question names an application and a user").Do("ask for one at a time")
	}
	if subject := in.User; subject != "" {
		if !strings.Contains(subject, ":") {
			subject = "user:" + subject
		}
		q.Accounts, err = state.Read(ctx, s.reviews.Database.Store, func(ctx context.Context, db state.Querier) ([]string, error) {
			return person.Accounts(ctx, db, subject)
		})
		if err != nil {
			return review.AccessAnswer{}, fmt.Errorf("read the accounts of %s: %w", subject, err)
		}
	}

	rest.RequestOf(ctx).Leave() // a ring may be slow to answer
	answer, err := s.reviews.Ask(ctx, clusters, q)
	if err != nil || slices.ContainsFunc(answer.Entries, func(e review.AccessLine) bool { return e.Holder.Name != "" }) {
		return answer, err
	}
	return answer, s.checkHolder(ctx, in.Tenant, q)
}

// checkHolder keeps a mistyped name from reading as "has no access".
func (s api) checkHolder(ctx context.Context, tenant string, q review.Question) error {
	return s.reviews.Database.Store.View(ctx, func(ctx context.Context, db state.Querier) error {
		if q.Application != "" {
			_, err := access.ReadApplication(ctx, db, access.ApplicationName(tenant, q.Application))
			return err
		}

		for _, account := range q.Accounts {
			if _, err := access.Resolve(ctx, db, account, "", s.Clock.Now()); !fault.Is(err, fault.NotFound) {
				return nil
			}
		}
		if len(q.Accounts) == 0 {
			return nil
		}
		return fault.New(fault.NotFound, "no-such-holder", "CSM knows no %.200s, and no login of that person", q.Accounts[0]).
			Do("see `csm user list`; write a user of a directory as SOURCE/NAME")
	})
}

// clustersOf refuses a caller who may ask about no cluster, because an empty answer would read as "no access".
func (s api) clustersOf(ctx context.Context, path rest.ClusterPath) ([]string, error) {
	if path.Cluster != "-" {
		return []string{path.Name()}, cmp.Or(rest.Authorize(ctx, askAccess, path.Name()), s.Lookup(ctx, path.Name()))
	}

	tenant := resource.Tenant(path.Tenant)
	if err := cmp.Or(resource.CheckID("tenant", path.Tenant), rest.Authorize(ctx, askAccess, tenant), s.Lookup(ctx, tenant)); err != nil {
		return nil, err
	}
	return state.Select(ctx, s.reviews.Database.Store, state.Text, `SELECT name FROM clusters WHERE `+state.Below("name")+` ORDER BY name`, tenant)
}

func (s api) report(ctx context.Context, in *reportRequest) (*file, error) {
	answer, err := s.ask(ctx, &in.AccessQuestion)
	if err != nil {
		return nil, err
	}

	d := reportOf(answer)
	d.Tenant, d.Actor, d.Subtitle = in.Tenant, rest.PrincipalOf(ctx).Subject, "Cluster "+in.Cluster
	if in.Cluster == "-" {
		d.Subtitle = "All clusters"
	}
	formats := map[string]struct {
		mediaType string
		write     func(io.Writer) error
	}{"pdf": {"application/pdf", d.WritePDF}, "html": {"text/html; charset=utf-8", d.WriteHTML}, "csv": {"text/csv; charset=utf-8", d.WriteCSV}}

	var out bytes.Buffer
	if err := formats[in.Format].write(&out); err != nil {
		return nil, fmt.Errorf("write the report: %w", err)
	}
	return &file{ContentType: formats[in.Format].mediaType, Body: out.Bytes(),
		Disposition: mime.FormatMediaType("attachment", map[string]string{"filename": "access." + in.Format})}, nil
}

// reportOf has one row for each right. What is unknown has a row too, because CSV holds only the table.
func reportOf(a review.AccessAnswer) *document.Document {
	t := &document.ReportTable{Main: true, Empty: "No one.", Attachment: "access.csv", Columns: []document.ReportColumn{
		{Name: "cluster", Title: "Cluster"}, {Name: "port", Title: "Port"}, {Name: "login", Title: "Login"}, {Name: "holder", Title: "Holder"},
		{Name: "right", Title: "Right"}, {Name: "sessions", Title: "Sessions", Type: document.Number},
		{Name: "lastLogin", Title: "Last login", Type: document.Time}}}

	for _, u := range a.Unknown {
		t.Add(u.Cluster, nil, nil, "unknown", "CSM could not read the "+u.What+": "+u.Detail, nil, nil)
	}
	for _, e := range a.Entries {
		holder := e.HolderText
		if e.HasEnded {
			holder += " (should have ended)"
		}
		lines := e.RightsText
		if len(lines) == 0 {
			lines = []string{"none"}
		}
		var sessions any // CSM counts only those of CQL logins
		if e.Port == rights.CQL && e.Login != "" {
			sessions = e.Sessions
		}
		for _, line := range lines {
			t.Add(e.Cluster, e.Port, e.Login, holder, line, sessions, timeCell(e.LastLoginTime))
		}
	}

	return &document.Document{Title: a.Title, Time: a.ReadTime, Sections: []document.ReportSection{{Table: t, Text: []string{
		"The logins and their rights are as Cassandra reported them. The rows without a login come from what the agents found on the nodes' ports."}}}}
}
