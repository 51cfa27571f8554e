package issuanceapi

import (
	"context"
	"net/http"
	"strconv"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/access/approval"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/grouping"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// batchWidth is how many requests of one batch are checked and signed at once. More would crowd out other callers in
// the signer's queue, and fewer would leave the sessions of an HSM idle.
const batchWidth = 8

// BatchIssueBody asks for several certificates.
type BatchIssueBody struct {
	Requests []BatchIssueRequest `json:"requests" minItems:"1" maxItems:"100" nullable:"false"`
}

// BatchIssueRequest is one request of a batch. Its other fields are those of IssueBody.
type BatchIssueRequest struct {
	RequestID string   `json:"requestId,omitempty" maxLength:"128" example:"orders-2027-01" doc:"makes a repeat return the same certificate, in any batch or as the Idempotency-Key of :issue. Default: derived from the batch's Idempotency-Key and the position"`
	CSR       string   `json:"csr" minLength:"1" maxLength:"65536" doc:"one PKCS#10 request: PEM, or base64 of PEM or DER"`
	Authority string   `json:"authority" minLength:"1" maxLength:"256" doc:"name or id"`
	Region    string   `json:"region,omitempty" maxLength:"63" doc:"prefer the issuer of this region; default the region of the controller"`
	DNS       []string `json:"dns,omitempty" maxItems:"64"`
	IPs       []string `json:"ips,omitempty" maxItems:"64"`
	URIs      []string `json:"uris,omitempty" maxItems:"8"`
	Subject   string   `json:"subject,omitempty" maxLength:"64" doc:"common name"`
	Template  string   `json:"template,omitempty" maxLength:"63" doc:"application, server, or a template of the tenant. Default server when the request asks for serverAuth, else application"`
	Validity  string   `json:"validity,omitempty" doc:"time span; the template's default when empty" example:"720h"`
	Renews    string   `json:"renews,omitempty" maxLength:"256" doc:"name or id of the certificate that this one replaces"`
}

// BatchIssued answers a batch.
type BatchIssued struct {
	Results []BatchIssueResult `json:"results" doc:"one for each request, in the same order"`
}

// BatchIssueResult has either a certificate or an error.
type BatchIssueResult struct {
	RequestID   string             `json:"requestId,omitempty" example:"orders-2027-01" doc:"as in the request"`
	Certificate *IssuedCertificate `json:"certificate,omitempty"`
	Error       *rest.Problem      `json:"error,omitempty"`
}

func (s *api) issuingBatches() {
	rest.Handle(s.API, rest.AnswersWhole(rest.Filtered(huma.Operation{OperationID: "batchIssueCertificates",
		Method: http.MethodPost, Path: "/v1/tenants/{tenant}/certificates:batchIssue", Tags: []string{"certificates"},
		Summary: "Issue up to 100 certificates from CSRs",
		Description: "Each request is checked, counted and audited as by :issue, and succeeds or fails alone. " +
			"The status is 200 even if all fail. A request that needs a second person's approval is refused."})),
		"certificate:issue", func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body BatchIssueBody
		}) (*rest.Body[BatchIssued], error) {
			b := batch{api: s, tenant: in.Tenant, dryRun: in.ValidateOnly}
			var err error
			if b.own, err = s.ownApplications(ctx, in.Tenant); err != nil {
				return nil, err
			}
			if b.approvals, err = s.approvals.Rules(ctx, in.Tenant); err != nil {
				return nil, err
			}
			return &rest.Body[BatchIssued]{Body: BatchIssued{Results: b.run(ctx, in.Body.Requests)}}, nil
		})
}

// batch holds what is read once for all its requests.
type batch struct {
	api       *api
	tenant    string
	dryRun    bool
	own       []*access.Application
	approvals approval.Rules
}

func (b batch) run(ctx context.Context, requests []BatchIssueRequest) []BatchIssueResult {
	whole, single := rest.RequestOf(ctx), "/v1/"+resource.Tenant(b.tenant)+"/certificates:issue"
	whole.Leave() // the requests wait for the signer and the log, and issuance limits their processor time itself
	results := make([]BatchIssueResult, len(requests))
	grouping.Together(ctx, len(requests), batchWidth, func(ctx context.Context, i int) {
		r, out := requests[i], &results[i]
		key := r.RequestID
		if key == "" && whole.Idempotency != "" {
			key = whole.Idempotency + "/" + strconv.Itoa(i)
		}
		out.RequestID = r.RequestID
		out.Error = b.api.Item(ctx, single, key, func(ctx context.Context) (err error) {
			out.Certificate, err = b.issue(ctx, r)
			return err
		})
	})
	return results
}

func (b batch) issue(ctx context.Context, r BatchIssueRequest) (*IssuedCertificate, error) {
	req, err := b.api.restrictedRequest(ctx, b.tenant, IssueBody{CSR: r.CSR, Authority: r.Authority, Region: r.Region, DNS: r.DNS,
		IPs: r.IPs, URIs: r.URIs, Subject: r.Subject, Template: r.Template, Validity: r.Validity}, b.own)
	if err != nil {
		return nil, err
	}
	b.refuseUnapproved(&req)
	if req.Due, err = b.api.dueOf(ctx, b.tenant, r.Renews); err != nil {
		return nil, err
	}
	if b.dryRun {
		return b.api.preview(ctx, req)
	}
	return b.api.issue(ctx, req)
}

// refuseUnapproved takes the place of the approval gate, which decides whole requests. It looks at the final template.
func (b batch) refuseUnapproved(r *issuance.Request) {
	permit := r.Permit
	r.Permit = func(g issuance.Granted) error {
		if permit != nil {
			if err := permit(g); err != nil {
				return err
			}
		}
		if b.approvals.Require(&plan.Plan{Action: plan.Issue, Template: g.Template}) {
			return fault.New(fault.Refused, "approval-needed", "certificates of the template %s need a second person's "+
				"approval, which a batch cannot wait for", g.Template).Do("request this one with `csm certificate issue`")
		}
		return nil
	}
}
