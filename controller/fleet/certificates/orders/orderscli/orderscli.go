// Package orderscli has the commands for a CA outside CSM that signs for CQL ports.
package orderscli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/pki/authority/authoritycli"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// SetSigner is `csm ca set-signer`.
func SetSigner(a *cli.App) *cobra.Command {
	var body api.SignerChange
	var roots []string
	c := &cobra.Command{Use: "set-signer CA", Short: "Pin the root of your own CA, and say how it signs for CQL ports", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Long: "CSM gets no key of this CA, and no node trusts its root. The command replaces all settings; the root never changes.\n" +
			"If the subject, the kind of key or the names change, nodes replace their open orders.",
		Example: "  csm ca set-signer corp --root root.pem --signer vault:pki/sign/cassandra\n" +
			"  csm ca set-signer corp --signer person --subject 'C=DE,O=Acme' --algorithm RSA-4096\n" +
			"  csm ca set-signer corp --signer person --allow-weak --reason 'the company root has RSA-2048'"}

	f := c.Flags()
	f.StringVar(&body.Signer, "signer", "", "person, vault:MOUNT/sign/ROLE, or command:NAME from controller.yaml")
	f.StringArrayVar(&roots, "root", nil, "file with the root, and any intermediates: PEM, DER or PKCS#7; repeat for each file")
	f.BoolVar(&body.AllowWeak, "allow-weak", false, "with --reason: accept SHA-256, P-256, and RSA from 2048 bits in the CA's chain")
	f.BoolVar(&body.DNSOnly, "dns-only", false, "leave addresses out of the requests")
	f.StringVar(&body.KeyAlgorithm, "algorithm", "", "keys of the nodes: P-384 (default) or RSA-4096")
	f.StringVar(&body.Subject, "subject", "", "what each request holds beside the node's common name, such as 'C=DE,O=Acme'")
	f.StringArrayVar(&body.AllowNames, "allow-name", nil, "with --reason: a name that the CA may add, such as 'www.{name}'; repeat for each")
	_ = c.MarkFlagRequired("signer")

	return a.Run(c, func(s *cli.Session, args []string) (err error) {
		if body.Root, err = authoritycli.CertificateFiles(s, roots...); err != nil {
			return err
		}
		body.Reason = s.Reason

		return cli.PrintSend(s, op.SetSigner(s.AuthorityName(args[0]), body), func(s *cli.Session, v api.Signer) term.View {
			id := resource.Last(v.Authority)
			t := &term.Table{Columns: []term.Column{{Name: "CA"}, {Name: "SIGNER"}, {Name: "ROOT"}, {Name: "EXPIRES", Style: cli.Expiry}, {Name: "SHA256"}}}
			t.Add(id, v.Signer, v.RootSubject, s.Ago(v.RootExpires), v.RootSHA256)

			next := "`csm cluster set-cql-ca CLUSTER --ca " + id + " --reason WHY`"
			if v.Signer != "person" {
				next = "`csm ca test " + id + " -c CLUSTER`, then " + next
			}
			return term.View{Table: t, Note: "compare the SHA-256 with that of your root. Next: " + next}
		})
	})
}

// Test is `csm ca test`.
func Test(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "test CA", Short: "Test the signer of your own CA for a cluster", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.AuthorityNames), Example: "  csm ca test corp -c prod-eu",
		Long: "The controller names each setting that a Vault role lacks. It then has the CA sign a throwaway key with one node's names,\n" +
			"checks the certificate, and revokes it. No node changes."}

	return a.Run(c, func(s *cli.Session, args []string) error {
		cluster, err := s.ClusterName("")
		if err != nil {
			return err
		}
		v, raw, err := cli.Send(s, op.TestSigner(s.AuthorityName(args[0]), api.TestSignerRequest{Cluster: resource.Last(cluster)}))
		if err != nil {
			return err
		}

		text := problemLines("", v.Problems)
		if v.Issuer != "" && len(v.Problems) == 0 {
			text = fmt.Sprintf("%s signed a certificate that passes every check, and expires %s\n", v.Issuer, s.Ago(v.NotAfter))
		}
		if err := s.Print(term.View{Object: raw, Text: text, Note: strings.Join(v.Notes, "\n")}); err != nil || len(v.Problems) == 0 {
			return err
		}
		return fault.New(fault.Differs, "signer-unfit", "%s cannot sign for %s yet", args[0], resource.Last(cluster)).
			Do("make these changes, and test again")
	})
}

func problemLines(prefix string, all []api.SignerProblem) (text string) {
	for _, p := range all {
		text += fmt.Sprintf("%s%s\n  %s\n", prefix, p.Message, p.Remedy)
	}
	return text
}

// SetCQLCA is `csm cluster set-cql-ca`.
func SetCQLCA(a *cli.App) *cobra.Command {
	var body api.CQLAuthorityChange
	c := &cobra.Command{Use: "set-cql-ca NAME", Short: "Let your own CA sign what a cluster's clients see", Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.CompleteWith(a.ClusterNames),
		Long:              "The internode ports and the certificates of applications stay with CSM. Clients must trust the CA's root first.",
		Example: "  csm cluster set-cql-ca prod-eu --ca corp --announce --reason 'company policy'\n" +
			"  csm cluster set-cql-ca prod-eu --ca corp --reason 'company policy'\n  csm cluster set-cql-ca prod-eu --own --reason 'going back'"}

	f := c.Flags()
	f.StringVar(&body.Authority, "ca", "", "a CA that has a signer")
	own := f.Bool("own", false, "go back to the cluster's own CA")
	f.BoolVar(&body.Announce, "announce", false, "only give the root to bundles, and to applications that renew by themselves")
	f.BoolVar(&body.BreakBundles, "break-bundles", false, "proceed although bundles lack the root")
	c.MarkFlagsMutuallyExclusive("ca", "own")

	return a.OnCluster(c, func(s *cli.Session, name string) error {
		if body.Authority == "" && !*own {
			return fault.New(fault.Invalid, "usage", "the CA is missing").Do("add --ca CA, or --own")
		}
		if err := s.NeedReason(); err != nil {
			return err
		}
		body.Reason = s.Reason
		return cli.PrintConfirmed(s, op.SetCQLAuthority(name, body), cqlAuthorityView)
	})
}

func cqlAuthorityView(_ *cli.Session, v api.CQLAuthority) term.View {
	t := &term.Table{Columns: []term.Column{{Name: "CLUSTER"}, {Name: "CQL CA"}, {Name: "SWITCHED"}, {Name: "ANNOUNCED"}}}
	t.Add(resource.Last(v.Cluster), cmp.Or(resource.Last(v.Authority), "its own"), fmt.Sprintf("%d of %d", v.Serving, v.Nodes),
		resource.Last(v.Announced))

	switch {
	case v.Announced != "":
		return term.View{Table: t, Note: "give the root to all clients, renew the bundles, then run this again without --announce"}
	case len(v.Unable) > 0:
		return term.View{Table: t, Note: "a node orders once its CQL port has a keystore of its own; `csm doctor -c " +
			resource.Last(v.Cluster) + "` has the steps"}
	case v.Authority != "":
		return term.View{Table: t, Note: "`csm ca orders " + resource.Last(v.Authority) + "` shows the progress"}
	case v.Serving < v.Nodes:
		return term.View{Table: t, Note: "each node keeps its present certificate until its turn; `csm node list -c " +
			resource.Last(v.Cluster) + "` shows the progress"}
	}
	return term.View{Table: t}
}
