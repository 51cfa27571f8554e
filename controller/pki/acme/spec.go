package acme

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/acme/challenge"
	"github.com/cassandra-security-manager/csm/controller/platform/egress"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// Spec says what a directory issues, and how its clients prove their names. It is stored as JSON.
type Spec struct {
	// Authority signs. If Cluster is set instead, that cluster's current authority does. Both are full names.
	Authority string `json:"authority,omitempty"`
	Cluster   string `json:"cluster,omitempty"`
	Template  string `json:"template"`
	// Domains holds host names, and patterns "*.DOMAIN" that stand for every name below DOMAIN.
	Domains []string `json:"domains,omitempty"`
	// Wildcards permits wildcard certificates within Domains, and IPAddresses certificates for addresses in Networks.
	Wildcards   bool `json:"wildcards,omitempty"`
	IPAddresses bool `json:"ipAddresses,omitempty"`
	// Open lets clients register without a binding key.
	Open       bool     `json:"open,omitempty"`
	Challenges []string `json:"challenges"`
	// Validity replaces the default of a built-in template. It is zero in a directory that was stored without it.
	Validity time.Duration `json:"validity,omitempty"`
	Access
}

// Many clients renew at every run once ClientsRenewBelow remains. DefaultValidity leaves them the usual two thirds.
const (
	ClientsRenewBelow = 30 * 24 * time.Hour
	DefaultValidity   = 3 * ClientsRenewBelow
)

// Access is the part of a Spec that decides where controllers connect.
type Access struct {
	// Networks are the only addresses that challenges connect to.
	Networks []netip.Prefix `json:"networks,omitempty"`
	HTTPPort uint16         `json:"httpPort"`
	// TLSPort is zero for the usual port; see ALPNPort.
	TLSPort uint16 `json:"tlsPort,omitempty"`
	// Resolver is a DNS server. If it is the zero value, controllers use their machine's.
	Resolver netip.AddrPort `json:"resolver,omitzero"`
}

// DefaultAccess makes no connection but to the machine's resolver.
var DefaultAccess = Access{HTTPPort: 80}

// ALPNPort returns the port of tls-alpn-01.
func (a Access) ALPNPort() uint16 { return cmp.Or(a.TLSPort, 443) }

// Within reports whether a permits no connection that other does not.
func (a Access) Within(other Access) bool {
	added := slices.ContainsFunc(a.Networks, func(p netip.Prefix) bool { return !slices.Contains(other.Networks, p) })
	return !added && a.HTTPPort == other.HTTPPort && a.ALPNPort() == other.ALPNPort() && a.Resolver == other.Resolver
}

// Allows reports whether one of Networks covers an address.
func (a Access) Allows(address netip.Addr) bool {
	return slices.ContainsFunc(a.Networks, func(p netip.Prefix) bool { return egress.Covers(p, address) })
}

// ParseAccess reads networks in CIDR notation, and a resolver's address with an optional port. Port 0 means 80.
func ParseAccess(networks []string, httpPort uint16, resolver string) (a Access, err error) {
	a.HTTPPort = cmp.Or(httpPort, DefaultAccess.HTTPPort)
	for _, text := range networks {
		p, err := egress.ParseNetwork(text)
		if err != nil {
			return a, err
		}
		a.Networks = append(a.Networks, p)
	}
	if address, err := netip.ParseAddr(resolver); err == nil {
		a.Resolver = netip.AddrPortFrom(address, 53)
	} else if a.Resolver, err = netip.ParseAddrPort(resolver); resolver != "" && (err != nil || a.Resolver.Port() == 0) {
		return a, fault.New(fault.Invalid, "bad-resolver", "%.80q is not the address of a DNS server", resolver).
			Do("write it like 10.0.0.53 or 10.0.0.53:5353")
	}
	return a, nil
}

