// Package refreshapi serves the routes by which a certificate renews itself.
package refreshapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/apps/refresh"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const suffix = "/renewal"

// SelfRenewal says what the holder of a certificate should do.
type SelfRenewal struct {
	RenewTime time.Time `json:"renewTime"`
	Due       bool      `json:"due" doc:"renewTime has passed on the controller's clock"`
	Anchors   string    `json:"anchors" doc:"the CAs to trust, PEM"`
	Withdrawn []string  `json:"withdrawn,omitempty" example:"[\"9f2c01ab\"]" doc:"SHA-256 of each CA to stop trusting, in hex"`
	Confirm   bool      `json:"confirm" doc:"send a confirmation once the application has loaded the files"`
	NewKey    bool      `json:"newKey,omitempty" doc:"the next certificate should have a new key"`
}

// SelfRenewalBody asks for the next certificate.
type SelfRenewalBody struct {
	CSR      string `json:"csr" minLength:"1" maxLength:"32768" doc:"PEM, with the certificate's subject and no extensions"`
	Location string `json:"location,omitempty" maxLength:"1024" doc:"as in getSelfRenewal"`
}

// SelfRenewalChain is the next certificate.
type SelfRenewalChain struct {
	Chain string `json:"chain,omitempty" doc:"PEM, leaf first; absent in a dry run"`
}

// SelfRenewalConfirmation says what the application has loaded.
type SelfRenewalConfirmation struct {
	Anchors  []string `json:"anchors" maxItems:"64" example:"[\"9f2c01ab\"]" doc:"SHA-256 of each CA that it trusts, in hex"`
	Location string   `json:"location,omitempty" maxLength:"1024" doc:"as in getSelfRenewal"`
}

// SelfRenewalFailure says why a holder's check failed.
type SelfRenewalFailure struct {
	Code     string `json:"code" minLength:"1" maxLength:"64" example:"hook-failed"`
	Message  string `json:"message" maxLength:"1024" example:"the files are new, but the hook failed"`
	Location string `json:"location,omitempty" maxLength:"1024" doc:"as in getSelfRenewal"`
}

// Path is the path of a certificate.
type Path struct {
	rest.TenantPath
	Certificate string `path:"certificate" maxLength:"64" example:"9f2c01ab" doc:"its whole SHA-256, in hex"`
}

func (p Path) name() string { return resource.Certificate(p.Tenant, p.Certificate) }

func (p Path) contact(ctx context.Context, location, cluster string) refresh.Contact {
	return refresh.Contact{Certificate: p.name(), Leaf: rest.PrincipalOf(ctx).Presented, Location: location, Cluster: cluster}
}

type api struct{ *refresh.Service }

// Feature returns the routes and their authenticator.
func Feature(s *refresh.Service) feature.Feature {
	return feature.Feature{Routes: api{s}.routes, Authenticators: []rest.Authenticator{holders{s}}}
}

func (s api) routes(a *rest.API) {
	op := func(id, method, verb, summary string) huma.Operation {
		return rest.Guarded(huma.Operation{OperationID: id, Method: method, Summary: summary, Tags: []string{"certificates"},
			Path:        "/v1/tenants/{tenant}/certificates/{certificate}" + suffix + verb,
			Description: "The client certificate must be this certificate, and its application must allow selfRenewal."}, onlyHolder)
	}
	rest.Handle(a, op("getSelfRenewal", http.MethodGet, "", "Ask whether your certificate is due"), rest.Authenticated, s.get)
	rest.Handle(a, op("issueSelfRenewal", http.MethodPost, ":issue", "Renew your certificate"), rest.Authenticated, s.issue)
	rest.Handle(a, op("confirmSelfRenewal", http.MethodPost, ":confirm", "Confirm that you use this certificate, and extend its bundle"),
		rest.Authenticated, s.confirm)
	rest.Handle(a, op("reportSelfRenewal", http.MethodPost, ":report", "Tell your application's owners that your renewal fails"),
		rest.Authenticated, s.report)
}

func (s api) get(ctx context.Context, in *struct {
	Path
	rest.Read
	Cluster  string `query:"cluster" maxLength:"63" example:"prod-eu" doc:"also trust the CAs of the cluster with this ID"`
	Location string `query:"location" maxLength:"1024" example:"web1:/etc/orders/orders.zip" doc:"host and file; tells copies apart"`
}) (*rest.Body[SelfRenewal], error) {
	if in.Cluster != "" {
		in.Cluster = resource.Cluster(in.Tenant, in.Cluster)
	}
	h, err := s.allowed(ctx, in.contact(ctx, in.Location, in.Cluster))
	if err != nil {
		return nil, err
	}

	out := SelfRenewal{RenewTime: h.RenewTime, Due: !s.Clock.Now().Before(h.RenewTime), Anchors: string(certificate.EncodeDER(h.Anchors...)),
		Withdrawn: h.Withdrawn}
	if out.NewKey, err = s.WantsNewKey(ctx, h); err != nil {
		return nil, err
	}
	out.Confirm, err = s.AwaitsConfirmation(ctx, h)
	return &rest.Body[SelfRenewal]{Body: out}, err
}

// allowed returns a holder that may renew.
func (s api) allowed(ctx context.Context, c refresh.Contact) (*refresh.Holder, error) {
	h, err := s.Holder(ctx, c)
	if err != nil {
		return nil, err
	}
	return h, s.NoteRefusal(ctx, h, h.Refusal)
}

// latest catches up first, because the certificate may have just been revoked through another controller.
func (s api) latest(ctx context.Context, p Path, location string) (*refresh.Holder, error) {
	if err := s.Quorum.Linearize(ctx); err != nil {
		return nil, err
	}
	return s.allowed(ctx, p.contact(ctx, location, ""))
}

func (s api) issue(ctx context.Context, in *struct {
	Path
	rest.Created
	Body SelfRenewalBody
}) (*rest.Body[SelfRenewalChain], error) {
	h, err := s.latest(ctx, in.Path, in.Body.Location)
	if err != nil {
		return nil, err
	}
	csr, err := certificate.FindRequest([]byte(in.Body.CSR))
	if err != nil {
		return nil, err
	}
	chain, err := s.Issue(ctx, h, csr)
	return &rest.Body[SelfRenewalChain]{Body: SelfRenewalChain{Chain: string(certificate.EncodeDER(chain...))}}, s.NoteRefusal(ctx, h, err)
}

func (s api) confirm(ctx context.Context, in *struct {
	Path
	rest.Created
	Body SelfRenewalConfirmation
}) (*struct{}, error) {
	h, err := s.latest(ctx, in.Path, in.Body.Location)
	if err != nil {
		return nil, err
	}
	return nil, s.NoteRefusal(ctx, h, rest.Effect(s.Confirm(ctx, h, in.Body.Anchors)))
}

func (s api) report(ctx context.Context, in *struct {
	Path
	rest.Created
	Body SelfRenewalFailure
}) (*struct{}, error) {
	h, err := s.Holder(ctx, in.contact(ctx, in.Body.Location, ""))
	if err != nil {
		return nil, err
	}
	return nil, rest.Effect(s.Report(ctx, h, in.Body.Code, in.Body.Message))
}
