package authoritycli

import (
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// certifyFlags say what the certificate of another CA may hold.
type certifyFlags struct {
	issuer                                string
	validity                              cli.Span
	pathLength                            int
	permitted, excluded, usages, policies []string
}

const pathLengthFlag = "path-length"

func (v *certifyFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&v.issuer, "issuer", "", "issuer that signs (default the root)")
	f.Var(&v.validity, "ttl", "lifetime, like 365d (default 3 years; never longer than that of a CA above)")
	f.IntVar(&v.pathLength, pathLengthFlag, 0,
		"levels of CAs that may stand below the new one (default as many as the chain above permits)")
	f.StringSliceVar(&v.permitted, "permit", nil,
		"names that certificates below may have: DNS:corp.example, IP:10.0.0.0/8, URI:.corp.example (default all)")
	f.StringSliceVar(&v.excluded, "exclude", nil, "names that certificates below may not have")
	f.StringSliceVar(&v.usages, "usage", nil, "extended key usages of certificates below, like serverAuth,clientAuth (default all)")
	f.StringSliceVar(&v.policies, "policy", nil, "OIDs of certificate policies")
}

// body returns the request without its CSR.
func (v *certifyFlags) body(s *cli.Session) api.SignCARequest {
	return api.SignCARequest{Issuer: v.issuer, Validity: v.validity.String(), PathLength: cli.Given(s, pathLengthFlag, &v.pathLength, nil),
		Permitted: v.permitted, Excluded: v.excluded, Usages: v.usages, Policies: v.policies}
}

const constraintsHelp = "The certificate is recorded, names the signer's revocation lists, and is revoked with `csm certificate revoke`.\n" +
	"With --dry-run csm shows what would be signed."

func caSign(a *cli.App) *cobra.Command {
	var flags certifyFlags
	var csr string
	c := &cobra.Command{Use: "sign CA", Short: "Sign the certificate of another CA, and print it with its chain",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Long: "The request is one of `csm ca csr`, or of any other CA. It decides the name and the key; you decide the rest.\n" +
			constraintsHelp,
		Example: "  csm ca sign corp --csr prod.csr > prod-chain.pem\n" +
			"  csm ca sign corp --csr partner.csr --path-length 0 --permit DNS:partner.example,IP:10.20.0.0/16 --dry-run"}
	c.Flags().StringVar(&csr, "csr", "", "file with the request, - for stdin")
	_ = c.MarkFlagRequired("csr")
	flags.add(c)
	return a.Run(c, func(s *cli.Session, args []string) error {
		b, err := s.ReadInput(csr)
		if err != nil {
			return err
		}
		der, err := certificate.FindRequest(b)
		if err != nil {
			return err
		}
		body := flags.body(s)
		body.CSR = string(certificate.EncodeRequest(der))
		return cli.PrintOutcome(s, op.SignCA(s.AuthorityName(args[0]), body), certifiedView)
	})
}

func caCrossSign(a *cli.App) *cobra.Command {
	var flags certifyFlags
	var file string
	c := &cobra.Command{Use: "cross-sign CA", Short: "Sign a cross-certificate for an existing CA, and print it with its chain",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Long: "The cross-certificate has the name, the key and the key identifier of the other CA. Programs that trust this CA then trust what the other CA issues.\n" +
			"Compare the fingerprint of the certificate with its owner first.\n" + constraintsHelp,
		Example: "  csm ca cross-sign corp --certificate partner-root.pem --permit DNS:partner.example > cross.pem"}
	c.Flags().StringVar(&file, "certificate", "", "file with the certificate of the other CA, - for stdin")
	_ = c.MarkFlagRequired("certificate")
	flags.add(c)
	return a.Run(c, func(s *cli.Session, args []string) error {
		pem, err := CertificateFiles(s, file)
		if err != nil {
			return err
		}
		b := flags.body(s)
		body := api.CrossSignCARequest{Certificate: pem, Issuer: b.Issuer, Validity: b.Validity, PathLength: b.PathLength,
			Permitted: b.Permitted, Excluded: b.Excluded, Usages: b.Usages, Policies: b.Policies}
		return cli.PrintOutcome(s, op.CrossSignCA(s.AuthorityName(args[0]), body), certifiedView)
	})
}

func certifiedView(s *cli.Session, v api.CertifiedCA) term.View {
	for _, w := range v.Warnings {
		s.Say("WARNING: %s", w)
	}
	if !s.DryRun {
		return term.View{Text: v.Chain, Note: "recorded as " + v.Name}
	}
	length := "any"
	if v.PathLength != nil {
		length = fmt.Sprint(*v.PathLength)
	}
	var p term.Pairs
	p.Add("Subject", "%s", v.Subject)
	p.Add("Issuer", "%s", v.Issuer)
	p.Add("Key", "%s", v.Algorithm)
	p.Add("Signatures", "%s", v.Signatures)
	p.Add("Valid", "%s to %s", v.NotBefore.Format(time.DateOnly), v.NotAfter.Format(time.DateOnly))
	p.Add("Path length", "%s", length)
	p.Add("Permitted", "%s", strings.Join(v.Permitted, ", "))
	p.Add("Excluded", "%s", strings.Join(v.Excluded, ", "))
	p.Add("Usages", "%s", strings.Join(v.Usages, ", "))
	p.Add("Policies", "%s", strings.Join(v.Policies, ", "))
	p.Add("CRL", "%s", strings.Join(v.CRL, ", "))
	return term.View{Pairs: p}
}
