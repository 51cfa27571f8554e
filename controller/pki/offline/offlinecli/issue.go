// Package offlinecli is `csm certificate issue-offline`. The work is done by csm-controller, which can open a state: csm starts it.
package offlinecli

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Order is what to sign, out of which state, and where the result goes.
type Order struct {
	DataDir, Backup, Share, CSR string
	Authority, Region, Node     string
	Internode                   bool
	Out, Entry                  string
	Validity                    cli.Span
}

// InDefaultTenant completes short names for csm-controller, which has no context.
func (o Order) InDefaultTenant() (Order, error) {
	return o.withFullNames(&cli.Session{Target: cli.Context{Tenant: resource.DefaultTenant}})
}

func (o Order) withFullNames(s *cli.Session) (_ Order, err error) {
	o.Authority = s.AuthorityName(o.Authority)
	if o.Node != "" {
		o.Node, err = s.NodeName(o.Node)
	}
	return o, err
}

// Issue makes the command for one of the two programs; the caller gives it its work.
func Issue(o *Order) *cobra.Command {
	o.Validity = cli.Span(7 * 24 * time.Hour)
	c := &cobra.Command{Use: "issue",
		Short: "Sign one certificate while every controller is down, with the recovery share",
		Args:  cobra.NoArgs,
		Long: "The last resort, when a certificate must be new before any controller can be started. The command reads the data folder of any controller (or a copy\n" +
			"of it), or a backup where all folders are lost. It opens the issuer's key with the recovery share and signs the names in the request, for 30 days at most.\n" +
			"Beside the certificate it writes an entry. Import the entry with `csm certificate import` as soon as a controller runs again. The command refuses to sign\n" +
			"while the controller of that folder runs; it cannot tell that of a backup. If an HSM or Vault holds the issuer's key, name with --config the controller.yaml\n" +
			"that tells how this machine reaches it. A copy of the state lies in the folder for temporary files (TMPDIR) meanwhile,\n" +
			"with its keys encrypted. Run this on a machine that you trust, where the package csm-controller is installed, and put the share away afterwards.",
		Example: "  csm certificate issue-offline --backup 20260301t120000z-7.csmbackup --share csm-recovery.key --ca root --node prod-eu/n7 --csr n7.csr --out n7.pem --entry n7.entry.json --reason 'INC-4711' --yes\n" +
			"  csm certificate issue-offline --data-dir /var/lib/csm --share csm-recovery.key --ca root --node prod-eu/n7 --csr n7.csr --out n7.pem --entry n7.entry.json --reason 'INC-4711' --yes"}
	f := c.Flags()
	f.StringVar(&o.DataDir, "data-dir", "", "data folder of a controller, or a copy of it")
	f.StringVar(&o.Backup, "backup", "", "file of a backup, instead of --data-dir")
	f.StringVar(&o.Share, "share", "", "file with the recovery share")
	f.StringVar(&o.CSR, "csr", "", "file with the request, PEM")
	f.StringVar(&o.Authority, "ca", "", "CA that signs")
	f.StringVar(&o.Region, "region", "", "prefer the issuing CA of this region")
	f.StringVar(&o.Node, "node", "", "node that it is for (cluster/node); without it, a certificate for an application")
	f.BoolVar(&o.Internode, "internode", false, "with --node: for the store peers, signed by the cluster's peer CA")
	f.StringVar(&o.Out, "out", "", "write the chain and the CA's roots to this file")
	f.StringVar(&o.Entry, "entry", "", "write the entry to this file")
	f.Var(&o.Validity, "ttl", "how long it is valid, 30d at most")
	c.MarkFlagsOneRequired("data-dir", "backup")
	c.MarkFlagsMutuallyExclusive("data-dir", "backup")
	for _, name := range []string{"share", "csr", "ca", "out", "entry"} {
		_ = c.MarkFlagRequired(name)
	}
	return c
}
