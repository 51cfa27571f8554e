package issuancecli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// DescribeChange tells in one line how a certificate differs from its request.
func DescribeChange(c api.Change) string {
	text := fmt.Sprintf("%s: asked for %s, issued %s (%s)", c.Field, c.Asked, c.Issued, c.Reason)
	if c.Issued == "" {
		text = fmt.Sprintf("%s: %s was left out (%s)", c.Field, c.Asked, c.Reason)
	}
	return strings.Map(func(r rune) rune { // a request may hold anything
		if !unicode.IsPrint(r) {
			return '?'
		}
		return r
	}, text)
}

func certificateIssue(a *cli.App) *cobra.Command {
	c := issueCommand(a, &cobra.Command{Use: "issue",
		Short: "Issue a certificate for an application from a CSR, or with a key that CSM makes", Args: cobra.NoArgs,
		Long: "Only the request (CSR) is sent, never the key. The certificate gets the names in the request, unless --dns, --ip or --uri are given. A request with the usage serverAuth\n" +
			"gets the profile server (serverAuth and clientAuth), any other the profile application (clientAuth); --profile overrides this. The subject keeps CN, O, OU, C,\n" +
			"ST and L. Differences between request and certificate are listed on stderr, and in the field changes of -o json.\n" +
			"For software that cannot make a request, --server-key has CSM make the private key. CSM gives it out once: now with --out or --key-out, or later to\n" +
			"`csm certificate take-key`.\n" +
			"A key of ML-KEM encrypts and cannot sign a request: name the file of the private key with --key-file. It is not sent; a challenge proves that you have it.",
		Example: "  openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-384 -nodes -keyout app.key -out app.csr -subj /CN=app -addext subjectAltName=DNS:app.example\n" +
			"  csm certificate issue --csr app.csr --ca root --out app.pem\n" +
			"  csm certificate issue --csr web.csr --ca root --profile server --ttl 30d --out web.pem\n" +
			"  csm certificate issue --server-key RSA-4096 --dns web.example --ca root --profile server --format pkcs12 --out web.p12\n" +
			"  csm certificate issue --key-file kem.key --subject inbox --ca root --out inbox.pem\n" +
			"  csm certificate issue --app orders --server-key P-384 --out orders.pem --key-out orders.key"})
	c.MarkFlagsOneRequired("ca", "app")
	return c
}

// issueCommand completes issue, which has no argument, or renew, whose argument is the certificate to replace.
func issueCommand(a *cli.App, c *cobra.Command) *cobra.Command {
	var csr, app string
	var body api.IssueBody
	var to keyTaking
	var own ownKey
	var validity cli.Span
	f := c.Flags()
	f.StringVar(&csr, "csr", "", "file with the request, PEM or DER; - for stdin")
	f.StringVar(&body.ServerKey, "server-key", "", "instead of --csr: CSM makes the private key, P-384, P-521 or RSA-4096")
	f.StringVar(&own.file, "key-file", "", "instead of --csr: file with a private key of ML-KEM, which stays here")
	f.StringVar(&own.passwordFile, "key-password-file", "", "file with the password of --key-file")
	f.StringVar(&body.Authority, "ca", "", "CA that signs")
	f.StringVar(&body.Region, "region", "", "prefer the issuing CA of this region")
	f.StringSliceVar(&body.DNS, "dns", nil, "DNS names")
	f.StringSliceVar(&body.IPs, "ip", nil, "addresses")
	f.StringArrayVar(&body.URIs, "uri", nil, "URI, like a SPIFFE identity for Cassandra's MutualTlsAuthenticator")
	f.StringVar(&body.Subject, "subject", "", "common name")
	f.StringVar(&body.Profile, "profile", "",
		"application (client certificate) or server (server and client certificate); default from the request")
	f.StringVar(&body.Template, "template", "", "template of the tenant (see 'csm certificate template list'), in place of --profile")
	f.Var(&validity, "ttl", "lifetime, like 30d or 720h (default from the profile)")
	if c.Name() == "issue" {
		f.StringVar(&body.Renews, "renews", "",
			"certificate that this one replaces; requests are served by its expiry when the signer is busy")
		f.StringVar(&app, "app", "", "application whose names, CA and template are the defaults (see csm app list)")
	}
	to.flags(c)
	f.StringVar(&body.StoreAs, "store-as", "", "also store the certificate in Vault under this name")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := to.fits(s, csr, body.ServerKey, own.file); err != nil {
			return err
		}
		var der []byte
		var defaults api.IssueBody
		var err error
		if csr != "" {
			der, err = RequestFile(s, csr)
			body.CSR = string(certificate.EncodeRequest(der))
		}
		if body.Renews = cli.Pick(body.Renews, cli.First(args)); err == nil && body.Renews != "" {
			body.Renews, err = s.CertificateName(body.Renews)
		}
		if err == nil && app != "" {
			defaults, err = ofApplication(s, app)
		} else if err == nil && len(args) > 0 {
			defaults, err = ofCertificate(s, body.Renews)
		}
		if fillDefaults(&body, defaults, der); err == nil && app != "" && body.Authority == "" {
			body.Authority, err = onlyAuthority(s)
		}
		if err == nil && own.file != "" {
			err = own.addProof(s, &body)
		}
		if err != nil {
			return err
		}
		body.Authority, body.Validity = s.AuthorityName(body.Authority), validity.String()
		v, raw, err := cli.Send(s, op.IssueCertificate(s.TenantName(), body))
		if err != nil {
			return err
		}
		sayRemarks(s, v)
		if err := to.output(s, v, raw, body.ServerKey != ""); err != nil || v.Problem == "" {
			return err
		}
		return fault.New(fault.Partial, "not-stored", "the certificate %s was issued, but not stored in Vault", resource.Last(v.Name)).
			Do("remove the cause shown above, then issue another certificate or store this one yourself")
	})
}

