package authoritycli

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/keys/hsm/keyuri"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func caImport(a *cli.App) *cobra.Command {
	var key, uri, password, region, crl string
	var chain []string
	c := &cobra.Command{Use: "import CA", Short: "Import a CA with its private key, and sign with it from now on", Args: cobra.ExactArgs(1),
		Long: "For the CA that signed a cluster until now. Its nodes and clients keep the trust anchor that they have.\n" +
			"The controllers seal the key in their keyring, and nothing shows it again. Destroy other copies, or keep them offline.\n\n" +
			"With --key-uri the key stays in the HSM that holds it. A controller must have that token in hsm.tokens.\n" +
			"A new CA then makes all further keys in HSMs, as with --key-protection hsm.\n\n" +
			"Without the key of the CA:\n" +
			"  csm cluster trust add-anchor   trusts the CA of a running cluster while its nodes join, until a rotation replaces it\n" +
			"  csm ca csr, install    make an issuing CA under the root of your company, which stays outside",
		Example: "  csm ca import ring --key-file ca.key --chain ca.pem --region eu-west --crl ca.crl\n" +
			"  csm ca import ring --key-uri 'pkcs11:token=prod;object=ring-ca' --chain ca.pem --region eu-west\n" +
			"  csm ca import ring --key-file ca.p12 --key-password-file ca.pass --chain ca.pem --region eu-west --dry-run"}
	f := c.Flags()
	f.StringVar(&key, "key-file", "", "file with the private key: PEM, DER, PKCS#12 or JKS")
	f.StringVar(&uri, "key-uri", "", "instead of --key-file: PKCS#11 URI (RFC 7512) of the private key in an HSM")
	f.StringVar(&password, "key-password-file", "", "file with the password of the key")
	f.StringArrayVar(&chain, "chain", nil, "file with the certificate of the CA and those above it; repeat for each file")
	f.StringVar(&region, "region", "", "region for which it signs; under a root, an issuing CA is made for it")
	f.StringVar(&crl, "crl", "", "file with the newest revocation list of the CA, PEM or DER; the lists of CSM keep its entries")
	_ = c.MarkFlagRequired("chain")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if uri == "" && keyuri.Is(key) { // as OpenSSL takes a URI in place of a file
			key, uri = "", key
		}
		if err := checkKeySource(key, uri, password); err != nil {
			return err
		}
		text, err := CertificateFiles(s, chain...)
		if err != nil {
			return err
		}
		body := api.ImportAuthority{Chain: text, Region: region, Reason: s.Reason, KeyURI: uri}
		if uri == "" {
			if body.Key, err = keyAmong(s, text, key, password); err != nil {
				return err
			}
			defer clear(body.Key)
		}
		if crl != "" {
			if body.CRL, err = readCRL(s, crl); err != nil {
				return err
			}
		}
		v, raw, err := cli.Send(s, op.ImportAuthority(s.AuthorityName(args[0]), body))
		if err != nil {
			return err
		}
		if crl == "" {
			s.Say("WARNING: without --crl the revocation lists begin empty. To add this CA's earlier revocations, " +
				"repeat the command with --crl.")
		}
		if s.DryRun {
			return nil
		}
		return printIssuer(s, v, raw)
	})
}

// checkKeySource checks the flags that name the key. A URI with a PIN in it is refused here, before it is sent.
func checkKeySource(file, uri, passwordFile string) error {
	switch {
	case (file == "") == (uri == ""):
		return fault.New(fault.Invalid, "usage", "the command needs the private key of the CA").Do("give either --key-file or --key-uri")
	case file == "-" || passwordFile == "-":
		return fault.New(fault.Invalid, "no-file", "keys and passwords are read from files only").
			Do("name the file with --key-file or --key-password-file")
	case uri == "":
		return nil
	case passwordFile != "":
		return fault.New(fault.Invalid, "usage", "--key-password-file is for a key in a file").
			Do("leave it out: the controller has the PIN of the token")
	}
	_, err := keyuri.Parse(uri)
	return err
}

// keyAmong finds the private key of one of the certificates in a file, as PKCS#8.
func keyAmong(s *cli.Session, chain, path, passwordFile string) ([]byte, error) {
	certs, err := certificate.DecodePEM([]byte(chain))
	if err != nil {
		return nil, err
	}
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
	i := slices.IndexFunc(keys, func(k crypto.Signer) bool {
		return slices.ContainsFunc(certs, func(c *x509.Certificate) bool { return certificate.SameKey(k.Public(), certificate.KeyOf(c)) })
	})
	if i < 0 {
		return nil, fault.New(fault.Invalid, "key-mismatch", "%s does not hold the private key of a certificate of --chain", path).
			Do("give the key of the CA and its own certificate")
	}
	return certificate.EncodeKey(keys[i])
}

func readCRL(s *cli.Session, path string) ([]byte, error) {
	b, err := s.ReadInput(path)
	if err != nil {
		return nil, err
	}
	if block, rest := pem.Decode(b); block != nil {
		if more, _ := pem.Decode(rest); more != nil && more.Type == block.Type {
			return nil, fault.New(fault.Invalid, "bad-crl", "%s holds several revocation lists", path).
				Do("give one list of this CA; repeat the command for each further one")
		}
		b = block.Bytes
	}
	if _, err := x509.ParseRevocationList(b); err != nil {
		return nil, fault.New(fault.Invalid, "bad-crl", "%s holds no revocation list", path).
			Do("give the newest list of this CA, in PEM or DER")
	}
	return b, nil
}
