// Package proxies gives requests and connections the address of their client when they come through a load balancer.
//
// Each port believes one mechanism, and only from listed senders. A balancer that passes TCP through lets its clients
// write any HTTP header, and one that sends no PROXY header lets them send their own, so neither can be detected safely.
package proxies

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/cassandra-security-manager/csm/shared/config"
)

// The ways in which a proxy names its client.
const (
	forwardedFor  = "x-forwarded-for"
	proxyProtocol = "proxy-protocol"
)

// Config lists the trusted proxies, and says how they name the client on each port.
type Config struct {
	// IP addresses or CIDR ranges from which the proxies connect.
	Addresses []string `yaml:"addresses"`
	// How they name the client on `listen.api`: `proxy-protocol`, or `x-forwarded-for` if they terminate TLS. Default: they do not.
	API string `yaml:"api"`
	// The same for `listen.agents`: only `proxy-protocol`.
	Agents string `yaml:"agents"`
	// The same for `listen.pki`: `proxy-protocol` or `x-forwarded-for`.
	PKI string `yaml:"pki"`
}

// Check reports every problem in the configuration.
func (c Config) Check(p *config.Problems) {
	for _, text := range c.Addresses {
		if prefix, err := parseRange(text); err != nil || prefix.Addr().Is4In6() {
			p.Add("trusted_proxies.addresses", fmt.Sprintf("%.80q is not an IP address or a CIDR range", text),
				"write it like 10.0.0.5 or 10.0.0.0/28")
		} else if prefix.Bits() == 0 {
			p.Add("trusted_proxies.addresses", text+" lets every client choose its own address", "list only the proxies")
		}
	}
	for _, port := range [][2]string{{"api", c.API}, {"pki", c.PKI}} {
		if !slices.Contains([]string{"", forwardedFor, proxyProtocol}, port[1]) {
			p.Add("trusted_proxies."+port[0], fmt.Sprintf("%.40q is not known", port[1]), "use proxy-protocol or x-forwarded-for")
		}
	}
	if c.Agents != "" && c.Agents != proxyProtocol {
		p.Add("trusted_proxies.agents", fmt.Sprintf("%.40q does not work for agents", c.Agents), "pass TCP through, and use proxy-protocol")
	}
	if (len(c.Addresses) == 0) != (c.API+c.Agents+c.PKI == "") {
		p.Add("trusted_proxies", "it needs both addresses and a port", "for example {addresses: [10.0.0.5], api: proxy-protocol}")
	}
}

func parseRange(text string) (netip.Prefix, error) {
	if addr, err := netip.ParseAddr(text); err == nil {
		return addr.Prefix(addr.BitLen())
	}
	return netip.ParsePrefix(text)
}

// Port returns the proxies of the port with the given configuration key, such as "listen.api". c must have passed Check.
func (c Config) Port(key string) Port {
	p := Port{mechanism: map[string]string{"listen.api": c.API, "listen.agents": c.Agents, "listen.pki": c.PKI}[key]}
	for _, text := range c.Addresses {
		if prefix, err := parseRange(text); err == nil {
			p.trusted = append(p.trusted, prefix)
		}
	}
	return p
}
