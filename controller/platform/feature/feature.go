// Package feature defines a controller feature: the state of one thing that operators manage, and the code serving it.
//
// A feature is one folder and one line in controller/server/features.go. The folder holds the tables and commands
// (state.Module), the rules and their tests. Its subfolder NAMEapi holds the constructor, and NAMEcli the csm commands.
//
// The constructor returns a Feature. It takes an Env, and a Deps that names the few shared services that it needs;
// server.Wire builds those. It builds everything else itself. A feature imports only its own layer and those below
// (docs/internals/architecture.md). What it needs from above is a function or a small interface in its Deps.
//
// The feature's keys in controller.yaml are a struct in its folder and one field of settings.Config.
// docs/internals/add-a-feature.md walks through an example.
package feature

import (
	"context"
	"net"
	"net/http"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

// Feature is what a running controller does for one feature. Every part is optional.
type Feature struct {
	// Routes registers the REST routes and the kinds of resources that can be watched.
	Routes rest.Routes

	// Permissions declares the permissions of the routes, and which built-in roles hold them.
	Permissions rest.Permissions

	// Events declares the types of the audit events that the feature records.
	Events []events.Type

	// Authenticators recognise the feature's own kinds of credentials on the API port.
	Authenticators []rest.Authenticator

	// Public holds handlers for paths outside /v1/ on the API port, by their http.ServeMux patterns. They need no login.
	Public map[string]http.Handler

	// Listeners are ports of the feature's own.
	Listeners []Listener

	// Peers registers gRPC services that only other controllers can call, through Quorum.Dial.
	Peers func(grpc.ServiceRegistrar)

	// Loops run in the background while the controller runs.
	Loops []Loop

	// Jobs are the kinds of jobs that the feature starts through Env.Jobs.
	Jobs []jobs.Kind

	// Conditions returns what is wrong now. It runs for each status request, so it reads only local data.
	Conditions health.Source

	// Diagnose is like Conditions for checks that are slow or ask other controllers. Only the doctor and alerts run it.
	Diagnose health.Source

	// Metrics are read at each scrape.
	Metrics []Metrics
}

// Register adds the feature's part of the API port.
func (f Feature) Register(a *rest.API) {
	a.Declare(f.Permissions)
	a.DeclareEvents(f.Events...)
	a.AddAuthenticators(f.Authenticators...)
	if f.Routes != nil {
		f.Routes(a)
	}
	for pattern, h := range f.Public {
		a.HandlePublic(pattern, h)
	}
}

// Listener is a TCP port. The controller opens all ports before it serves any.
type Listener struct {
	// Key is the configuration key of Address, which an error names.
	Key, Address string
	// Serve blocks until Stop is called. Any other end stops the controller.
	Serve func(net.Listener) error
	// Stop ends Serve. It may let requests finish until ctx ends.
	Stop func(ctx context.Context)
}
