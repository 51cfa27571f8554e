package acmecli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// addFlags returns a function that gives the settings of a directory, changed by the flags that were given.
func addFlags(c *cobra.Command) func(*cli.Session, api.ACMEDirectory) api.ACMEDirectoryBody {
	var v api.ACMEDirectoryBody
	f := c.Flags()
	f.StringVar(&v.Authority, "ca", "", "CA that signs; or use --cluster to follow a cluster's CA through its rotations")
	f.StringVar(&v.Template, "template", "", "template of the certificates (default for a new directory: server)")
	f.StringSliceVar(&v.Domains, "domain", nil, "host name that clients may order, or *.DOMAIN for every name below DOMAIN")
	f.BoolVar(&v.Wildcards, "wildcards", false, "issue wildcard certificates within the domains")
	f.BoolVar(&v.IPAddresses, "ip-addresses", false, "issue certificates for addresses in the networks")
	f.BoolVar(&v.Open, "open", false, "let clients register without a key")
	f.StringSliceVar(&v.Challenges, "challenge", nil, "http-01, dns-01 or tls-alpn-01 (default for a new directory: dns-01, all with --network)")
	f.StringSliceVar(&v.Networks, "network", nil, "addresses that challenges may connect to, such as 10.2.0.0/16")
	port := f.Uint16("http-port", 0, "port of http-01 (default for a new directory: 80)")
	tlsPort := f.Uint16("tls-port", 0, "port of tls-alpn-01 (default for a new directory: 443)")
	f.StringVar(&v.Resolver, "resolver", "", "address of the DNS server for challenges (default: that of each controller)")
	return func(s *cli.Session, old api.ACMEDirectory) api.ACMEDirectoryBody {
		if f.Changed("ca") || s.Cluster != "" {
			old.Authority, old.Cluster = v.Authority, s.Cluster
		}
		return api.ACMEDirectoryBody{Authority: old.Authority, Cluster: old.Cluster,
			Template:    cli.Given(s, "template", v.Template, old.Template),
			Domains:     cli.Given(s, "domain", v.Domains, old.Domains),
			Wildcards:   cli.Given(s, "wildcards", v.Wildcards, old.Wildcards),
			IPAddresses: cli.Given(s, "ip-addresses", v.IPAddresses, old.IPAddresses),
			Open:        cli.Given(s, "open", v.Open, old.Open),
			Challenges:  cli.Given(s, "challenge", v.Challenges, old.Challenges),
			Networks:    cli.Given(s, "network", v.Networks, old.Networks),
			HTTPPort:    cli.Given(s, "http-port", int(*port), old.HTTPPort),
			TLSPort:     int(*tlsPort),
			Resolver:    cli.Given(s, "resolver", v.Resolver, old.Resolver)}
	}
}

func create(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "create NAME", Short: "Create a directory",
		Long: "Only an administrator of the system can give --network, --http-port, --tls-port or --resolver.\n" +
			"Clients then register with a key from `csm acme key create`.",
		Example: "  csm acme create server --ca root --domain '*.apps.example.com' --network 10.2.0.0/16\n" +
			"  csm acme create drivers --cluster prod-eu --template application --domain '*.apps.example.com'"}
	apply := addFlags(c)
	return withDirectory(a, c, func(s *cli.Session, name string) error {
		b := apply(s, api.ACMEDirectory{})
		if b.Authority == "" && b.Cluster == "" {
			return fault.New(fault.Invalid, "usage", "the directory needs a CA").Do("add --ca with one from `csm ca list`, or --cluster")
		}
		body := api.NewACMEDirectory{ID: resource.Last(name), Authority: b.Authority, Cluster: b.Cluster, Template: b.Template,
			Domains: b.Domains, Wildcards: b.Wildcards, IPAddresses: b.IPAddresses, Open: b.Open, Challenges: b.Challenges,
			Networks: b.Networks, HTTPPort: b.HTTPPort, TLSPort: b.TLSPort, Resolver: b.Resolver}
		return cli.PrintSend(s, op.CreateACMEDirectory(resource.Parent(name), body), directoryView)
	})
}

func update(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "update NAME", Short: "Change a directory",
		Long: "Each flag replaces its setting, also if that is a list. After a change of the CA, clients that ask for renewal\n" +
			"information renew early.",
		Example: "  csm acme update server --network 10.2.0.0/16,10.3.0.0/16 --challenge http-01,dns-01\n  csm acme update server --open=false"}
	apply := addFlags(c)
	return withDirectory(a, c, func(s *cli.Session, name string) error {
		d, _, err := cli.Get(s, op.GetACMEDirectory(name))
		if err != nil {
			return err
		}
		return cli.PrintSend(s, op.UpdateACMEDirectory(name, apply(s, d)).With(op.IfMatch(d.ETag)), directoryView)
	})
}
