package bundlecli

import (
	"crypto"
	"crypto/rand"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const keyHelp = "csm makes the private key on this machine and adds it to the file, so no controller ever has it.\n" +
	"With --link, a controller makes the key, and csm prints a link that downloads the file once."

// delivery holds the flags that say how a new version reaches its user.
type delivery struct {
	output
	link, jmx, allowUnrevocable bool
	csr                         string
	// leaked asks for a confirmation, because the application then has a deadline.
	leaked bool
}

func (d *delivery) addFlags(c *cobra.Command) {
	d.output.addFlags(c)
	c.Flags().BoolVar(&d.link, "link", false, "print a link that downloads the file once, within an hour")
	c.Flags().StringVar(&d.csr, "csr", "", "certificate request without names, for a key of your own; the file then holds no key")
	c.Flags().BoolVar(&d.allowUnrevocable, "allow-unrevocable", false, "accept a cluster whose settings keep CSM from ending open sessions")
	c.Flags().BoolVar(&d.jmx, "jmx", false, "add a login to JMX, which gives full control of the nodes; renewals keep it")
	c.MarkFlagsMutuallyExclusive("link", "out")
	c.MarkFlagsMutuallyExclusive("link", "replace")
}

func create(a *cli.App) *cobra.Command {
	var d delivery
	var body api.NewBundleBody
	c := &cobra.Command{Use: "create APP", Short: "Create a bundle with which an application reaches a cluster", Args: cobra.ExactArgs(1),
		ValidArgsFunction: cli.Complete(a, cli.InTenant(op.ListApplications)),
		Long:              "The bundle gets the database role that is named after the application, unless --role names others.\n" + keyHelp,
		Example: "  csm bundle create orders -c prod-eu --out orders.zip\n" +
			"  csm bundle create reports -c prod-eu --role orders_reader --owner user:bob --link"}
	f := c.Flags()
	f.StringArrayVar(&body.Roles, "role", nil, "database role; repeat for more (needs the permission bundle:grant)")
	f.StringVar(&body.ID, "id", "", "ID of the bundle (default APP-CLUSTER)")
	f.StringVar(&body.Owner, "owner", "", "who answers for it, such as user:bob or group:orders (default an owner of the application, or you)")
	f.StringVar(&body.Keyspace, "keyspace", "", "default keyspace of cqlsh and of direct connections")
	f.StringVar(&body.Datacenter, "datacenter", "", "the application's local data centre (default the gateway's)")
	f.StringVar(&body.Gateway, "gateway", "", "ID of the cluster's gateway (default the first that fits)")
	f.StringVar(&body.Validity, "ttl", "", "lifetime of each version, such as 90d (default a year on a secured cluster, and 30d after a self-renewal)")
	d.addFlags(c)
	return a.Run(c, func(s *cli.Session, args []string) error {
		cluster, err := s.ClusterName("")
		if err != nil {
			return err
		}
		return d.order(s, cli.Pick(body.ID, resource.Last(args[0])+"-"+resource.Last(cluster)), func(csr string) op.Request[api.Bundle] {
			body.Application, body.Cluster, body.CSR, body.AllowUnrevocable = args[0], cluster, csr, d.allowUnrevocable
			body.Jmx = d.jmx
			return op.CreateBundle(s.TenantName(), body)
		})
	})
}

func renew(a *cli.App) *cobra.Command {
	var d delivery
	c := onBundle(a, "renew", "Get a new version of a bundle; older versions work for a while",
		"  csm bundle renew orders-prod-eu --out orders.zip --replace\n  csm bundle renew orders-prod-eu --overlap 1h --link\n"+
			"  csm bundle renew orders-prod-eu --leaked --out orders.zip --replace --reason 'it was in a public repository'")
	c.Long = "The overlap starts when the new version is downloaded. Restart the application with the new file before it is over.\n" + keyHelp
	overlap := c.Flags().String("overlap", "7d", "how long older versions go on working; 1h with --leaked")
	c.Flags().BoolVar(&d.leaked, "leaked", false, "the file has leaked: its copies stop renewing, and the overlap starts now")
	d.addFlags(c)
	return a.Run(c, func(s *cli.Session, args []string) error {
		if d.leaked && !c.Flags().Changed("overlap") {
			*overlap = "" // the controller's default
		}
		return d.order(s, resource.Last(args[0]), func(csr string) op.Request[api.Bundle] {
			body := api.RenewBundleBody{Overlap: *overlap, Leaked: d.leaked, CSR: csr, AllowUnrevocable: d.allowUnrevocable, Jmx: d.jmx}
			return op.RenewBundle(nameOf(s, args[0]), body)
		})
	})
}

// Create makes a bundle with a key from this machine, and saves it in a new file.
func Create(s *cli.Session, body api.NewBundleBody, path string) error {
	return saveNew(s, output{path: path}, body.ID, func(csr string) op.Request[api.Bundle] {
		body.CSR = csr
		return op.CreateBundle(s.TenantName(), body)
	})
}

// Renew is Create for the next version of a bundle, given by its full name. It replaces the file.
func Renew(s *cli.Session, name string, overlap time.Duration, path string) error {
	return saveNew(s, output{path: path, replace: true}, resource.Last(name), func(csr string) op.Request[api.Bundle] {
		return op.RenewBundle(name, api.RenewBundleBody{Overlap: overlap.Round(time.Second).String(), CSR: csr, AllowUnrevocable: true})
	})
}

func saveNew(s *cli.Session, to output, id string, request func(csr string) op.Request[api.Bundle]) error {
	d := delivery{output: to}
	if err := d.prepare(id); err != nil {
		return err
	}

	csr, key, err := d.certificateRequest(s)
	if err != nil {
		return err
	}
	b, _, err := cli.Send(s, request(csr))
	if err != nil {
		return err
	}
	return d.download(s, b.Name, b.Version, key)
}

// order requests a version of the bundle with this ID, and delivers it.
func (d *delivery) order(s *cli.Session, id string, request func(csr string) op.Request[api.Bundle]) error {
	if !d.link {
		if err := d.prepare(id); err != nil {
			return err
		}
	}
	csr, key, err := d.certificateRequest(s)
	if err != nil {
		return err
	}
	s.Wait = s.Wait || key != nil // the key lives only in this process, so it must outlast an approval
	send := cli.Send[api.Bundle]
	if d.leaked {
		send = cli.SendConfirmed[api.Bundle]
	}

	b, raw, err := send(s, request(csr))
	switch {
	case err != nil:
		return err
	case s.DryRun:
		return s.PrintRaw(raw, bundleView(s, b))
	case d.link:
		s.Warn(b.Warnings)
		return printLink(s, b.Name, "")
	}
	if err := d.download(s, b.Name, b.Version, key); err != nil {
		s.Say("version %d of %s was made, but not saved; get another with `csm bundle renew %[2]s`", b.Version, id)
		return err
	}
	if now, body, err := cli.Get(s, op.GetBundle(b.Name)); err == nil { // the file is saved, so an error does not fail the command
		now.Warnings = b.Warnings
		b, raw = now, body
	}
	return s.PrintRaw(raw, bundleView(s, b))
}

// certificateRequest returns the CSR, and its key if csm made that. Both are empty if a controller makes the key.
func (d *delivery) certificateRequest(s *cli.Session) (csr string, key crypto.Signer, err error) {
	var der []byte
	switch {
	case d.csr != "":
		if der, err = s.ReadInput(d.csr); err == nil {
			der, err = certificate.FindRequest(der)
		}
	case d.link:
		return "", nil, nil
	default:
		if key, err = algorithm.Generate(algorithm.Default, rand.Reader); err == nil {
			der, err = certificate.NewRequest(key, certificate.Names{})
		}
	}
	return string(certificate.EncodeRequest(der)), key, err
}
