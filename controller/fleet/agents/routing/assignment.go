package routing

import (
	"context"
	"maps"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/tenantscope"
)

const (
	// assignmentEvery is how often a running loop checks that its tenants are still its own.
	assignmentEvery = 500 * time.Millisecond
	// assignmentMaxAge is how long a controller keeps its tenants without contact with a leader. The others soon replace it.
	assignmentMaxAge = 4 * time.Second
)

// assignment is a controller's share of the leader's work.
type assignment struct {
	leads bool
	// bound maps each bound tenant to whether this controller does its work.
	bound map[string]bool
}

func (a assignment) covers(tenant string) bool {
	if mine, bound := a.bound[tenant]; bound {
		return mine
	}
	return a.leads
}

func (a assignment) isIdle() bool {
	for _, mine := range a.bound {
		if mine {
			return false
		}
	}
	return !a.leads
}

// currentAssignment returns this controller's share. Each bound tenant goes to the first of its ready holders.
func (r *Router) currentAssignment(ctx context.Context) (assignment, error) {
	leading, cancel := r.Quorum.WhileLeader(ctx)
	defer cancel()
	a := assignment{leads: leading.Err() == nil, bound: map[string]bool{}}
	all, err := r.bindings(ctx)
	for tenant, b := range all {
		ready := r.Ready(b)
		a.bound[tenant] = len(ready) > 0 && ready[0] == r.Controller && r.holdsKeys(b) && r.Quorum.Age() <= assignmentMaxAge
	}
	return a, err
}

// WhileAssigned implements feature.Env.WhileAssigned. The context says which tenants this controller works for, and ends when
// that changes. If there are none, it has already ended.
func (r *Router) WhileAssigned(ctx context.Context) (context.Context, context.CancelFunc) {
	a, err := r.currentAssignment(ctx)
	while := context.WithCancel
	if a.leads {
		while = r.Quorum.WhileLeader
	}
	ctx, cancel := while(ctx)
	if err != nil || a.isIdle() {
		cancel()
		return ctx, cancel
	}
	go func() {
		defer cancel()
		tick := time.NewTicker(assignmentEvery)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if now, err := r.currentAssignment(ctx); err != nil || now.leads != a.leads || !maps.Equal(now.bound, a.bound) {
				return
			}
		}
	}()
	return tenantscope.With(ctx, a.covers), cancel
}
