package orders

import (
	"context"
	"sync"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// turns lets a controller make one call at a time to each authority's signer, because clients such as lego lock their account
// and their port. Orders and tests share it.
type turns struct{ byAuthority sync.Map }

// take waits for the authority's turn. The caller must call done.
func (t *turns) take(ctx context.Context, authority string) (done func(), _ error) {
	stored, _ := t.byAuthority.LoadOrStore(authority, make(chan struct{}, 1))
	turn := stored.(chan struct{})

	select {
	case turn <- struct{}{}:
		return func() { <-turn }, nil
	case <-ctx.Done():
		return nil, fault.New(fault.Conflict, "signer-busy", "the signer of %s is busy with other requests", resource.Last(authority)).
			Do("try again later; `csm ca orders %s` shows the open orders", resource.Last(authority))
	}
}