// output prints or writes a new certificate, with its key if CSM made that.
func (t *keyTaking) output(s *cli.Session, v api.IssuedCertificate, raw json.RawMessage, hasKey bool) error {
	if s.DryRun {
		return s.Print(term.View{Object: raw, Text: v.Chain})
	}
	if hasKey {
		return t.deliver(s, v, raw)
	}
	if t.file.Out == "" && t.file.Format == "" {
		return s.Print(term.View{Object: raw, Text: v.Chain})
	}
	certs, err := certificate.DecodePEM([]byte(v.Chain))
	if err == nil {
		err = t.file.Write(s, nil, certs)
	}
	if err != nil {
		return fault.Wrap(err, fault.Partial, "not-written", "the certificate %s was issued, but not written", resource.Last(v.Name)).
			Do("get it with `csm certificate export %s`", cli.Finger(resource.Last(v.Name)))
	}
	if t.file.Out == "" {
		return nil
	}
	return printIssued(s, raw)
}

// printIssued shows a new certificate as a row of the list.
func printIssued(s *cli.Session, raw json.RawMessage) error {
	var c api.Certificate
	if err := cli.Decode(raw, &c); err != nil {
		return err
	}
	return s.Print(term.View{Object: raw, Table: certificateTable(s, c)})
}

func sayRemarks(s *cli.Session, v api.IssuedCertificate) {
	for _, c := range v.Changes {
		s.Say("changed: %s", DescribeChange(c))
	}
	s.Warn(v.Warnings)
	if v.Stored != "" {
		s.Say("stored %s", v.Stored)
	}
	if v.Problem != "" {
		s.Say("not stored in Vault: %s", v.Problem)
	}
}

// fits checks the flags before a certificate is issued.
func (t *keyTaking) fits(s *cli.Session, csr, serverKey, own string) error {
	sources := slices.DeleteFunc([]string{csr, serverKey, own}, func(v string) bool { return v == "" })
	switch {
	case len(sources) != 1:
		return fault.New(fault.Invalid, "usage", "the command needs one of --csr, --server-key and --key-file").
			Do("make a request and name it with --csr, or let CSM make the key: --server-key P-384")
	case serverKey == "" && (t.keyOut != "" || t.recipientFile != ""):
		return fault.New(fault.Invalid, "usage", "--key-out and --recipient are for keys that CSM makes").
			Do("the key of this request is where the request was made")
	case serverKey == "":
		return t.file.Prepare(s, false)
	case t.takes():
		return t.prepare(s)
	}
	return nil
}

// deliver takes the key of a new certificate, or says how to.
func (t *keyTaking) deliver(s *cli.Session, v api.IssuedCertificate, raw json.RawMessage) error {
	finger := cli.Finger(resource.Last(v.Name))
	if !t.takes() {
		until := cmp.Or(v.Key, &api.CertificateKey{}).ExpireTime
		s.Say("the private key waits until %s: csm certificate take-key %s --out FILE", s.At(until), finger)
	} else if err := t.take(s, v.Name); err != nil {
		s.Say("the certificate %s is issued", finger)
		return err
	}
	return printIssued(s, raw)
}
