package bundlecli

import (
	"crypto"
	"crypto/rand"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/algorithm"
	"github.com/cassandra-security-manager/csm/shared/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

const keyHelp = "csm makes the private key on this machine and adds it to the file, so no controller ever has it.\n" +
	"With --link, a controller makes the key, and csm prints a link that downloads the file once."

// delivery holds the flags that say how a new version reaches its user.
type delivery struct {
	output
	link, allowUnrevocable bool
	csr                    string
}

func (d *delivery) addFlags(c *cobra.Command) {
	d.output.addFlags(c)
	c.Flags().BoolVar(&d.link, "link", false, "print a link that downloads the file once, within an hour")
	c.Flags().StringVar(&d.csr, "csr", "", "certificate request without names, for a key of your own; the file then holds no key")
	c.Flags().BoolVar(&d.allowUnrevocable, "allow-unrevocable", false, "accept a ring whose settings keep CSM from ending open sessions")
	c.MarkFlagsMutuallyExclusive("link", "out")
	c.MarkFlagsMutuallyExclusive("link", "replace")
}

func create(a *cli.App) *cobra.Command {
	var d delivery
	var roles []string
	fields := map[string]*string{}
	c := &cobra.Command{Use: "create APP", Short: "Create a bundle with which an application reaches a cluster", Args: cobra.ExactArgs(1),
		Long: "The bundle gets the database role that is named after the application, unless --role names others.\n" + keyHelp,
		Example: "  csm bundle create orders -c prod-eu --out orders.zip\n" +
			"  csm bundle create reports -c prod-eu --role orders_reader --owner user:bob --link"}
	c.Flags().StringArrayVar(&roles, "role", nil, "database role; repeat for more (needs the permission bundle:grant)")
	for name, help := range map[string]string{
		"id":         "ID of the bundle (default APP-CLUSTER)",
		"owner":      "who answers for it, such as user:bob or group:orders (default you)",
		"keyspace":   "default keyspace of cqlsh and of direct connections",
		"datacenter": "the application's local data centre (default the gateway's)",
		"gateway":    "ID of the cluster's gateway (default the first that fits)",
		"validity":   "lifetime of each version, such as 90d (default the template's, 30d)",
	} {
		fields[name] = c.Flags().String(name, "", help)
	}
	d.addFlags(c)
	return a.Run(c, func(s *cli.Session, args []string) error {
		cluster, err := s.ClusterName("")
		if err != nil {
			return err
		}
		body := map[string]any{"application": args[0], "cluster": cluster}
		if len(roles) > 0 {
			body["roles"] = roles
		}
		for name, value := range fields {
			if *value != "" {
				body[name] = *value
			}
		}
		return d.order(s, collection(s), cli.Pick(*fields["id"], resource.Last(args[0])+"-"+resource.Last(cluster)), body)
	})
}

func renew(a *cli.App) *cobra.Command {
	var d delivery
	c := onBundle(a, "renew", "Get a new version of a bundle; older versions work for a while",
		"  csm bundle renew orders-prod-eu --out orders.zip --replace\n  csm bundle renew orders-prod-eu --overlap 1h --link")
	c.Long = "The overlap starts when the new version is downloaded. Restart the application with the new file before it is over.\n" + keyHelp
	overlap := c.Flags().String("overlap", "7d", "how long older versions go on working")
	d.addFlags(c)
	return a.Run(c, func(s *cli.Session, args []string) error {
		return d.order(s, nameOf(s, args[0])+":renew", resource.Last(args[0]), map[string]any{"overlap": *overlap})
	})
}

// order requests a version of the bundle with this ID, and delivers it.
func (d *delivery) order(s *cli.Session, path, id string, body map[string]any) error {
	if !d.link {
		if err := d.prepare(id); err != nil {
			return err
		}
	}
	key, err := d.addRequest(s, body)
	if err != nil {
		return err
	}
	body["allowUnrevocable"] = d.allowUnrevocable
	s.Wait = s.Wait || key != nil // the key lives only in this process, so it must outlast an approval
	answer, err := s.Post(path, body)
	if err != nil {
		return err
	}
	var b bundleView
	if err := cli.Decode(answer.Body, &b); err != nil {
		return err
	}
	switch {
	case s.DryRun:
		return b.print(s, answer.Body)
	case d.link:
		b.warn(s)
		return printLink(s, b.Name, "")
	}
	if err := d.download(s, b.Name, b.Version, key); err != nil {
		s.Say("version %d of %s was made, but not saved; get another with `csm bundle renew %[2]s`", b.Version, id)
		return err
	}
	now, raw, err := cli.Read[bundleView](s, b.Name, nil)
	if err != nil { // the file is saved, so the command has not failed
		return b.print(s, answer.Body)
	}
	now.Warnings = b.Warnings
	return now.print(s, raw)
}

// addRequest puts the certificate request into a body, and returns its key if csm made that.
func (d *delivery) addRequest(s *cli.Session, body map[string]any) (key crypto.Signer, err error) {
	var der []byte
	switch {
	case d.csr != "":
		if der, err = s.ReadInput(d.csr); err == nil {
			der, err = certificate.FindRequest(der)
		}
	case d.link:
		return nil, nil
	default:
		if key, err = algorithm.Generate(algorithm.Default, rand.Reader); err == nil {
			der, err = certificate.NewRequest(key, certificate.Names{})
		}
	}
	body["csr"] = string(certificate.EncodeRequest(der))
	return key, err
}
