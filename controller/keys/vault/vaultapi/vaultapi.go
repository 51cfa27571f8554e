// Package vaultapi serves the state of Vault as each controller sees it, tests what a controller needs of Vault, and re-encrypts
// with the newest versions of the transit keys.
//
// It never reports a rewrap as complete while a controller or a key is left out.
package vaultapi

import (
	"context"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Members reaches the other controllers.
type Members interface {
	Members(ctx context.Context) ([]consensus.Member, error)
	Dial(ctx context.Context, name string) (grpc.ClientConnInterface, error)
}

// Deps are the packages behind the routes.
type Deps struct {
	Env     feature.Env
	Local   *Local
	Members Members
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes, conditions and metrics for Vault.
func Feature(d Deps) feature.Feature {
	f := feature.Feature{Diagnose: d.diagnose,
		Permissions: permissions, Routes: func(a *rest.API) { (&api{a, d}).routes() }, Peers: d.servePeers}
	if d.Local.Client != nil {
		f.Metrics = []feature.Metrics{metrics(d.Local.Client)}
	}
	return f
}
