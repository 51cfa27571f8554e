package feature

import (
	"context"
	"log/slog"

	"github.com/jonboulle/clockwork"
	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Env is what a controller gives to the constructor of each feature.
//
// The OpenAPI document is built from features whose Store and Quorum are not open. A constructor therefore only
// stores these values. It leaves reading the state, opening files and starting work to loops and handlers.
type Env struct {
	// Controller and Region name this controller. SystemID is the same on all controllers.
	Controller, Region, SystemID string
	// DataDir is the controller's data folder. A feature keeps local files in a subfolder of its own.
	DataDir string
	// Rehearsal is true on a copy that must not reach anything of its original. It runs only local loops and refuses writes, so
	// only a read that connects to something has to check it.
	Rehearsal bool
	// IsTrial is true under `csm-controller dev`.
	IsTrial bool

	// Store reads the replicated state, and Log changes it.
	Store  *state.Store
	Log    state.Log
	Quorum Quorum
	// WhileAssigned replaces Quorum.WhileLeader for loops with ByTenant. If it is nil, the leader does all their work.
	WhileAssigned func(ctx context.Context) (context.Context, context.CancelFunc)
	// Jobs starts the kinds of jobs that features list in Feature.Jobs.
	Jobs *jobs.Jobs

	// Events records audit events that no command describes. A handler in Apply uses state.Apply.Record instead.
	Events *events.Recorder

	// Panicked is written by Attempt and by the loops.
	Panicked *Panicked

	Clock  clockwork.Clock
	Logger *slog.Logger
}

// Quorum is a feature's view of the other controllers. *consensus.Node implements it.
type Quorum interface {
	// WhileLeader returns a context that ends when this controller stops leading. On a follower it has already ended.
	WhileLeader(ctx context.Context) (context.Context, context.CancelFunc)
	// Linearize waits until this controller has applied all earlier writes.
	Linearize(ctx context.Context) error
	// Peers returns the names of the other approved controllers, whether they answer or not.
	Peers() []string
	// Dial returns a connection to the Feature.Peers services of a controller. The caller does not close it.
	Dial(ctx context.Context, controller string) (grpc.ClientConnInterface, error)
}
