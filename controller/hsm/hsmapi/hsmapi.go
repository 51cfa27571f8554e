// Package hsmapi serves the HSM tokens of all controllers over REST, and lets controllers use each other's.
package hsmapi

import (
	"github.com/cassandra-security-manager/csm/controller/api/rest"
	"github.com/cassandra-security-manager/csm/controller/feature"
	"github.com/cassandra-security-manager/csm/controller/hsm"
	"github.com/cassandra-security-manager/csm/controller/hsm/uses"
	"github.com/cassandra-security-manager/csm/controller/state"
)

// Deps are the packages behind the routes.
type Deps struct {
	Tokens *hsm.Tokens
	Peers  *Peers
	// Recorder writes down what the tokens do.
	Recorder *uses.Recorder
	Store    *state.Store
}

type api struct {
	*rest.API
	Deps
}

// Feature is what a controller runs of it.
func Feature(d Deps) feature.Feature {
	f := feature.Feature{Routes: d.routes}
	if d.Tokens != nil { // the OpenAPI document is made without
		f.Metrics = []feature.Metrics{d.metrics()}
		f.Loops = []feature.Loop{{Name: "keep the HSM tokens open", Run: d.Tokens.Run}, {Name: "record the operations of HSMs and Vault", Run: d.Recorder.Run}}
	}
	return f
}

func (d Deps) routes(a *rest.API) {
	s := &api{a, d}
	s.tokens()
}
