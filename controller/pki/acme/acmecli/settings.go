package acmecli

import (
	"net/http"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

type settings struct {
	Authority   string   `json:"authority,omitempty"`
	Cluster     string   `json:"cluster,omitempty"`
	Template    string   `json:"template,omitempty"`
	Domains     []string `json:"domains,omitempty"`
	Wildcards   bool     `json:"wildcards,omitempty"`
	IPAddresses bool     `json:"ipAddresses,omitempty"`
	Open        bool     `json:"open,omitempty"`
	Challenges  []string `json:"challenges,omitempty"`
	Networks    []string `json:"networks,omitempty"`
	HTTPPort    uint16   `json:"httpPort,omitempty"`
	Resolver    string   `json:"resolver,omitempty"`
}

// addFlags returns a function that copies the flags that were given into settings.
func addFlags(c *cobra.Command) (apply func(s *cli.Session, to *settings)) {
	var v settings
	f := c.Flags()
	f.StringVar(&v.Authority, "ca", "", "CA that signs; or use --cluster to follow a cluster's CA through its rotations")
	f.StringVar(&v.Template, "template", "", "template of the certificates (default for a new directory: server)")
	f.StringSliceVar(&v.Domains, "domain", nil, "host name that clients may order, or *.DOMAIN for every name below DOMAIN")
	f.BoolVar(&v.Wildcards, "wildcards", false, "issue wildcard certificates within the domains")
	f.BoolVar(&v.IPAddresses, "ip-addresses", false, "issue certificates for addresses in the networks")
	f.BoolVar(&v.Open, "open", false, "let clients register without a key")
	f.StringSliceVar(&v.Challenges, "challenge", nil, "http-01 or dns-01 (default for a new directory: dns-01, and http-01 with --network)")
	f.StringSliceVar(&v.Networks, "network", nil, "addresses that http-01 may connect to, such as 10.2.0.0/16")
	f.Uint16Var(&v.HTTPPort, "http-port", 0, "port of http-01 (default for a new directory: 80)")
	f.StringVar(&v.Resolver, "resolver", "", "address of the DNS server for challenges (default: that of each controller)")
	return func(s *cli.Session, to *settings) {
		if f.Changed("ca") || s.Cluster != "" {
			to.Authority, to.Cluster = v.Authority, s.Cluster
		}
		for name, take := range map[string]func(){
			"template":     func() { to.Template = v.Template },
			"domain":       func() { to.Domains = v.Domains },
			"wildcards":    func() { to.Wildcards = v.Wildcards },
			"ip-addresses": func() { to.IPAddresses = v.IPAddresses },
			"open":         func() { to.Open = v.Open },
			"challenge":    func() { to.Challenges = v.Challenges },
			"network":      func() { to.Networks = v.Networks },
			"http-port":    func() { to.HTTPPort = v.HTTPPort },
			"resolver":     func() { to.Resolver = v.Resolver },
		} {
			if f.Changed(name) {
				take()
			}
		}
	}
}

func create(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "create NAME", Short: "Create a directory",
		Long: "Only an administrator of the system can give --network, --http-port or --resolver.\n" +
			"Clients then register with a key from `csm acme key create`.",
		Example: "  csm acme create server --ca root --domain '*.apps.example.com' --network 10.2.0.0/16\n" +
			"  csm acme create drivers --cluster prod-eu --template application --domain '*.apps.example.com'"}
	apply := addFlags(c)
	return withDirectory(a, c, func(s *cli.Session, name string, _ []string) error {
		body := struct {
			ID string `json:"id"`
			settings
		}{ID: resource.Last(name)}
		if apply(s, &body.settings); body.Authority == "" && body.Cluster == "" {
			return fault.New(fault.Invalid, "usage", "the directory needs a CA").Do("add --ca with one from `csm ca list`, or --cluster")
		}
		answer, err := s.Post(resource.Parent(name)+"/acmeDirectories", body)
		if err != nil || s.DryRun {
			return err
		}
		return show(s, answer)
	})
}

func update(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update NAME", Short: "Change a directory",
		Long: "Each flag replaces its setting, also if that is a list. After a change of the CA, clients that ask for renewal\n" +
			"information renew early.",
		Example: "  csm acme update server --network 10.2.0.0/16,10.3.0.0/16 --challenge http-01,dns-01\n  csm acme update server --open=false"}
	apply := addFlags(c)
	return withDirectory(a, c, func(s *cli.Session, name string, _ []string) error {
		d, _, err := cli.Read[directory](s, name, nil)
		if err != nil {
			return err
		}
		apply(s, &d.settings)
		answer, err := s.Send(cli.Call{Method: http.MethodPost, Path: "/v1/" + name + ":update", Body: d.settings,
			Header: http.Header{"If-Match": {d.ETag}}})
		if err != nil || s.DryRun {
			return err
		}
		return show(s, answer)
	})
}
