// Package privatekeysapi serves the places of private keys over REST. It returns no key.
package privatekeysapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/inventory/privatekeys"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Feature returns the route.
func Feature(env feature.Env) feature.Feature {
	return feature.Feature{Permissions: rest.Permissions{"keyLocation:list": rest.Readers}, Routes: func(a *rest.API) {
		rest.Handle(a, huma.Operation{OperationID: "listKeyLocations", Method: http.MethodGet, Path: "/v1/system/keyLocations",
			Tags: []string{"keys"}, Summary: "List where each private key is, and why it is outside an HSM or Vault"}, "keyLocation:list",
			func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[privatekeys.PrivateKey], error) {
				if err := rest.PlainList(in.List, "keyLocations"); err != nil {
					return nil, err
				}

				all, err := state.Read(ctx, env.Store, privatekeys.List)
				if err != nil {
					return nil, err
				}
				return rest.ListedInOrder(ctx, a, in.List, all, func(k privatekeys.PrivateKey) privatekeys.PrivateKey { return k })
			})
	}}
}
