package reviewapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/apps/database"
	"github.com/cassandra-security-manager/csm/controller/apps/review"
	"github.com/cassandra-security-manager/csm/controller/platform/document"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// AccessDecision is the body of a request to decide.
type AccessDecision struct {
	Role     string `json:"role" minLength:"1" maxLength:"256" example:"alice@corp"`
	Decision string `json:"decision" enum:"keep,revoke" example:"keep"`
	Comment  string `json:"comment,omitempty" maxLength:"250"`
}

type (
	itemsRequest struct {
		ReviewPath
		rest.List
	}
	decideRequest struct {
		ReviewPath
		rest.Created
		Body AccessDecision
	}
	exportRequest struct {
		ReviewPath
		rest.Read
		Format string `query:"format" enum:"csv,json" default:"csv"`
	}
	file struct {
		ContentType string `header:"Content-Type"`
		Disposition string `header:"Content-Disposition"`
		Body        []byte
	}
)

func (s api) itemRoutes() {
	rest.Handle(s.API, operation("listAccessReviewItems", http.MethodGet, "/{accessReview}/items", "List the logins of a review that you may see"),
		"accessReview:get", s.items)
	rest.Handle(s.API, operation("decideAccessReview", http.MethodPost, "/{accessReview}:decide", "Keep or revoke one login"),
		"accessReview:decide", s.decide)
	s.Dangerous(rest.Danger{Action: plan.Revoke, Describe: s.describeDecision}, "decideAccessReview")

	op := operation("exportAccessReview", http.MethodGet, "/{accessReview}:export", "Export a review with all its decisions")
	op.Responses = fileResponse()
	rest.Handle(s.API, op, "accessReview:export", s.export)
}

func fileResponse() map[string]*huma.Response {
	return map[string]*huma.Response{"200": {Description: "the file, with the media type of its format",
		Content: map[string]*huma.MediaType{"*/*": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}}}
}

// ownedOr returns a test for the logins that the caller owns, or for all if the caller holds the permission on the review.
func ownedOr(ctx context.Context, permission, name string) (func(review.Login) bool, error) {
	reach, err := rest.ReachOf(ctx, permission)
	caller, all := rest.PrincipalOf(ctx), reach.Covers(name)
	return func(l review.Login) bool {
		return all || l.Owner == caller.Subject || slices.Contains(caller.Groups, l.Owner)
	}, err
}

func (s api) items(ctx context.Context, in *itemsRequest) (*rest.PageOutput[review.AccessReviewItem], error) {
	visible, err := ownedOr(ctx, "accessReview:export", in.name())
	if err := cmp.Or(err, rest.PlainList(in.List, "items")); err != nil {
		return nil, err
	}
	all, err := s.reviews.Items(ctx, in.name())
	all = slices.DeleteFunc(all, func(item review.AccessReviewItem) bool { return !visible(item.Login) })
	return rest.Listed(ctx, s.API, in.List, all, err, func(item review.AccessReviewItem) review.AccessReviewItem { return item },
		func(item review.AccessReviewItem) string { return item.Role })
}

// decidable returns the item of a decision, if the caller may make that decision.
func (s api) decidable(ctx context.Context, name string, d AccessDecision) (review.AccessReviewItem, error) {
	allowed, err := ownedOr(ctx, "accessReview:close", name)
	if err != nil {
		return review.AccessReviewItem{}, err
	}
	item, err := s.reviews.Item(ctx, name, d.Role)
	if err != nil {
		return item, err
	}
	own, err := person.KnownSame(ctx, s.reviews.Database.Store, rest.PrincipalOf(ctx).Subject, item.Holder)
	switch {
	case err != nil:
	case !allowed(item.Login):
		err = review.NoItem(d.Role)
	case d.Decision == review.Revoke && item.Source == review.OfCSM:
		err = fault.New(fault.Refused, "role-needed", "CSM has made the role %q, and the cluster needs it", d.Role).
			Do("keep it; `csm db change-passwords` replaces the passwords of the passwords file")
	case d.Decision == review.Keep && own:
		err = fault.New(fault.Refused, "own-access", "you cannot keep your own access").Do("ask another owner or a security officer")
	}
	return item, err
}

func (s api) describeDecision(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	d := rest.BodyOf[AccessDecision](c)
	item, err := s.decidable(ctx, c.Name, d)
	if d.Decision != review.Revoke || item.Source != database.FromBundle { // only a bundle has a certificate
		p.Action = ""
	}
	switch p.Version = d.Decision + " " + d.Role; {
	case err != nil:
	case d.Decision == review.Keep:
		p.Add("the role %q keeps its access", d.Role)
	case item.Source == review.Foreign:
		p.Add("CSM records the decision but does not own the role %q; an administrator of the ring must drop it", d.Role)
	default:
		p.Add("the role %q is dropped, and its open sessions lose their access; this cannot be undone", d.Role)
		losses, err := s.reviews.Losses(ctx, c.Name, item.Login)
		p.Version += strings.Join(losses, "\n")
		if omitted := approval.AddFitting(p, nil, losses); omitted > 0 {
			p.Add("and %d more logins lose access", omitted)
		}
		return err
	}
	return err
}

func (s api) decide(ctx context.Context, in *decideRequest) (*rest.Body[review.AccessReviewItem], error) {
	d := in.Body
	item, err := s.decidable(ctx, in.name(), d)
	if err != nil {
		return nil, err
	}
	if err := s.reviews.Decide(ctx, in.name(), item.Login, d.Decision, d.Comment, rest.PrincipalOf(ctx).Subject, rest.Actor(ctx)); err != nil {
		return nil, err
	}
	item, err = s.reviews.Item(ctx, in.name(), d.Role)
	return &rest.Body[review.AccessReviewItem]{Body: item}, err
}

func (s api) export(ctx context.Context, in *exportRequest) (*file, error) {
	r, err := s.reviews.Get(ctx, in.name())
	if err != nil {
		return nil, err
	}
	items, err := s.reviews.Items(ctx, in.name())
	if err != nil {
		return nil, err
	}
	out := &file{Disposition: mime.FormatMediaType("attachment", map[string]string{"filename": in.Cluster + "-" + in.ID + "." + in.Format})}
	if in.Format == "json" {
		out.ContentType = "application/json"
		out.Body, err = json.MarshalIndent(map[string]any{"review": r, "items": items}, "", "  ")
		return out, err
	}
	var text bytes.Buffer
	err = (&document.Document{Sections: []document.ReportSection{{Table: table(items)}}}).WriteCSV(&text)
	out.ContentType, out.Body = "text/csv; charset=utf-8", text.Bytes()
	return out, err
}

func table(items []review.AccessReviewItem) *document.ReportTable {
	t := &document.ReportTable{Main: true}
	for name := range strings.FieldsSeq("role source holder owner identities memberOf access since lastUse decision decider comment " +
		"decideTime outcome") {
		t.Columns = append(t.Columns, document.ReportColumn{Name: name})
	}
	join := func(list []string) string { return strings.Join(list, "; ") }
	for _, i := range items {
		t.Add(i.Role, i.Source, i.Holder, i.Owner, join(i.Identities), join(i.MemberOf), join(i.Access), timeCell(i.SinceTime),
			timeCell(i.LastUseTime), cmp.Or(i.Decision, "undecided"), i.Decider, i.Comment, timeCell(i.DecideTime), i.Outcome)
	}
	return t
}

func timeCell(t time.Time) any {
	if t.IsZero() {
		return nil
	}
	return t
}
