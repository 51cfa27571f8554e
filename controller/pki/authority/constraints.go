package authority

import (
	"net"
	"net/netip"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Constraints holds either the permitted or the excluded subtrees of a CA's name constraints (RFC 5280, 4.2.1.10).
type Constraints struct {
	// DNS lists domains, each including its subdomains.
	DNS      []string
	Networks []*net.IPNet
	// URIs lists hosts. A leading dot matches all hosts below a domain.
	URIs []string
}

// ParseConstraints parses names in OpenSSL's notation: DNS:corp.example, IP:10.0.0.0/8, URI:.corp.example.
func ParseConstraints(names []string) (c Constraints, err error) {
	for _, s := range names {
		kind, value, _ := strings.Cut(s, ":")
		value = strings.ToLower(value)
		switch kind {
		case "DNS":
			// This refuses a leading dot, which Java does not accept in a DNS constraint. It would only exclude the domain itself.
			if _, err := (certificate.Names{DNS: []string{value}}).Normalise(); err != nil {
				return c, errBadConstraint(s)
			}
			c.DNS = append(c.DNS, value)
		case "IP":
			if a, err := netip.ParseAddr(value); err == nil {
				value = netip.PrefixFrom(a, a.BitLen()).String()
			}
			_, n, err := net.ParseCIDR(value)
			if err != nil {
				return c, errBadConstraint(s)
			}
			c.Networks = append(c.Networks, n)
		case "URI":
			if _, err := (certificate.Names{DNS: []string{strings.TrimPrefix(value, ".")}}).Normalise(); err != nil {
				return c, errBadConstraint(s)
			}
			c.URIs = append(c.URIs, value)
		default:
			return c, errBadConstraint(s)
		}
	}
	return c, nil
}

func errBadConstraint(s string) error {
	return fault.New(fault.Invalid, "bad-constraint", "%.80q is no name constraint", s).
		Do("write it like DNS:corp.example, IP:10.0.0.0/8 or URI:.corp.example")
}

// Strings is the reverse of ParseConstraints.
func (c Constraints) Strings() (out []string) {
	for _, d := range c.DNS {
		out = append(out, "DNS:"+d)
	}
	for _, n := range c.Networks {
		out = append(out, "IP:"+n.String())
	}
	for _, u := range c.URIs {
		out = append(out, "URI:"+u)
	}
	return out
}

func (c Constraints) isEmpty() bool { return len(c.DNS)+len(c.Networks)+len(c.URIs) == 0 }

// boundaryNames returns names at the edges of the constraints. If a CA above refuses one of them, it does not permit
// the whole range.
func (c Constraints) boundaryNames() (n certificate.Names) {
	n.DNS = c.DNS
	for _, w := range c.Networks {
		first, _ := netip.AddrFromSlice(w.IP)
		last := append(net.IP(nil), w.IP...)
		for i := range last {
			last[i] |= ^w.Mask[i]
		}
		end, _ := netip.AddrFromSlice(last)
		n.IPs = append(n.IPs, first, end)
	}
	for _, u := range c.URIs {
		if strings.HasPrefix(u, ".") {
			u = "any" + u
		}
		n.URIs = append(n.URIs, "https://"+u+"/")
	}
	return n
}
