package keyring

import (
	"context"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// A ShredGuard runs in Apply and may refuse to shred the keys of a tenant.
type ShredGuard func(ctx context.Context, q state.Querier, tenant string) error

func guardedShred(guards []ShredGuard) func(*state.Apply, *clusterv1.ShredScope) (*clusterv1.Empty, error) {
	return func(a *state.Apply, c *clusterv1.ShredScope) (*clusterv1.Empty, error) {
		for _, guard := range guards {
			if err := guard(a.Context(), a.Querier(), resource.Segment(c.Scope, "tenants")); err != nil {
				return nil, err
			}
		}
		return shredScope(a, c)
	}
}

// Shreddable reports whether a tenant has a signing key or a data encryption key that Shred would destroy.
func (k *Keyring) Shreddable(ctx context.Context, tenant string) (bool, error) {
	if n, err := k.CountKeys(ctx, tenant); err != nil || n > 0 {
		return n > 0, err
	}
	all, err := k.DataKeys(ctx)
	return slices.ContainsFunc(all, func(d DataKey) bool { return d.Scope == resource.Tenant(tenant) && d.State != shredded }), err
}

// DataKeyOf returns the ID of the data encryption key that sealed a blob.
func DataKeyOf(blob []byte) (string, error) {
	id, _, err := splitBlob(blob)
	return id, err
}

// ShreddedDataKeys returns the IDs of the data encryption keys that were shredded.
func ShreddedDataKeys(ctx context.Context, q state.Querier) ([]string, error) {
	return state.Collect(ctx, q, state.Text, `SELECT id FROM deks WHERE state = 'shredded' ORDER BY id`)
}
