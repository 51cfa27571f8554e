// Package tenantscope tells a background loop which tenants it works for. The leader works for the system and for most tenants.
// The work of a tenant that is bound to regions is done there, because only those controllers can open its keys.
package tenantscope

import (
	"context"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

type key struct{}

// With returns a context whose loop works for the tenants that covers accepts. The system is the empty tenant.
func With(ctx context.Context, covers func(tenant string) bool) context.Context {
	return context.WithValue(ctx, key{}, covers)
}

// Covers reports whether the loop works on a resource, given by its full name. Without With it works on all.
func Covers(ctx context.Context, name string) bool {
	covers, limited := ctx.Value(key{}).(func(string) bool)
	return !limited || covers(resource.Segment(name, "tenants"))
}
