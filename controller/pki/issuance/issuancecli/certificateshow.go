package issuancecli

import (
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/inspect"
	"github.com/cassandra-security-manager/csm/shared/term"
)

func certificateShow(a *cli.App) *cobra.Command {
	var passwordFile string
	c := &cobra.Command{Use: "inspect CERTIFICATE|FILE", Short: "Print an issued certificate as PEM, or explain a file",
		Args: cobra.ExactArgs(1),
		ValidArgsFunction: func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
			return a.CertificateNames(cmd), cobra.ShellCompDirectiveDefault
		},
		Long: "CERTIFICATE is a fingerprint or its beginning, or a serial number: the controller's copy is printed as PEM.\n" +
			"FILE (- for stdin) is explained without a controller: certificates, requests, revocation lists, keys and keystores, in PEM, DER, base64, PKCS#7, PKCS#12 or JKS.\n" +
			"Signatures are verified when the certificate of the issuer is in the same file. Lines that begin with ! name what is weak or unusual. Private keys are never printed.\n" +
			"Write ./NAME for a file whose name looks like a fingerprint.",
		Example: "  csm certificate inspect 9f2c01ab > n7.pem\n  csm certificate inspect chain.pem\n  csm certificate inspect 9f2c01ab | csm certificate inspect -\n" +
			"  csm certificate inspect keystore.p12 --password-file password.txt\n  csm certificate inspect ca.crl -o json | jq '.items[].findings'"}
	c.Flags().StringVar(&passwordFile, "password-file", "", "file with the password of a keystore")
	issued := a.Run(c, func(s *cli.Session, args []string) error {
		name, err := s.CertificateName(args[0])
		if err != nil {
			return err
		}
		v, raw, err := cli.Get(s, op.GetCertificate(name))
		if err != nil {
			return err
		}
		if v.Withheld {
			return fault.New(fault.Refused, "certificate-withheld", "the content of this certificate was shredded or lost").
				Do("`csm certificate get` shows what is known of it; it can still be revoked")
		}
		return s.Print(term.View{Object: raw, Text: v.PEM})
	}).RunE
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if !namesFile(args[0]) {
			return issued(cmd, args)
		}
		return explain(term.Of(cmd), args[0], passwordFile)
	}
	return c
}

// namesFile tells a file from a certificate of the controllers, whose names, fingerprints and serial numbers have no dot.
func namesFile(arg string) bool {
	switch {
	case arg == "-":
		return true
	case strings.HasPrefix(arg, "tenants/"), strings.HasPrefix(arg, "system/"):
		return false
	case strings.ContainsAny(arg, `./\`):
		return true
	case strings.Trim(strings.ToLower(arg), "0123456789abcdef") == "":
		return false
	}
	_, err := os.Stat(arg)
	return err == nil
}

func explain(g *term.Global, path, passwordFile string) error {
	data, err := cli.ReadFile(g.In, path, certificate.MaxPiecesFile)
	if err != nil {
		return err
	}
	password, err := cli.ReadPassword(g.In, passwordFile)
	if err != nil {
		return err
	}
	items, err := inspect.Read(data, password, g.Now())
	if fault.HasReason(err, "wrong-password") && passwordFile == "" {
		return fault.From(err).Do("give the keystore's password with --password-file")
	}
	if err != nil {
		return err
	}
	var text []string
	list := make([]any, 0, len(items))
	for _, i := range items {
		text, list = append(text, i.Text()), append(list, i)
	}
	return g.Print(term.View{Object: map[string]any{"items": items}, Items: list, Text: strings.Join(text, "\n"),
		Name: func(i any) string { return i.(*inspect.Item).SHA256 }})
}
