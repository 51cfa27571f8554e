package server

import (
	"log/slog"
	"net/http"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/systemca/systemcaapi"
	"github.com/cassandra-security-manager/csm/controller/ops/drill/simulate"
	"github.com/cassandra-security-manager/csm/controller/ops/restore/restoreapi"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/server/datadir"
)

// RESTDeps returns what the REST handler needs besides the routes.
func (s Services) RESTDeps() rest.Deps {
	return rest.Deps{Name: s.Installation.Name, TrustDomain: s.Installation.TrustDomain(), Roots: s.Identity.Roots,
		Guard:  systemcaapi.Guard{People: s.People, SystemCA: s.SystemCA, Clock: s.Clock},
		Quorum: s.Quorum, State: s.Store, Limits: s.Config.Limits.API(), Events: s.Env.Events,
		Clock: s.Clock, JudgeClock: s.JudgeClock, Logger: s.Logger, Tracer: s.Traces.Tracer()}
}

// Features builds all features and registers their jobs.
func (s Services) Features() []feature.Feature {
	all := s.features()
	for _, f := range all {
		s.Env.Jobs.Register(f.Jobs...)
	}
	return all
}

// API returns the REST handler with the routes of the features.
func (s Services) API(d rest.Deps, all []feature.Feature) http.Handler {
	handler := rest.New(d, routesOf(all)...)
	if s.Env.Rehearsal {
		return restoreapi.MarkRehearsal(handler)
	}
	return handler
}

// OpenAPI returns the document of that API, as YAML. It wires a controller whose state and quorum are never opened.
func OpenAPI() ([]byte, error) {
	b := Base{Identity: &datadir.Identity{}, Simulator: &simulate.Simulator{}, Clock: clockwork.NewRealClock(),
		Logger: slog.New(slog.DiscardHandler)}
	s, err := Wire(b, &state.Store{}, &consensus.Node{})
	if err != nil {
		return nil, err
	}
	return rest.OpenAPI(routesOf(s.features())...)
}

func routesOf(all []feature.Feature) (out []rest.Routes) {
	for _, f := range all {
		out = append(out, f.Register)
	}
	return out
}
