package issuancecli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const ifUnknown = "if it is newer than a restored backup, give its file, or its serial number and --issuer"

var revocationReasons = []string{"unspecified", "keyCompromise", "cACompromise", "affiliationChanged", "superseded",
	"cessationOfOperation", "privilegeWithdrawn"}

func certificateRevoke(a *cli.App) *cobra.Command {
	var why, key, issuer string
	var from []string
	c := &cobra.Command{Use: "revoke [CERTIFICATE|FILE]", Short: "Revoke a certificate, or all certificates of a key or an issuer",
		Args: cobra.ArbitraryArgs, ValidArgsFunction: a.CompleteWith(a.CertificateNames),
		Long: "CERTIFICATE is a fingerprint or its beginning, or a serial number in any common format.\n" +
			"A certificate's FILE, or its serial number with --issuer, also works if CSM does not know it, as after a restore.\n" +
			"--from repeats the revocations in saved revocation lists, or in a file of `csm audit export`.\n" +
			"--public-key revokes every certificate of a key. With --why keyCompromise CSM issues no new certificate for that key.\n" +
			"--issuer alone revokes all unexpired certificates of an issuer; it needs the hash that --dry-run prints.\n" +
			"Revoking a CA stops it and all CAs below it. That needs the permission issuer:retire, and the hash too.\n" +
			"If the certificate is already revoked, a more serious reason replaces the old one.\n" +
			"Cassandra does not check revocation lists by default: a revoked certificate still connects until it expires or the CA is replaced.",
		Example: "  csm certificate revoke 9f2c01ab --why keyCompromise --yes\n  csm certificate revoke --public-key leaked.crt --why keyCompromise --yes\n" +
			"  csm certificate revoke --issuer main/eu-west-1 --why cACompromise --dry-run\n" +
			"  csm certificate revoke 0x5f3a9c --issuer main/eu-west-1 --yes\n  csm certificate revoke --from saved/*.crl --yes"}
	c.Flags().StringVar(&why, "why", "unspecified", "reason in the revocation list: "+strings.Join(revocationReasons, ", "))
	_ = c.RegisterFlagCompletionFunc("why", cobra.FixedCompletions(revocationReasons, cobra.ShellCompDirectiveNoFileComp))
	c.Flags().StringVar(&key, "public-key", "",
		"revoke all certificates of this key: its SHA-256, or a PEM file with a certificate, request or public key")
	c.Flags().StringVar(&issuer, "issuer", "", "CA/ISSUER of the serial number; without a serial, revoke all its certificates")
	c.Flags().StringArrayVar(&from, "from", nil, "revocation list or audit export; the arguments are further files")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if len(from) == 0 && !c.Flags().Changed("why") && s.Reason != why && slices.Contains(revocationReasons, s.Reason) {
			s.Say("warning: --reason is only a note; to revoke for this reason, repeat the command with --why %s", s.Reason)
		}
		chosen := len(args)
		for _, flag := range []string{key, issuer} {
			if flag != "" {
				chosen++
			}
		}
		switch {
		case len(from) > 0 && (key+issuer != "" || c.Flags().Changed("why")):
			return fault.New(fault.Invalid, "usage", "--from takes the certificates and reasons from its files").
				Do("leave out --why, --public-key and --issuer")
		case len(from) > 0:
			return revokeFrom(s, append(from, args...))
		case len(args) == 1 && issuer != "" && key == "":
			return revokeSerials(s, []api.SerialRevocation{{Issuer: issuer, Serial: args[0], Reason: why}}, nil)
		case chosen != 1:
			return fault.New(fault.Invalid, "usage", "name one certificate, --public-key or --issuer").
				Do("see `csm certificate revoke --help`")
		case key != "":
			return revokeKey(s, key, why)
		case issuer != "":
			return revokeIssuer(s, issuer, why)
		case namesFile(args[0]):
			return revokeFile(s, args[0], why)
		}
		err := revokeOne(s, args[0], why)
		if fault.HasReason(err, "no-certificate") {
			return fault.From(err).Do("see `csm certificate search`; " + ifUnknown)
		}
		return err
	})
}

func revokeOne(s *cli.Session, arg, why string) error {
	name, err := s.CertificateName(arg)
	if err != nil {
		return err
	}
	r, raw, err := cli.SendConfirmed(s, op.RevokeCertificate(name, api.RevokeBody{Reason: why}))
	if err != nil {
		return err
	}
	return s.Print(term.View{Object: raw, Table: certificateTable(s, r.Certificate), Note: r.Notice, Name: func(any) string { return name }})
}
