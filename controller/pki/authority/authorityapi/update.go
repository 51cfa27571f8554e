package authorityapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// AuthorityChange changes an authority. A field that is left out keeps its value.
type AuthorityChange struct {
	DisplayName *string `json:"displayName,omitempty" maxLength:"256" example:"Payments" doc:"existing certificates keep their subjects"`
}

func (s *api) updateAuthority(base string, tags []string) {
	rest.Handle(s.API, huma.Operation{OperationID: "updateAuthority", Method: http.MethodPost, Path: base + "/{authority}:update",
		Tags: tags, Summary: "Change the display name of an authority"}, "authority:update",
		func(ctx context.Context, in *struct {
			AuthorityPath
			rest.Created
			Body AuthorityChange
		}) (*rest.One[Authority], error) {
			if err := s.Authorities.Update(ctx, in.name(), in.Body.DisplayName, rest.Actor(ctx)); err != nil {
				return nil, err
			}
			a, err := s.authority(ctx, in.name())
			return &rest.One[Authority]{ETag: a.ETag, Body: a}, err
		})
}
