package fleet

import (
	"context"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// StoreExpiry is when the certificate in one store of a cluster expires.
type StoreExpiry struct {
	Cluster  string
	NotAfter time.Time
}

// StoreExpiries returns the expiries in [from, to) of the certificates that are in the stores of nodes now.
func (f *Fleet) StoreExpiries(ctx context.Context, from, to time.Time) ([]StoreExpiry, error) {
	return state.Read(ctx, f.read, func(ctx context.Context, q state.Querier) ([]StoreExpiry, error) {
		return state.Collect(ctx, q, func(r state.Scanner) (e StoreExpiry, err error) {
			var ms int64
			err = r.Scan(&e.Cluster, &ms)
			e.NotAfter = time.UnixMilli(ms)
			return e, err
		}, `SELECT n.cluster, s.not_after_ms FROM stores s JOIN nodes n ON n.name = s.node
			WHERE s.not_after_ms >= ? AND s.not_after_ms < ?`, from.UnixMilli(), to.UnixMilli())
	})
}
