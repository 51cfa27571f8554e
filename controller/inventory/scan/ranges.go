package scan

import (
	"context"
	"net/netip"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/egress"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Range is a range of addresses that a tenant may scan.
type Range struct {
	Tenant string
	Prefix netip.Prefix
	// MaxRate limits the connections per second that one controller opens into the range for the tenant.
	MaxRate    int
	Actor      string
	UpdateTime time.Time
}

// Name returns the range's full name.
func (r Range) Name() string { return rangeName(r.Tenant, r.Prefix.String()) }

func rangeName(tenant, prefix string) string {
	return resource.Tenant(tenant) + "/scanRanges/" + strings.NewReplacer("/", "_", ":", "-").Replace(prefix)
}

// Ranges are the allowed ranges of one tenant.
type Ranges []Range

// Find returns the narrowest range that allows an address.
func (all Ranges) Find(a netip.Addr) (found Range, ok bool) {
	for _, r := range all {
		if egress.Covers(r.Prefix, a) && r.Prefix.Bits() >= found.Prefix.Bits() {
			found, ok = r, true
		}
	}
	return found, ok
}

// ReadRanges returns the allowed ranges of a tenant, or of all tenants for "-".
func ReadRanges(ctx context.Context, store state.Viewer, tenant string) (Ranges, error) {
	return state.Select(ctx, store, func(row state.Scanner) (r Range, err error) {
		var prefix string
		if err := row.Scan(&r.Tenant, &prefix, &r.MaxRate, &r.Actor, state.Millis(&r.UpdateTime)); err != nil {
			return r, err
		}
		r.Prefix, err = netip.ParsePrefix(prefix)
		return r, err
	}, `SELECT tenant, prefix, max_rate, actor, update_ms FROM scan_ranges WHERE ?1 IN (tenant, '-')`, tenant)
}
