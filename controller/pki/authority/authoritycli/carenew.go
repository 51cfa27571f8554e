package authoritycli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func caRenew(a *cli.App) *cobra.Command {
	return replacing(a, op.RenewIssuer, &cobra.Command{Use: "renew CA/ISSUER",
		Short: "Renew the certificate of an issuing CA, with the same key",
		Long: "The root of the authority, or the Vault that signed it, signs the key again, for another 3 years. Nodes and clients change nothing.\n" +
			"CSM replaces issuing CAs by itself before they cut the lifetime of certificates short; this command is for doing it now.",
		Example: "  csm ca renew main/eu-west-1 --reason audit --dry-run"})
}

func caRekey(a *cli.App) *cobra.Command {
	return replacing(a, op.RekeyIssuer, &cobra.Command{Use: "rekey CA/ISSUER", Short: "Replace an issuing CA by one with a new key",
		Long:    "If the old key was stolen, revoke the old issuing CA too: see docs/runbooks/ca-compromised.md.",
		Example: "  csm ca rekey main/eu-west-1 --reason 'yearly key change' --dry-run"})
}

func replacing(a *cli.App, request func(string, api.RenewIssuer) op.Request[api.Issuer], c *cobra.Command) *cobra.Command {
	c.Args = cobra.ExactArgs(1)
	var parent string
	c.Flags().StringVar(&parent, "parent", "", "vault:MOUNT[/issuer/NAME], the PKI engine that signs (default the one that signed it last)")
	return a.Run(c, func(s *cli.Session, args []string) error {
		name := issuerName(s, args[0])
		if err := s.NeedReason(); err != nil {
			return err
		}
		v, raw, err := cli.SendConfirmed(s, request(name, api.RenewIssuer{Parent: parent, Reason: s.Reason}))
		if err != nil || s.DryRun {
			return err
		}
		return printIssuer(s, v, raw)
	})
}

// issuerName reads CA/ISSUER, or a full name.
func issuerName(s *cli.Session, arg string) string {
	if strings.HasPrefix(arg, "tenants/") {
		return arg
	}
	ca, issuer, _ := strings.Cut(arg, "/")
	return resource.Issuer(s.AuthorityName(ca), issuer)
}
