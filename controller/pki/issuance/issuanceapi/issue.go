package issuanceapi

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/access"
	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// IssueBody asks for a certificate.
type IssueBody struct {
	CSR       string   `json:"csr,omitempty" minLength:"1" maxLength:"65536" doc:"one PKCS#10 request: PEM, or base64 of PEM or DER. Its key and signature count; its names are asked for, unless names are given here. Needed without serverKey and publicKey"`
	PublicKey string   `json:"publicKey,omitempty" minLength:"1" maxLength:"8192" doc:"instead of csr: a key of ML-KEM, PEM, which cannot sign a request. challenge and answer prove that you have the private key"`
	Challenge []byte   `json:"challenge,omitempty" maxLength:"1024" doc:"from :challengeKey"`
	Answer    []byte   `json:"answer,omitempty" maxLength:"64" doc:"HMAC-SHA256 of the challenge, under the secret that its ciphertext carries"`
	ServerKey string   `json:"serverKey,omitempty" enum:"P-384,P-521,RSA-4096" doc:"instead of csr: the controller makes the private key, and keeps it until :takeKey"`
	Authority string   `json:"authority" minLength:"1" maxLength:"256" doc:"name or id"`
	Region    string   `json:"region,omitempty" maxLength:"63" doc:"prefer the issuer of this region; default the region of the controller"`
	DNS       []string `json:"dns,omitempty" maxItems:"64"`
	IPs       []string `json:"ips,omitempty" maxItems:"64"`
	URIs      []string `json:"uris,omitempty" maxItems:"8"`
	Subject   string   `json:"subject,omitempty" maxLength:"64" doc:"common name"`
	Profile   string   `json:"profile,omitempty" enum:"application,server" doc:"application: clientAuth; server: serverAuth and clientAuth. Default server when the request asks for serverAuth, else application"`
	Template  string   `json:"template,omitempty" maxLength:"63" doc:"a template of the tenant, or a built-in one; in place of profile"`
	Validity  string   `json:"validity,omitempty" doc:"time span; the profile's default when empty, never beyond its most" example:"720h"`

	PreferredValidity string `json:"preferredValidity,omitempty" maxLength:"32" example:"2160h" doc:"applies without validity, as far as the template and policies allow"`

	Renews  string `json:"renews,omitempty" maxLength:"256" doc:"name or id of the certificate that this one replaces: before a busy signer, what ends sooner goes first. What replaces nothing goes before all that can wait"`
	StoreAs string `json:"storeAs,omitempty" maxLength:"63" doc:"also store the certificate in Vault under this name, for an application that reads it there"`
}

// IssuedCertificate is the answer to a request.
type IssuedCertificate struct {
	Certificate
	Changes  []issuance.Change `json:"changes,omitempty" doc:"each difference between what the request asks for and what the certificate says"`
	Warnings []string          `json:"warnings,omitempty" doc:"peers that refuse this certificate"`
	Stored   string            `json:"stored,omitempty" doc:"where it is in Vault"`
	Problem  string            `json:"problem,omitempty" doc:"why it was not stored in Vault; the certificate is issued all the same"`
	Key      *CertificateKey   `json:"key,omitempty" doc:"the private key that the controller made; :takeKey gives it out"`

	// preview is set in a dry run.
	preview *issuance.Preview
}

func (s *api) issuing() {
	tags := []string{"certificates"}
	rest.Handle(s.API, rest.ConfirmedByCommand(rest.AnswersWhole(rest.Filtered(huma.Operation{OperationID: "issueCertificate",
		Method: http.MethodPost, Path: "/v1/tenants/{tenant}/certificates:issue", Tags: tags, DefaultStatus: http.StatusCreated,
		Summary:     "Issue a certificate for an application from a CSR",
		Description: "Agents request the certificates of nodes themselves."}))), "certificate:issue",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.Created
			Body IssueBody
		}) (*rest.One[IssuedCertificate], error) {
			if err := s.requestWithServerKey(ctx, in.Tenant, &in.Body, in.ValidateOnly); err != nil {
				return nil, err
			}
			req, err := s.issueRequest(ctx, in.Tenant, in.Body)
			if err != nil {
				return nil, err
			}
			if req.Due, err = s.dueOf(ctx, in.Tenant, in.Body.Renews); err != nil {
				return nil, err
			}
			if in.Body.StoreAs != "" {
				if s.Vault == nil {
					return nil, fault.New(fault.Unavailable, "no-vault", "this controller has no Vault").
						Do("set vault.address in controller.yaml")
				}
				if err := s.Vault.CanDeliver(in.Tenant, in.Body.StoreAs); err != nil {
					return nil, err
				}
			}
			if in.ValidateOnly {
				whole, err := s.preview(ctx, req)
				if err != nil {
					return nil, err
				}
				return &rest.One[IssuedCertificate]{Body: *whole}, nil
			}
			req.Examined = rest.RequestOf(ctx).Leave
			whole, err := s.issue(ctx, req)
			if err != nil {
				return nil, err
			}
			out := whole.Certificate
			if in.Body.ServerKey != "" {
				whole.Key = s.waitingKey(in.Tenant, out, in.Body.ServerKey)
			}
			if in.Body.StoreAs != "" {
				whole.Stored, err = s.Vault.Deliver(ctx, in.Tenant, in.Body.StoreAs,
					map[string]string{"certificate": out.Chain, "serial": out.Serial,
						"not_after": out.NotAfter.Format(time.RFC3339), "name": out.Name})
				if err != nil {
					whole.Stored, whole.Problem = "", err.Error()
				}
			}
			return &rest.One[IssuedCertificate]{ETag: out.ETag, Body: *whole}, nil
		})
	rest.Handle(s.API, huma.Operation{OperationID: "importCertificate", Method: http.MethodPost,
		Path: "/v1/tenants/{tenant}/certificates:import", Tags: tags,
		Summary: "Record a certificate that was signed offline with the recovery share"}, "certificate:import",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			Body struct {
				Record []byte `json:"record" maxLength:"131072" doc:"the record of the entry that csm certificate issue-offline wrote"`
			}
		}) (*rest.Body[Certificate], error) {
			name, err := s.Issuance.Import(ctx, in.Tenant, in.Body.Record, rest.Actor(ctx))
			if err != nil {
				return nil, err
			}
			c, err := s.oneCertificate(ctx, name)
			if err != nil {
				return nil, err
			}
			return &rest.Body[Certificate]{Body: c.Body}, nil
		})
}

