// Package partial lets a read across tenants go on without the data that is readable only in other regions.
//
// Such a read fails by default. A caller that can tell its user what is missing uses Allow, and then reports Omitted.
package partial

import (
	"context"
	"slices"
	"sync"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// elsewhere is keyring.ReasonElsewhere, which this package cannot import.
const elsewhere = "resident-elsewhere"

type omissions struct {
	mu      sync.Mutex
	tenants []string
}

type contextKey struct{}

// Allow returns a context in which readers may leave data out.
func Allow(ctx context.Context) context.Context {
	return context.WithValue(ctx, contextKey{}, &omissions{})
}

// AllowAcross is Allow if the tenant is "" or "-", which stand for all. A read of one tenant must still fail.
func AllowAcross(ctx context.Context, tenant string) context.Context {
	if tenant != "" && tenant != "-" {
		return ctx
	}
	return Allow(ctx)
}

// Omit takes the error of reading a tenant's data. If the data is in another region and ctx allows it, Omit notes the
// tenant and returns nil. Otherwise it returns err.
func Omit(ctx context.Context, tenant string, err error) error {
	o, allowed := ctx.Value(contextKey{}).(*omissions)
	if !allowed || !fault.HasReason(err, elsewhere) {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if name := resource.Tenant(tenant); !slices.Contains(o.tenants, name) {
		o.tenants = append(o.tenants, name)
	}
	return nil
}

// Omitted returns the full names of the tenants that Omit has noted, sorted.
func Omitted(ctx context.Context) []string {
	o, allowed := ctx.Value(contextKey{}).(*omissions)
	if !allowed {
		return nil
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(slices.Values(o.tenants))
}
