package issuancecli

import (
	"crypto/x509"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// fillDefaults fills in what neither the flags nor the CSR name. csr may be nil.
func fillDefaults(w *api.IssueBody, defaults api.IssueBody, csr []byte) {
	request, err := x509.ParseCertificateRequest(csr)
	if err != nil { // there is no CSR, or the controller reports what is wrong with it
		request = &x509.CertificateRequest{}
	}
	if len(w.DNS)+len(w.IPs)+len(w.URIs)+len(request.DNSNames)+len(request.IPAddresses)+len(request.URIs) == 0 {
		w.DNS, w.IPs, w.URIs = defaults.DNS, defaults.IPs, defaults.URIs
	}
	if w.Subject == "" && request.Subject.CommonName == "" {
		w.Subject = defaults.Subject
	}
	if w.Template == "" && w.Profile == "" {
		w.Template = defaults.Template
	}
	w.Authority = cli.Pick(w.Authority, defaults.Authority)
}

// ofApplication returns the defaults of an application: all its names except patterns.
func ofApplication(s *cli.Session, arg string) (api.IssueBody, error) {
	app, _, err := cli.Get(s, op.GetApplication(s.NameIn("applications", arg)))
	hosts := slices.DeleteFunc(app.DNS, func(name string) bool { return strings.HasPrefix(name, "*.") })
	w := api.IssueBody{Authority: app.Authority, Subject: resource.Last(app.Name), DNS: hosts, IPs: app.IPs, URIs: app.URIs}
	if len(app.Templates) == 1 {
		w.Template = app.Templates[0]
	}
	return w, err
}

// ofCertificate returns the defaults for the renewal of a certificate.
func ofCertificate(s *cli.Session, name string) (api.IssueBody, error) {
	c, _, err := cli.Get(s, op.GetCertificate(name))
	if err != nil {
		return api.IssueBody{}, err
	}
	if c.Node != "" {
		return api.IssueBody{}, fault.New(fault.Refused, "not-an-application", "this is a certificate of the node %s", cli.Short(c.Node)).
			Do("use `csm node renew %s`", cli.Short(c.Node))
	}
	leaf, err := certificate.DecodePEM([]byte(c.PEM))
	if err != nil {
		return api.IssueBody{}, err
	}
	return api.IssueBody{Authority: resource.Parent(c.Issuer), Subject: leaf[0].Subject.CommonName, Template: c.Template,
		DNS: c.DNS, IPs: c.IPs, URIs: c.URIs}, nil
}

// onlyAuthority returns the tenant's authority if it has exactly one.
func onlyAuthority(s *cli.Session) (string, error) {
	all, _, _, err := cli.List(s, op.ListAuthorities(s.TenantName()), 0)
	if err != nil {
		return "", err
	}
	if all = slices.DeleteFunc(all, func(a api.Authority) bool { return a.NoKey }); len(all) != 1 {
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
