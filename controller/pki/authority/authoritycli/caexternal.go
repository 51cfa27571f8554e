package authoritycli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func caCSR(a *cli.App) *cobra.Command {
	var body api.RequestIssuerRequest
	c := &cobra.Command{Use: "csr CA", Short: "Create a key for an issuing CA, and a request (CSR) for your own CA to sign",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Long:    "The key is not sent to you. Sign the request with CA:TRUE, pathlen:0, keyCertSign and cRLSign, then run `csm ca install`.\n" + keyHelp,
		Example: "  csm ca csr root --region eu-west > issuer.csr\n  csm ca csr root --cross > root.csr"}
	c.Flags().StringVar(&body.Region, "region", "", "region of the issuing CA")
	c.Flags().StringVar(&body.Algorithm, "algorithm", "", "P-384 (default), P-521 or RSA-4096")
	c.Flags().StringVar(&body.Signatures, "signatures", "",
		"hybrid when your CA is, and copies the extension 2.5.29.72; else classical (default that of the root)")
	c.Flags().BoolVar(&body.Cross, "cross", false, "request a cross-certificate for the root instead; creates no key")
	c.MarkFlagsOneRequired("region", "cross")
	keyProtectionFlag(c, &body.KeyProtection)
	return a.Run(c, func(s *cli.Session, args []string) error {
		name := s.AuthorityName(args[0])
		pem, _, err := cli.Send(s, op.RequestIssuer(name, body))
		if err != nil {
			return err
		}
		return printNamedPEM(s, name, pem)
	})
}

// CertificateFiles reads the certificates of files, in whatever form a CA delivers them, and gives them as PEM. Nothing else of a file is
// sent: it may hold a private key.
func CertificateFiles(s *cli.Session, paths ...string) (string, error) {
	var pem []byte
	for _, path := range paths {
		b, err := s.ReadInput(path)
		if err != nil {
			return "", err
		}
		certs, err := certificate.ReadCertificates(b)
		if err != nil {
			return "", err
		}
		pem = append(pem, certificate.EncodePEM(certs...)...)
	}
	return string(pem), nil
}

func caInstall(a *cli.App) *cobra.Command {
	var chain []string
	var cross bool
	var request api.AddCrossCertificateRequest
	c := &cobra.Command{Use: "install CA", Short: "Install the certificate that your CA signed, with its chain",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Long: "The files hold the certificate of the issuing CA, its intermediates and the root, in any order: PEM, DER or PKCS#7 (.p7b). csm checks key, name, path\n" +
			"lengths, dates and signatures. A certificate that was renewed for the same key replaces the old one. Installing a file twice changes nothing.",
		Example: "  csm ca install root --chain chain.pem\n  csm ca install root --chain issuer.cer --chain intermediate.cer --chain corporate-root.cer\n" +
			"  csm ca install root --chain certnew.p7b --dry-run"}
	c.Flags().StringArrayVar(&chain, "chain", nil, "file with certificates of the chain, - for stdin; repeat for each file")
	c.Flags().BoolVar(&cross, "cross", false, "the file holds a cross-certificate that another CA signed for this one")
	c.Flags().BoolVar(&request.Serve, "serve", false, "with --cross: Cassandra nodes send it, so that clients of the other CA connect")
	c.Flags().BoolVar(&request.AllowWeak, "allow-weak", false, "with --serve and --reason: accept a CA with P-256, or RSA from 2048 bits")
	_ = c.MarkFlagRequired("chain")
	return a.Run(c, func(s *cli.Session, args []string) error {
		pem, err := CertificateFiles(s, chain...)
		if err != nil {
			return err
		}
		if cross {
			request.Chain = pem
			return installCross(s, s.AuthorityName(args[0]), request)
		}
		if request.Serve || request.AllowWeak {
			return fault.New(fault.Invalid, "usage", "--serve and --allow-weak need --cross").Do("see docs/guides/company-ca.md")
		}

		v, raw, err := cli.Send(s, op.InstallIssuer(s.AuthorityName(args[0]), api.InstallIssuerRequest{Chain: pem}))
		if err != nil || s.DryRun {
			return err
		}
		return printIssuer(s, v, raw)
	})
}
