package apitls

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/config"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Config is the section api_tls of controller.yaml. With neither Certificate nor Authority, every client gets the
// controller's system identity.
type Config struct {
	// PEM file with the certificate and its intermediate CAs. The controller reloads it within 5 s of a change.
	Certificate string `yaml:"certificate"`
	// Where the private key of `certificate` is. Default: in the file of the certificate.
	Key config.Reference `yaml:"key"`
	// Authority of CSM that issues the certificate, instead of `certificate`: `root`, or a full name for another tenant
	// than `default`. The controller renews the certificate.
	Authority string `yaml:"authority"`
	// DNS names and IP addresses in the certificate from `authority`. Default: `advertise`.
	Names []string `yaml:"names"`
	// `false`: only `csm` with a pin is asked for a client certificate, so that no browser shows a certificate picker.
	AskClientCertificate bool `yaml:"ask_client_certificate"`
}

// DefaultConfig has every default filled in.
func DefaultConfig() Config { return Config{AskClientCertificate: true} }

// Check reports the problems of the section.
func (c Config) Check(p *config.Problems, advertise string) {
	switch {
	case c.Certificate != "" && c.Authority != "":
		p.Add("api_tls.authority", "cannot be combined with api_tls.certificate", "remove one of them")
	case c.Certificate != "" && !filepath.IsAbs(c.Certificate):
		p.Add("api_tls.certificate", fmt.Sprintf("%.80q is not an absolute path", c.Certificate),
			"for example /etc/csm/api.pem")
	}
	if c.Key != "" && c.Certificate == "" {
		p.Add("api_tls.key", "has no effect without api_tls.certificate", "set api_tls.certificate, or remove the key")
	}
	if c.Authority == "" {
		if len(c.Names) > 0 {
			p.Add("api_tls.names", "has no effect without api_tls.authority", "set api_tls.authority, or remove the names")
		}
		return
	}
	tenant, id := resource.Segment(c.authority(), "tenants"), resource.Last(c.authority())
	if resource.CheckID("tenant", tenant) != nil || resource.CheckID("authority", id) != nil ||
		c.authority() != resource.Authority(tenant, id) {
		p.Add("api_tls.authority", fmt.Sprintf("%.80q is not the name of an authority", c.Authority),
			"write a name that `csm ca list` shows, or tenants/TENANT/authorities/NAME")
	}
	if _, err := c.names(advertise); err != nil {
		p.Add("api_tls.names", fault.From(err).Message, "list DNS names and IP addresses, without https:// and port")
	}
}

// authority returns the full name of the issuing authority.
func (c Config) authority() string {
	if strings.Contains(c.Authority, "/") {
		return c.Authority
	}
	return resource.Authority(resource.DefaultTenant, c.Authority)
}

func (c Config) names(advertise string) (certificate.Names, error) {
	hosts := c.Names
	if len(hosts) == 0 {
		hosts = []string{advertise}
	}
	var names certificate.Names
	for _, host := range hosts {
		if ip, err := netip.ParseAddr(host); err == nil {
			names.IPs = append(names.IPs, ip)
		} else {
			names.DNS = append(names.DNS, host)
		}
	}
	return names.Normalise()
}
