package authority

import (
	"net"
	"net/netip"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Constraints are one half of the name constraints of a CA (RFC 5280, 4.2.1.10).
type Constraints struct {
	// DNS domains, each with all that is below it.
	DNS      []string
	Networks []*net.IPNet
	// URIs are hosts, or with a leading dot all hosts below a domain.
	URIs []string
}

// ParseConstraints reads names as openssl writes them: DNS:corp.example, IP:10.0.0.0/8, URI:.corp.example.
func ParseConstraints(names []string) (c Constraints, err error) {
	for _, s := range names {
		kind, value, _ := strings.Cut(s, ":")
		value = strings.ToLower(value)
		switch kind {
		case "DNS":
			// A leading dot is no DNS constraint for Java, and would say the same but for the domain itself.
			if _, err := (certificate.Names{DNS: []string{value}}).Normalise(); err != nil {
				return c, badConstraint(s)
			}
			c.DNS = append(c.DNS, value)
		case "IP":
			if a, err := netip.ParseAddr(value); err == nil {
				value = netip.PrefixFrom(a, a.BitLen()).String()
			}
			_, n, err := net.ParseCIDR(value)
			if err != nil {
				return c, badConstraint(s)
			}
			c.Networks = append(c.Networks, n)
		case "URI":
			if _, err := (certificate.Names{DNS: []string{strings.TrimPrefix(value, ".")}}).Normalise(); err != nil {
				return c, badConstraint(s)
			}
			c.URIs = append(c.URIs, value)
		default:
			return c, badConstraint(s)
		}
	}
	return c, nil
}

func badConstraint(s string) error {
	return fault.New(fault.Invalid, "bad-constraint", "%.80q is no name constraint", s).
		Do("write DNS: and a domain, IP: and a network, or URI: and a host or a domain with a leading dot: DNS:corp.example, IP:10.0.0.0/8, URI:.corp.example")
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

func (c Constraints) empty() bool { return len(c.DNS)+len(c.Networks)+len(c.URIs) == 0 }

// examples are names at the edges of what is permitted: if a CA above refuses one of them, it does not permit the whole.
func (c Constraints) examples() (n certificate.Names) {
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
