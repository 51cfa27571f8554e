package egress

import (
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Allowlist holds the destinations that an administrator has allowed. The zero value allows none.
//
// An entry is an IP address, a network, a host name or *.domain, with an optional port. A name allows only public
// addresses, because the owner of a name chooses what it resolves to. Covers says what a network allows.
type Allowlist struct{ entries []allowed }

type allowed struct {
	network netip.Prefix
	name    string
	port    uint16 // 0 allows every port
}

var hostPattern = regexp.MustCompile(`^(\*\.)?([a-z0-9_]([a-z0-9_-]*[a-z0-9])?\.)*[a-z]([a-z0-9-]*[a-z0-9])?$`)

// ParseAllowlist parses entries such as 10.20.0.0/16, 10.20.0.7:6514, hooks.slack.com:443 and *.example.net.
func ParseAllowlist(entries []string) (*Allowlist, error) {
	list := &Allowlist{}
	for _, text := range entries {
		e, ok := parseAllowed(text)
		if !ok {
			return nil, fault.New(fault.Invalid, "bad-destination", "%.80q is not an address, a network or a host name",
				text).
				Do("write 10.20.0.0/16 (no host bits), 10.20.0.7:6514, hooks.slack.com:443 or *.example.net")
		}
		list.entries = append(list.entries, e)
	}
	return list, nil
}

func parseAllowed(text string) (e allowed, ok bool) {
	if host, port, err := net.SplitHostPort(text); err == nil {
		n, err := strconv.ParseUint(port, 10, 16)
		if err != nil || n == 0 {
			return e, false
		}
		text, e.port = host, uint16(n)
	}
	if network, err := ParseNetwork(text); err == nil {
		e.network = network
		return e, text == strings.TrimSpace(text) // an entry is stored as it is written
	}
	e.name = normalHost(text)
	return e, hostPattern.MatchString(e.name)
}

func normalHost(host string) string { return strings.ToLower(strings.TrimSuffix(host, ".")) }

// Allows reports whether the list allows an address that a host name resolved to.
func (l *Allowlist) Allows(host string, to netip.AddrPort) bool {
	host, addr := normalHost(host), to.Addr().Unmap().WithZone("")
	return slices.ContainsFunc(l.entries, func(e allowed) bool {
		switch {
		case e.port != 0 && e.port != to.Port():
			return false
		case e.name == "":
			return Covers(e.network, addr)
		case strings.HasPrefix(e.name, "*."):
			return strings.HasSuffix(host, e.name[1:]) && isPublic(addr)
		}
		return host == e.name && isPublic(addr)
	})
}

// notPublic are the ranges that netip calls global although they lead into private networks (RFC 6890).
var notPublic = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),
	netip.MustParsePrefix("100.64.0.0/10"),
	netip.MustParsePrefix("192.0.0.0/24"),
	netip.MustParsePrefix("198.18.0.0/15"),
	netip.MustParsePrefix("240.0.0.0/4"),
	netip.MustParsePrefix("64:ff9b::/32"), // NAT64 and 6to4 embed an IPv4 address
	netip.MustParsePrefix("2002::/16"),
}

func isPublic(addr netip.Addr) bool {
	return addr.IsGlobalUnicast() && !addr.IsPrivate() &&
		!slices.ContainsFunc(notPublic, func(p netip.Prefix) bool { return p.Contains(addr) })
}
