package certificate

import (
	"crypto/x509"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Limits are the constraints that a chain of CAs puts on a leaf: names (RFC 5280, 4.2.1.10) and extended key usages. A
// certificate that violates them can be signed, but verifiers reject it.
type Limits struct {
	named, used []*x509.Certificate
}

// LimitsOf collects the limits of a chain of CAs, the root included; nil when there are none.
func LimitsOf(cas ...*x509.Certificate) *Limits {
	var l Limits
	for _, c := range cas {
		if len(c.PermittedDNSDomains)+len(c.ExcludedDNSDomains)+len(c.PermittedIPRanges)+len(c.ExcludedIPRanges)+
			len(c.PermittedURIDomains)+len(c.ExcludedURIDomains) > 0 {
			l.named = append(l.named, c)
		}
		if len(c.ExtKeyUsage)+len(c.UnknownExtKeyUsage) > 0 && !slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny) {
			l.used = append(l.used, c)
		}
	}
	if len(l.named)+len(l.used) == 0 {
		return nil
	}
	return &l
}

// Check refuses a leaf with these names, common name and usages when a CA above it does not permit one of them. Names are in normal form.
func (l *Limits) Check(n Names, commonName string, usages ...x509.ExtKeyUsage) error {
	if l == nil {
		return nil
	}
	for _, c := range l.used {
		for _, u := range usages {
			if !slices.Contains(c.ExtKeyUsage, u) {
				return fault.New(fault.Refused, "usage-not-permitted", "%s does not permit certificates for %s", Subject(c), UsageName(u)).
					Do("have that CA signed again without extendedKeyUsage, or with serverAuth and clientAuth")
			}
		}
	}
	dns := n.DNS
	// Without DNS names, OpenSSL treats a common name that looks like a host name as a DNS name.
	if cn := strings.ToLower(commonName); len(dns) == 0 && strings.Contains(cn, ".") && validDNS(cn) {
		dns = []string{cn}
	}
	for _, c := range l.named {
		if name := forbidden(c, Names{DNS: dns, IPs: n.IPs, URIs: n.URIs}); name != "" {
			return fault.New(fault.Refused, "name-not-permitted",
				"%s does not permit certificates for %s: its name constraints allow %s", Subject(c), name, allowance(c)).
				Do("ask for a permitted name, or use another authority")
		}
	}
	return nil
}

// forbidden is the first name that a CA does not permit.
func forbidden(c *x509.Certificate, n Names) string {
	for _, d := range n.DNS {
		within := func(domain string) bool { return withinDomain(d, domain) }
		// A wildcard also stands for an excluded host one label below its domain.
		excluded := func(domain string) bool {
			_, parent, _ := strings.Cut(strings.ToLower(domain), ".")
			return within(domain) || d == "*."+parent
		}
		if !permitted(c.PermittedDNSDomains, c.ExcludedDNSDomains, within, excluded) {
			return "DNS:" + d
		}
	}
	for _, a := range n.IPs {
		within := func(r *net.IPNet) bool { return len(r.IP) == a.BitLen()/8 && r.Contains(a.AsSlice()) }
		if !permitted(c.PermittedIPRanges, c.ExcludedIPRanges, within, within) {
			return "IP:" + a.String()
		}
	}
	for _, s := range n.URIs {
		host := ""
		if u, err := url.Parse(s); err == nil {
			host = strings.ToLower(u.Hostname())
		}
		if _, err := netip.ParseAddr(host); err == nil || host == "" { // verifiers refuse it if URIs are constrained
			if len(c.PermittedURIDomains)+len(c.ExcludedURIDomains) > 0 {
				return "URI:" + s
			}
			continue
		}
		// A constraint without a leading dot means one host. Some verifiers also exclude its subdomains.
		exactly := func(domain string) bool {
			return strings.HasPrefix(domain, ".") && withinDomain(host, domain) || strings.EqualFold(host, domain)
		}
		if !permitted(c.PermittedURIDomains, c.ExcludedURIDomains, exactly, func(domain string) bool {
			return withinDomain(host, domain)
		}) {
			return "URI:" + s
		}
	}
	return ""
}

func permitted[T any](permit, exclude []T, in, out func(T) bool) bool {
	return (len(permit) == 0 || slices.ContainsFunc(permit, in)) && !slices.ContainsFunc(exclude, out)
}

// withinDomain says whether a host is the domain or below it; with a leading dot only what is below counts.
func withinDomain(host, domain string) bool {
	domain = strings.ToLower(domain)
	if domain == "" || host == domain {
		return true
	}
	return strings.HasSuffix(host, "."+strings.TrimPrefix(domain, "."))
}

// allowance describes the name constraints of a CA for an error message.
func allowance(c *x509.Certificate) string {
	var out []string
	add := func(word string, list []string) {
		if len(list) > 0 {
			out = append(out, word+strings.Join(list, ", "))
		}
	}
	add("DNS names in ", c.PermittedDNSDomains)
	add("no DNS names in ", c.ExcludedDNSDomains)
	add("addresses in ", networks(c.PermittedIPRanges))
	add("no addresses in ", networks(c.ExcludedIPRanges))
	add("URIs at ", c.PermittedURIDomains)
	add("no URIs at ", c.ExcludedURIDomains)
	return strings.Join(out, "; ")
}

func networks(list []*net.IPNet) (out []string) {
	for _, n := range list {
		out = append(out, n.String())
	}
	return out
}