// Normal checks the spec, and returns it with defaults and with its domains spelled as certificates do.
func (s Spec) Normal() (Spec, error) {
	invalid := func(message, remedy string) (Spec, error) {
		return s, fault.New(fault.Invalid, "bad-directory", "%s", message).Do("%s", remedy)
	}
	domains, err := normalDomains(s.Domains)
	if err != nil {
		return s, err
	}
	s.Domains, s.Template = domains, cmp.Or(s.Template, "server")
	if len(s.Challenges) == 0 {
		if s.Challenges = []string{challenge.DNS}; len(s.Networks) > 0 {
			s.Challenges = append(s.Challenges, challenge.HTTP)
		}
	}
	s.Challenges = slices.Compact(slices.Sorted(slices.Values(s.Challenges)))
	http, dns := slices.Contains(s.Challenges, challenge.HTTP), slices.Contains(s.Challenges, challenge.DNS)
	alpn, known := slices.Contains(s.Challenges, challenge.ALPN), []string{challenge.HTTP, challenge.DNS, challenge.ALPN}
	switch {
	case (s.Authority == "") == (s.Cluster == ""):
		return invalid("a directory needs either an authority or a cluster to follow", "give exactly one")
	case len(s.Domains) == 0 && !s.IPAddresses:
		return invalid("the directory would allow no name", "add a domain, such as *.apps.example.com")
	case slices.ContainsFunc(s.Challenges, func(c string) bool { return !slices.Contains(known, c) }):
		return invalid("the challenges are not http-01, dns-01 or tls-alpn-01", "choose among these")
	case (http || alpn) && len(s.Networks) == 0:
		return invalid("http-01 and tls-alpn-01 need the networks that controllers may connect to", "add a network, such as 10.2.0.0/16")
	case s.IPAddresses && !http:
		return invalid("only http-01 can validate an IP address", "add a network and http-01")
	case s.Wildcards && !dns:
		return invalid("only dns-01 can validate a wildcard", "add dns-01")
	}
	return s, nil
}

// normalDomains also accepts a pattern such as *.internal, which is too wide for a certificate.
func normalDomains(domains []string) (normal []string, err error) {
	for _, domain := range domains {
		host := strings.TrimPrefix(domain, "*.")
		names, err := certificate.Names{DNS: []string{host}}.Normalise()
		if err != nil {
			return nil, fault.From(err).Do("write a host name, or *.DOMAIN for every name below DOMAIN")
		}
		for _, name := range names.DNS {
			normal = append(normal, strings.TrimSuffix(domain, host)+name)
		}
	}
	slices.Sort(normal)
	return slices.Compact(normal), nil
}

// ChallengesFor returns the types of challenges that can validate a name (RFC 8555, 7.1.3 and RFC 8738, 7).
func (s Spec) ChallengesFor(name string) []string {
	return slices.DeleteFunc(slices.Clone(s.Challenges), func(c string) bool {
		return c != challenge.DNS && strings.HasPrefix(name, "*.") || c != challenge.HTTP && IsAddress(name)
	})
}

// IsAddress tells an IP address from a DNS name.
func IsAddress(name string) bool {
	_, err := netip.ParseAddr(name)
	return err == nil
}

// CheckNames refuses the first name that the directory does not allow. The names are in normal form.
func (s Spec) CheckNames(names certificate.Names) error {
	refuse := func(format string, args ...any) error {
		return fault.New(fault.Refused, "name-not-allowed", format, args...).Do("ask an administrator to run `csm acme update NAME ...`")
	}
	for _, name := range names.DNS {
		if !slices.ContainsFunc(s.Domains, func(d string) bool { return d == name || d[0] == '*' && strings.HasSuffix(name, d[1:]) }) {
			return refuse("%s is not among the domains of this directory", name)
		}
		if name[0] == '*' && !s.Wildcards {
			return refuse("this directory issues no wildcard certificates, such as %s", name)
		}
	}
	for _, address := range names.IPs {
		if !s.IPAddresses || !s.Allows(address) {
			return refuse("this directory issues no certificates for the address %s", address)
		}
	}
	return nil
}
