// Package routing forwards the work of a tenant that is bound to regions to a holder: a controller there that has the
// tenant's keys. That covers HTTP requests, the certificates of nodes, jobs and the leader's loops.
//
// It owns no state. The handler behind the router serves a forwarded call, so it is never forwarded again. The router
// does not enforce residency: the keyring stops a controller that serves a request without the tenant's keys.
package routing

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"

	"github.com/cassandra-security-manager/csm/controller/keys/keyring"
	"github.com/cassandra-security-manager/csm/controller/platform/consensus"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/watched"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Quorum is the router's view of the controllers. *consensus.Node implements it.
type Quorum interface {
	AgentEndpoints() []consensus.AgentEndpoint
	Answers(controller string) bool
	Age() time.Duration
	Dial(ctx context.Context, controller string) (grpc.ClientConnInterface, error)
	WhileLeader(ctx context.Context) (context.Context, context.CancelFunc)
}

// Router routes for one controller. Set its fields before the first call.
type Router struct {
	Controller, Region string
	Store              *state.Store
	Quorum             Quorum
	// Unsealed reports whether this controller's keyring is open.
	Unsealed func() bool

	// Forwarded counts the calls that a holder answered, and Unreached those that no holder answered.
	Forwarded, Unreached atomic.Uint64

	cached watched.Value[map[string]keyring.Binding]

	peers service
}

// bindings returns the bindings by tenant. It runs for every request, so it reads them only after a change.
func (r *Router) bindings(ctx context.Context) (map[string]keyring.Binding, error) {
	names := []string{keyring.BindingsChanged, keyring.DEKs, resource.Controller("")}
	return r.cached.Get(r.Store, names, func(map[string]keyring.Binding) (map[string]keyring.Binding, error) {
		all, err := state.Read(ctx, r.Store, keyring.Bindings)

		byTenant := make(map[string]keyring.Binding, len(all))
		for _, b := range all {
			byTenant[b.Tenant] = b
		}
		return byTenant, err
	})
}

// remoteBinding returns the binding of a tenant whose keys this controller cannot use, or else nil.
func (r *Router) remoteBinding(ctx context.Context, tenant string) (*keyring.Binding, error) {
	all, err := r.bindings(ctx)
	if b, bound := all[tenant]; bound && !r.holdsKeys(b) {
		return &b, nil
	}
	return nil, err
}

func (r *Router) holdsKeys(b keyring.Binding) bool {
	return b.Allows(r.Region) && slices.Contains(b.Holders, r.Controller) && r.Unsealed()
}

// Serves reports whether this controller can do all work of a tenant.
func (r *Router) Serves(tenant string) bool {
	b, err := r.remoteBinding(context.Background(), tenant)
	return err == nil && b == nil
}

// Ready returns the holders that answer, are unsealed and follow a leader, by name.
func (r *Router) Ready(b keyring.Binding) []string {
	endpoints := r.Quorum.AgentEndpoints()
	return slices.DeleteFunc(slices.Clone(b.Holders), func(name string) bool {
		return !slices.ContainsFunc(endpoints, func(d consensus.AgentEndpoint) bool { return d.Name == name && d.Ready })
	})
}

// holdersToTry returns the other holders in the order in which to try them. After the ready ones come those that merely
// answer: they have just started, or can still serve reads.
func (r *Router) holdersToTry(b keyring.Binding) []string {
	names := r.Ready(b)
	for _, name := range b.Holders {
		if !slices.Contains(names, name) && r.Quorum.Answers(name) {
			names = append(names, name)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == r.Controller })
}

// catchUpWithin limits the wait for writes that the other controller has seen. After a timeout, reads here are merely stale.
const catchUpWithin = 2 * time.Second

func (r *Router) catchUp(ctx context.Context, index uint64) {
	if r.Store.Applied() >= index {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpWithin)
	defer cancel()
	_ = r.Store.WaitApplied(ctx, index)
}
