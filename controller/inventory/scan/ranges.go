package scan

import (
	"context"
	"net/netip"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/fault"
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

// ParsePrefix reads an address or a range in CIDR notation. It refuses a range with host bits, which is often a typing mistake.
func ParsePrefix(text string) (netip.Prefix, error) {
	text = strings.TrimSpace(text)
	p, err := netip.ParsePrefix(text)
	if a, single := netip.ParseAddr(text); single == nil && a.Zone() == "" {
		p, err = netip.PrefixFrom(a.Unmap(), a.Unmap().BitLen()), nil
	}
	switch {
	case err != nil || p.Addr().Is4In6():
		return p, fault.New(fault.Invalid, "bad-range", "%.80q is not an address or a range", text).
			Do("write it like 10.2.0.7 or 10.2.0.0/24")
	case p != p.Masked():
		return p, fault.New(fault.Invalid, "bad-range", "%s does not begin at the start of its range", p).
			Do("write %s for the range, or %s for the one address", p.Masked(), p.Addr())
	}
	return p, nil
}

// Ranges are the allowed ranges of one tenant.
type Ranges []Range

// Find returns the narrowest range that allows an address.
//
// A wide range does not allow loopback and link-local addresses, where the controller's own ports and the metadata
// services of clouds are. Only a range that lies inside their block does.
func (all Ranges) Find(a netip.Addr) (found Range, ok bool) {
	if a = a.Unmap(); a.IsUnspecified() || a.IsMulticast() {
		return found, false
	}
	minBits := 0
	for _, block := range localBlocks {
		if block.Contains(a) {
			minBits = block.Bits()
		}
	}
	for _, r := range all {
		if r.Prefix.Contains(a) && r.Prefix.Bits() >= minBits {
			found, ok, minBits = r, true, r.Prefix.Bits()
		}
	}
	return found, ok
}

var localBlocks = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8"), netip.MustParsePrefix("169.254.0.0/16"),
	netip.MustParsePrefix("::1/128"), netip.MustParsePrefix("fe80::/10")}

// ReadRanges returns the allowed ranges of a tenant, or of all tenants for "-".
func ReadRanges(ctx context.Context, store state.Viewer, tenant string) (Ranges, error) {
	return query(ctx, store, func(row state.Scanner) (r Range, err error) {
		var prefix string
		var updated int64
		if err := row.Scan(&r.Tenant, &prefix, &r.MaxRate, &r.Actor, &updated); err != nil {
			return r, err
		}
		r.UpdateTime = state.Time(updated)
		r.Prefix, err = netip.ParsePrefix(prefix)
		return r, err
	}, `SELECT tenant, prefix, max_rate, actor, update_ms FROM scan_ranges WHERE ?1 IN (tenant, '-')`, tenant)
}

func query[T any](ctx context.Context, store state.Viewer, scan func(state.Scanner) (T, error),
	sql string, args ...any) ([]T, error) {
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) ([]T, error) {
		return state.Collect(ctx, q, scan, sql, args...)
	})
}
