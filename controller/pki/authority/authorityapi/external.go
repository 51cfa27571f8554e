package authorityapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// external registers the two steps for an issuing CA that an external CA signs: request and install.
func (s *api) external(base string, tags []string) {
	pemOf := map[string]*huma.Response{"200": {Description: "PEM",
		Content: map[string]*huma.MediaType{"application/x-pem-file": {Schema: &huma.Schema{Type: "string"}}}}}
	rest.Handle(s.API, huma.Operation{OperationID: "requestIssuer", Method: http.MethodPost, Path: base + "/{authority}:csr",
		Tags: tags, Responses: pemOf,
		Summary: "Create a key for an issuing CA, and a CSR for an external CA to sign; the authority need not exist yet"}, "issuer:create",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Created
			Body struct {
				Region        string `json:"region" maxLength:"63"`
				Cross         bool   `json:"cross,omitempty" doc:"a request for a cross-certificate of the root instead; the other fields must be empty"`
				Algorithm     string `json:"algorithm,omitempty" maxLength:"16" doc:"default P-384"`
				KeyProtection string `json:"keyProtection,omitempty" enum:"hsm,vault,any" doc:"hsm, vault: the key never leaves an HSM, or Vault, and the authority accepts no other key; default any. An authority that exists keeps its own."`
				Signatures    string `json:"signatures,omitempty" enum:"hybrid,classical" doc:"hybrid: the request names a post-quantum key in the extension 2.5.29.72, which the external CA must copy; default that of the root, or classical"`
			}
		}) (*pemOutput, error) {
			if b := in.Body; b.Cross {
				if b.Region+b.Algorithm+b.KeyProtection+b.Signatures != "" {
					return nil, fault.New(fault.Invalid, "bad-request", "a request for a cross-certificate is for the root's present key").
						Do("leave out the region and the settings of a new key")
				}
				return s.requestCross(ctx, in.name(), in.ValidateOnly)
			}

			s.warnOfRegions(ctx, in.Body.Region)
			if in.ValidateOnly {
				_, _, err := s.Authorities.CheckRequest(ctx, in.name(), in.Body.Region, algorithm.Key(in.Body.Algorithm))
				return &pemOutput{ContentType: "application/x-pem-file"}, err
			}
			der, err := s.Authorities.Request(ctx, in.name(),
				authority.RequestOptions{Region: in.Body.Region, Algorithm: algorithm.Key(in.Body.Algorithm),
					KeyProtection: protectionOf(in.Body.KeyProtection), Signatures: authority.Signatures(in.Body.Signatures),
					Actor: rest.Actor(ctx)})
			return &pemOutput{ContentType: "application/x-pem-file", Body: certificate.EncodeRequest(der)}, err
		})
	rest.Handle(s.API, huma.Operation{OperationID: "listIssuerRequests", Method: http.MethodGet, Path: "/v1/tenants/{tenant}/issuerRequests",
		Tags: tags, Summary: "List the requests for issuing CAs whose answers are not installed yet"}, "issuer:list", s.listIssuerRequests)
	rest.Handle(s.API, huma.Operation{OperationID: "installIssuer", Method: http.MethodPost,
		Path: base + "/{authority}:install", Tags: tags,
		Summary: "Install the certificate that an external CA signed, with its chain; creates the authority if necessary"}, "issuer:create",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Created
			Body struct {
				Chain string `json:"chain" maxLength:"65536" doc:"PEM, or PKCS#7 in PEM or base64: the issuing CA's certificate, what is above it, and the root, in any order"`
			}
		}) (*rest.One[Issuer], error) {
			chain, err := certificate.ReadCertificates([]byte(in.Body.Chain))
			if err != nil {
				return nil, err
			}
			if in.ValidateOnly {
				return &rest.One[Issuer]{}, s.Authorities.CheckInstall(ctx, in.name(), chain)
			}
			i, err := s.Authorities.Install(ctx, in.name(), chain, rest.Actor(ctx))
			if err != nil {
				return nil, err
			}
			v := issuerOf(*i)
			return &rest.One[Issuer]{ETag: v.ETag, Body: v}, nil
		})
}

func (s *api) listIssuerRequests(ctx context.Context, in *struct {
	rest.TenantPath
	rest.List
}) (*rest.PageOutput[authority.IssuerRequest], error) {
	requests, err := s.Authorities.WaitingRequests(ctx, in.Tenant)
	return rest.Listed(ctx, s.API, in.List, requests, err, func(r authority.IssuerRequest) authority.IssuerRequest { return r },
		func(r authority.IssuerRequest) string { return r.Name })
}
