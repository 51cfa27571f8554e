// Package hsmapi serves the HSM tokens of all controllers over REST, and lets controllers use each other's.
package hsmapi

import (
	"context"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm"
	"github.com/cassandra-security-manager/csm/controller/keys/hsm/hsmlog"
	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Deps are the packages behind the routes.
type Deps struct {
	Env feature.Env
	// Requiring returns the authorities whose keys must have a protection.
	Requiring func(context.Context, keyring.Protection) ([]string, error)
	Tokens    *hsm.Tokens
	Peers     *Peers
	// Recorder records the tokens' operations.
	Recorder *hsmlog.Recorder
	// Unsealed reports whether this controller may use keys.
	Unsealed func() bool
}

type api struct {
	*rest.API
	Deps
}

// Feature returns the routes, loops and metrics for HSM tokens.
func Feature(d Deps) feature.Feature {
	return feature.Feature{Diagnose: d.diagnose,
		Permissions: permissions, Routes: d.routes, Peers: d.servePeers, Metrics: []feature.Metrics{d.metrics()},
		Loops: []feature.Loop{{Name: "keep the HSM tokens open", AfterRestore: feature.Local, Run: d.Tokens.Run},
			{Name: "record the operations of HSMs and Vault", AfterRestore: feature.Local, Run: d.Recorder.Run}}}
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.registerTokens()
}