// preview answers a dry run.
func (s *api) preview(ctx context.Context, req issuance.Request) (*IssuedCertificate, error) {
	p, err := s.Issuance.Validate(ctx, req)
	if err != nil {
		return nil, err
	}
	return &IssuedCertificate{Certificate: Certificate{State: "active", DNS: p.Names.DNS, IPs: p.Names.IPStrings(), URIs: p.Names.URIs,
		Template: p.Template, Subject: p.Subject, Issuer: p.Issuer}, Changes: p.Changes, Warnings: p.Warnings, preview: p}, nil
}

func (s *api) issue(ctx context.Context, req issuance.Request) (*IssuedCertificate, error) {
	issued, err := s.Issuance.Issue(ctx, req)
	if err != nil {
		return nil, err
	}
	c := issued.Record
	if c == nil {
		_ = s.Quorum.CatchUp(ctx)
		if c, err = s.Ledger.Get(ctx, issued.Name); err != nil {
			return nil, err
		}
	}
	out := s.wholeCertificate(ctx, c)
	out.Chain = out.PEM + string(certificate.EncodeDER(issued.Chain[1:]...))
	return &IssuedCertificate{Certificate: out, Changes: issued.Changes, Warnings: issued.Warnings}, nil
}

func (s *api) issueRequest(ctx context.Context, tenant string, b IssueBody) (issuance.Request, error) {
	own, err := s.ownApplications(ctx, tenant)
	if err != nil {
		return issuance.Request{}, err
	}
	return s.restrictedRequest(ctx, tenant, b, own)
}

// restrictedRequest reads a body for a caller whose result of ownApplications is own.
func (s *api) restrictedRequest(ctx context.Context, tenant string, b IssueBody, own []*access.Application) (issuance.Request, error) {
	var der, key []byte
	var err error
	if b.PublicKey != "" {
		key, err = receiver(b.PublicKey)
	} else {
		der, err = certificate.FindRequest([]byte(b.CSR))
	}
	if err != nil {
		return issuance.Request{}, err
	}
	names, err := certificate.ParseNames(nil, b.IPs, b.URIs)
	if err != nil {
		return issuance.Request{}, err
	}
	names.DNS = b.DNS // issuance checks them, because the template decides on wildcards
	if names, err = s.withRequestedNames(ctx, tenant, names, der); err != nil {
		return issuance.Request{}, err
	}

	validity, err := rest.Span("validity", b.Validity)
	if err != nil {
		return issuance.Request{}, err
	}
	preferred, err := rest.Span("preferredValidity", b.PreferredValidity)
	if err != nil {
		return issuance.Request{}, err
	}
	if b.Region == "" {
		b.Region = s.Env.Region
	}
	if b.Template != "" && b.Profile != "" && b.Template != b.Profile {
		return issuance.Request{}, fault.New(fault.Invalid, "bad-template", "the request names a template and another profile").
			Do("send only the template")
	}
	r := issuance.Request{RequestID: rest.RequestOf(ctx).Idempotency, Actor: rest.Actor(ctx),
		Reason: rest.RequestOf(ctx).Reason, Tenant: tenant, Authority: rest.FullName(tenant, "authority", b.Authority), Region: b.Region,
		Template: cmp.Or(b.Template, b.Profile), CSR: der, FromCSR: true, Names: names, Subject: b.Subject, Validity: validity,
		PreferredValidity: preferred,
		Key:               key, Possession: func() error { return s.challenges.Check(ctx, tenant, key, b.Challenge, b.Answer) }}
	s.restrict(ctx, &r, own, b.StoreAs)
	return r, nil
}

// dueOf is when the certificate ends that is to be replaced; zero when it is none, or one that must not be relied on.
func (s *api) dueOf(ctx context.Context, tenant, renews string) (time.Time, error) {
	if renews == "" {
		return time.Time{}, nil
	}
	if !strings.Contains(renews, "/") {
		renews = resource.Certificate(tenant, renews)
	}
	if err := s.authorizeCertificate(ctx, "certificate:issue", renews); err != nil {
		return time.Time{}, err
	}
	c, err := s.Ledger.Get(ledger.OptionalBodies(ctx), renews)
	if err != nil {
		return time.Time{}, err
	}
	if c.Tenant != tenant || c.Node != "" || c.Identity != "" || c.Template == "root" || c.Template == "issuer" {
		return time.Time{}, fault.New(fault.Refused, "not-an-application",
			"%.200s is not a certificate of an application of this tenant", renews).
			Do("name the one that this certificate replaces, or leave renews out")
	}
	if c.State != ledger.Active {
		return time.Time{}, nil
	}
	return c.NotAfter, nil
}
