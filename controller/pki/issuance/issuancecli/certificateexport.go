package issuancecli

import (
	"crypto"
	"crypto/x509"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func certificateExport(a *cli.App) *cobra.Command {
	var file cli.StoreFile
	var key, keyPassword string
	var root bool
	c := &cobra.Command{Use: "export CERTIFICATE", Short: "Write a certificate in the format that other software reads",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.CertificateNames),
		Long: "pem and pkcs7 hold the certificate and the CAs above it, der the certificate alone. pkcs12 and jks are keystores: csm builds them here, from the private key in\n" +
			"--key-file, which is not sent. truststore (PKCS#12) and truststore-jks hold what a program must trust to accept the certificate.\n" +
			"pkcs12 is read by Java 8u301, 11.0.12 and newer and by OpenSSL. pkcs12-legacy is for older Java, Windows Server 2016 and the keychain of macOS.",
		Example: "  csm certificate export 9f2c01ab --format pkcs7 --out app.p7b\n" +
			"  csm certificate export 9f2c01ab --format pkcs12 --key-file app.key --alias app --out app.p12\n" +
			"  csm certificate export 9f2c01ab --format truststore --password-file store.pass --out trust.p12"}
	file.Flags(c, keystore.FileFormats()...)
	f := c.Flags()
	f.StringVar(&key, "key-file", "", "file with the private key of the certificate: PEM, DER, PKCS#12 or JKS")
	f.StringVar(&keyPassword, "key-password-file", "", "file with the password that opens --key-file")
	f.StringVar(&file.KeyForm, "key-format", "",
		"what a PEM file holds of an ML-DSA or ML-KEM key: seed (default), expanded (for Java 25) or both")
	_ = c.RegisterFlagCompletionFunc("key-format",
		cobra.FixedCompletions([]string{string(certificate.SeedForm), string(certificate.ExpandedForm), string(certificate.BothForms)},
			cobra.ShellCompDirectiveNoFileComp))
	f.BoolVar(&root, "root", false, "add the root to the chain")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if file.KeyForm != "" && key == "" {
			return fault.New(fault.Invalid, "usage", "--key-format is about the private key in --key-file").
				Do("add --key-file FILE, or leave --key-format out")
		}
		if err := file.Prepare(s, key != ""); err != nil {
			return err
		}
		name, err := s.CertificateName(args[0])
		if err != nil {
			return err
		}
		certs, err := exported(s, name, root, file.Trusts())
		if err != nil {
			return err
		}
		var signer crypto.Signer
		if key != "" {
			if signer, err = keyOf(s, certs[0], key, keyPassword); err != nil {
				return err
			}
		}
		if c := certs[0]; s.Now().After(c.NotAfter) {
			s.Say("warning: the certificate of %s expired on %s", certificate.Subject(c), s.At(c.NotAfter))
		}
		return file.Write(s, signer, certs)
	})
}

// exported returns the chain of a certificate, leaf first, or the anchors of its CA.
func exported(s *cli.Session, name string, root, anchors bool) ([]*x509.Certificate, error) {
	r := op.ExportCertificate(name, api.ExportBody{Root: root})
	if anchors {
		v, _, err := cli.Get(s, op.GetCertificate(name))
		if err != nil {
			return nil, err
		}
		r = op.ExportAuthority(resource.Parent(v.Issuer), api.ExportBody{})
	}
	pem, _, err := cli.Get(s, r)
	if err != nil {
		return nil, err
	}
	return certificate.DecodePEM(pem)
}

// keyOf finds the private key of a certificate in a file, which may hold others too.
func keyOf(s *cli.Session, leaf *x509.Certificate, path, passwordFile string) (crypto.Signer, error) {
	password, err := s.Password(passwordFile)
	if err != nil {
		return nil, err
	}
	data, err := s.ReadInput(path)
	if err != nil {
		return nil, err
	}
	defer clear(data)
	keys, err := keystore.ReadKeys(data, password)
	if fault.HasReason(err, "wrong-password") {
		return nil, fault.New(fault.Invalid, "wrong-password", "%s: %s", path, fault.From(err).Message).
			Do("name a file that holds its password with --key-password-file")
	}
	if err != nil {
		return nil, err
	}
	for _, k := range keys {
		if certificate.SameKey(k.Public(), certificate.KeyOf(leaf)) {
			return k, nil
		}
	}
	return nil, fault.New(fault.Invalid, "key-mismatch", "%s does not hold the private key of the certificate of %s", path,
		certificate.Subject(leaf)).
		Do("give the file that was made with the request of this certificate")
}
