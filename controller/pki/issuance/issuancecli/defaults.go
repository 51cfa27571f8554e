package issuancecli

import (
	"crypto/x509"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/controller/platform/cli/view"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// wanted is what a request asks for apart from its key.
type wanted struct {
	authority, subject, template string
	dns, ips, uris               []string
}

// complete fills in from defaults what neither the flags nor the CSR name. csr may be nil.
func (w *wanted) complete(defaults wanted, csr []byte, hasProfile bool) {
	request, err := x509.ParseCertificateRequest(csr)
	if err != nil { // there is no CSR, or the controller reports what is wrong with it
		request = &x509.CertificateRequest{}
	}
	if len(w.dns)+len(w.ips)+len(w.uris)+len(request.DNSNames)+len(request.IPAddresses)+len(request.URIs) == 0 {
		w.dns, w.ips, w.uris = defaults.dns, defaults.ips, defaults.uris
	}
	if w.subject == "" && request.Subject.CommonName == "" {
		w.subject = defaults.subject
	}
	if w.template == "" && !hasProfile {
		w.template = defaults.template
	}
	w.authority = cli.Pick(w.authority, defaults.authority)
}

// ofApplication returns the defaults of an application: all its names except patterns.
func ofApplication(s *cli.Session, arg string) (wanted, error) {
	app, _, err := cli.Read[view.Application](s, view.ApplicationName(s.Target.Tenant, arg), nil)
	hosts := slices.DeleteFunc(app.DNS, func(name string) bool { return strings.HasPrefix(name, "*.") })
	w := wanted{authority: app.Authority, subject: resource.Last(app.Name), dns: hosts, ips: app.IPs, uris: app.URIs}
	if len(app.Templates) == 1 {
		w.template = app.Templates[0]
	}
	return w, err
}

// ofCertificate returns the defaults for the renewal of a certificate.
func ofCertificate(s *cli.Session, name string) (wanted, error) {
	c, _, err := cli.Read[struct {
		Node, Issuer, Template, PEM string
		DNS, IPs, URIs              []string
	}](s, name, nil)
	if err != nil {
		return wanted{}, err
	}
	if c.Node != "" {
		return wanted{}, fault.New(fault.Refused, "not-an-application", "this is a certificate of the node %s", cli.Short(c.Node)).
			Do("use `csm node renew %s`", cli.Short(c.Node))
	}
	leaf, err := certificate.DecodePEM([]byte(c.PEM))
	if err != nil {
		return wanted{}, err
	}
	return wanted{authority: resource.Parent(c.Issuer), subject: leaf[0].Subject.CommonName, template: c.Template,
		dns: c.DNS, ips: c.IPs, uris: c.URIs}, nil
}

// onlyAuthority returns the tenant's authority if it has exactly one.
func onlyAuthority(s *cli.Session) (string, error) {
	all, _, _, err := cli.List[struct{ Name string }](s, s.TenantName()+"/authorities", nil, 0)
	if err != nil {
		return "", err
	}
	if len(all) != 1 {
		return "", fault.New(fault.Invalid, "usage", "the application names no CA, and the tenant has %d", len(all)).
			Do("choose one from `csm ca list` with --ca")
	}
	return all[0].Name, nil
}

func certificateRenew(a *cli.App) *cobra.Command {
	return issueCommand(a, &cobra.Command{Use: "renew CERTIFICATE", Args: cobra.ExactArgs(1),
		Short: "Issue a new certificate with the names, CA and template of an application's certificate",
		Long: "The new certificate needs a key: send a CSR with --csr, or let CSM make one with --server-key. Other flags override\n" +
			"what the old certificate says. The old one stays valid until it expires or you revoke it.",
		Example: "  csm certificate renew 9f2c01ab --csr orders.csr --out orders.pem\n" +
			"  csm certificate renew 9f2c01ab --server-key P-384 --out orders.pem --key-out orders.key",
		ValidArgsFunction: a.CompleteWith(a.CertificateNames)})
}
