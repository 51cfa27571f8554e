package authorityapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance/issuanceapi"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

func (s *api) exporting(base string, tags []string) {
	rest.Handle(s.API, huma.Operation{OperationID: "exportAuthority", Method: http.MethodPost,
		Path: base + "/{authority}:export", Tags: tags,
		Summary: "Get the trust anchors of an authority as a file", Responses: issuanceapi.ExportAnswer()}, "authority:get",
		func(ctx context.Context, in *struct {
			AuthorityPath
			Body issuanceapi.ExportBody
		}) (*issuanceapi.ExportedFile, error) {
			anchors, err := s.Authorities.Anchors(ctx, in.name())
			if err != nil {
				return nil, err
			}
			return in.Body.File(in.Authority, anchors)
		})
}
