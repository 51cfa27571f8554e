package validation

import (
	"bytes"
	"net/netip"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/text/few"
)

// matchesHost says whether a certificate is for a host: a DNS name or an IP address (RFC 9525, 6). The common name of the subject does not
// count.
func (c *Certificate) matchesHost(host string) bool {
	if a, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		for _, n := range c.names {
			if n.kind == ipAddress && bytes.Equal(n.bytes, a.Unmap().AsSlice()) {
				return true
			}
		}
		return false
	}
	host = strings.TrimSuffix(host, ".")
	if _, err := hostName(host); err != nil {
		return false
	}
	for _, n := range c.names {
		if n.kind == dnsName && matchesPattern(host, n.text) {
			return true
		}
	}
	return false
}

// matchesPattern compares with a DNS name whose first label may be *, which stands for one label.
func matchesPattern(host, pattern string) bool {
	if domain, ok := strings.CutPrefix(pattern, "*."); ok {
		_, above, found := strings.Cut(host, ".")
		return found && domain != "" && strings.EqualFold(above, domain)
	}
	return pattern != "" && strings.EqualFold(host, pattern)
}

// hostNames lists the DNS names and IP addresses of c, for a message.
func (c *Certificate) hostNames() string {
	var out []string
	for _, n := range c.names {
		if n.kind == dnsName || n.kind == ipAddress {
			out = append(out, n.String())
		}
	}
	if len(out) == 0 {
		return "no host"
	}
	return few.Join(out, 10)
}
