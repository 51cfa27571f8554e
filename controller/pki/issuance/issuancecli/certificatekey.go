package issuancecli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// keyTaking says where a private key goes that the controllers made.
type keyTaking struct {
	file                  cli.StoreFile
	keyOut, recipientFile string
	recipient             string
}

func (t *keyTaking) flags(c *cobra.Command) {
	t.file.Flags(c, keystore.FilePEM, keystore.FileDER, keystore.FilePKCS7, keystore.FilePKCS12, keystore.FilePKCS12Legacy,
		keystore.FileJKS)
	c.Flags().StringVar(&t.keyOut, "key-out", "", "write the private key to a file of its own, PEM")
	c.Flags().StringVar(&t.recipientFile, "recipient", "",
		"certificate or public key: --key-out is encrypted for its holder (openssl cms -decrypt)")
}

// takes reports whether the key is wanted now. Otherwise it waits.
func (t *keyTaking) takes() bool { return t.file.Out != "" || t.keyOut != "" || t.recipientFile != "" }

// prepare checks everything first, because the key can be fetched only once.
func (t *keyTaking) prepare(s *cli.Session) error {
	if t.recipientFile != "" {
		if t.keyOut == "" {
			return fault.New(fault.Invalid, "no-out", "a key that is encrypted for another person goes into a file of its own").
				Do("add --key-out FILE")
		}
		b, err := s.ReadText(t.recipientFile)
		if err != nil {
			return err
		}
		t.recipient = string(b)
	}
	if t.keyOut != "" {
		if err := cli.Unused(t.keyOut); err != nil {
			return err
		}
		if t.file.Out == "" {
			return nil
		}
	}
	return t.file.Prepare(s, t.keyOut == "")
}

// take fetches the key of a certificate, writes the files, and then has the controllers delete it.
func (t *keyTaking) take(s *cli.Session, name string) error {
	certs, err := exported(s, name, false, false)
	if err != nil {
		return err
	}
	v, raw, err := cli.Send(s, op.TakeCertificateKey(name, api.TakeKeyBody{Recipient: t.recipient}))
	if err != nil || s.DryRun {
		return err
	}
	defer clear(raw)
	key, err := []byte(cli.Pick(v.EncryptedKey, v.PrivateKey)), error(nil)
	defer clear(key)
	if t.keyOut != "" {
		if t.file.Out != "" {
			err = t.file.Write(s, nil, certs)
		}
		if err == nil { // last: a file with a key is not replaced when the command is run again
			err = cli.WriteKey(s, t.keyOut, key)
		}
	} else if signer, bad := certificate.DecodeKeyPEM(key); bad != nil {
		err = bad
	} else {
		err = t.file.Write(s, signer, certs)
	}
	if err != nil {
		return fault.Wrap(err, fault.Partial, "not-written", "the private key was taken, but not written").
			Do("take it again within ten minutes: csm certificate take-key %s --out FILE", cli.Finger(resource.Last(name)))
	}
	if _, _, err := cli.Send(s, op.DiscardCertificateKey(name)); err != nil {
		s.Say("warning: the controllers keep their copy of the key for up to ten minutes: %v", err)
	}
	return nil
}

func certificateTakeKey(a *cli.App) *cobra.Command {
	var to keyTaking
	var discard bool
	c := &cobra.Command{Use: "take-key CERTIFICATE", Short: "Take the private key that CSM made for a certificate, once",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.CertificateNames),
		Long: "Writes certificate and key to --out, or the key alone to --key-out. Then CSM deletes its copy. If the answer was lost, or the file could not be written,\n" +
			"you can take the key again within ten minutes. Other people are told who took it and when.",
		Example: "  csm certificate take-key 9f2c01ab --out app.pem\n  csm certificate take-key 9f2c01ab --format pkcs12 --alias app --out app.p12\n" +
			"  csm certificate take-key 9f2c01ab --recipient bob.pem --key-out app.key.cms\n  csm certificate take-key 9f2c01ab --discard"}
	to.flags(c)
	c.Flags().BoolVar(&discard, "discard", false, "delete the key instead: it is not needed")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if to.takes() == discard {
			return fault.New(fault.Invalid, "no-out", "the command needs a file for the key").
				Do("add --out FILE, --key-out FILE, or --discard")
		}
		if !discard {
			if err := to.prepare(s); err != nil {
				return err
			}
		}
		name, err := s.CertificateName(args[0])
		if err != nil {
			return err
		}
		if !discard {
			return to.take(s, name)
		}
		_, _, err = cli.SendConfirmed(s, op.DiscardCertificateKey(name))
		return err
	})
}

func certificateKeys(a *cli.App) *cobra.Command {
	c := &cobra.Command{Use: "keys", Short: "List private keys that CSM made and that wait to be taken",
		Args: cobra.NoArgs, Example: "  csm certificate keys"}
	columns := []term.Column{{Name: "CERTIFICATE"}, {Name: "STATE", Style: cli.StateStyle},
		{Name: "ALGORITHM"}, {Name: "ASKED FOR BY"}, {Name: "CREATED"}, {Name: "EXPIRES"}}
	return a.Run(c, func(s *cli.Session, _ []string) error {
		return cli.PrintList(s, op.ListCertificateKeys(s.TenantName()), columns, func(k api.CertificateKey) []string {
			return []string{cli.Finger(resource.Last(k.Certificate)), k.State, k.Algorithm, resource.ActorName(k.Actor),
				s.Ago(k.CreateTime), s.Ago(k.ExpireTime)}
		})
	})
}
