// Package egress decides which addresses a controller may connect to on behalf of a user: for channels, SSH push, scans
// and ACME challenges. It only compares addresses. The caller asks after it has resolved a name, and then connects to
// that very address.
package egress

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// ParseNetwork reads an address or a range in CIDR notation. It refuses a range with host bits, which is often a typing mistake.
func ParseNetwork(text string) (netip.Prefix, error) {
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

// Covers reports whether an allowed network allows an address.
//
// A wide network does not allow loopback and link-local addresses, where the controller's own ports and the metadata
// services of clouds are. Only a network that lies inside their block does. No network allows an unspecified address, a
// multicast address, or an address with a zone.
func Covers(network netip.Prefix, a netip.Addr) bool {
	if a = a.Unmap(); a.IsUnspecified() || a.IsMulticast() || !network.Contains(a) {
		return false
	}
	return !slices.ContainsFunc(localBlocks, func(block netip.Prefix) bool { return block.Contains(a) && network.Bits() < block.Bits() })
}

var localBlocks = []netip.Prefix{
	netip.MustParsePrefix("127.0.0.0/8"),
	netip.MustParsePrefix("169.254.0.0/16"),
	netip.MustParsePrefix("::1/128"),
	netip.MustParsePrefix("fe80::/10"),
}
