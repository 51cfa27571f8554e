package authorityapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/api/rest"
	"github.com/cassandra-security-manager/csm/controller/authority"
	"github.com/cassandra-security-manager/csm/controller/fleet/fleetapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// renewals replace an issuing CA by one with its key, or with a new one.
func (s *api) renewals(base string, tags []string) {
	for _, v := range []struct {
		id, verb, summary, reason string
		do                        func(ctx context.Context, issuer, actor, reason string) (*authority.Issuer, error)
	}{
		{"renewIssuer", "renew", "Renew the certificate of an issuing CA for the same key; the issuer before is retired", "renewed", s.Authorities.Renew},
		{"rekeyIssuer", "rekey", "Replace an issuing CA by one with a new key; the issuer before is retired", "given a new key", s.Authorities.Rekey},
	} {
		rest.Handle(s.API, huma.Operation{OperationID: v.id, Method: http.MethodPost, Path: base + "/{authority}/issuers/{issuer}:" + v.verb, Tags: tags, Summary: v.summary}, "issuer:create",
			func(ctx context.Context, in *struct {
				AuthorityPath
				Issuer string `path:"issuer" maxLength:"63"`
				rest.Created
				Body fleetapi.ReasonBody
			}) (*rest.One[Issuer], error) {
				name := resource.Issuer(in.name(), in.Issuer)
				if in.ValidateOnly {
					return &rest.One[Issuer]{}, s.Authorities.CheckRenew(ctx, name)
				}
				i, err := v.do(ctx, name, rest.Actor(ctx), cmp.Or(in.Body.Reason, v.reason))
				if fault.HasReason(err, "issuer-not-active") {
					i, err = s.firstAnswer(ctx, name, err)
				}
				if err != nil {
					return nil, err
				}
				out := issuerOf(*i)
				return &rest.One[Issuer]{ETag: out.ETag, Body: out}, nil
			})
	}
}

// firstAnswer is the issuing CA that an earlier try of this request made in place of a retired one. Without such a try the refusal stands.
func (s *api) firstAnswer(ctx context.Context, retired string, refusal error) (*authority.Issuer, error) {
	made, err := s.RanAt(ctx, &clusterv1.CreateIssuer{})
	if err != nil || made.IsZero() {
		return nil, cmp.Or(err, refusal)
	}
	return s.Authorities.Successor(ctx, retired, made)
}
