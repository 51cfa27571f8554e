package issuancecli

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/pki/offline"
	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// RequestFile reads the one request of a file. Nothing else of the file is used: it may hold the private key.
func RequestFile(s *cli.Session, path string) ([]byte, error) {
	b, err := s.ReadInput(path)
	if err != nil {
		return nil, err
	}
	return certificate.FindRequest(b)
}

func certificateImport(a *cli.App) *cobra.Command {
	var f foreignFile
	var remove string
	c := &cobra.Command{Use: "import FILE",
		Short: "Add certificates of other CAs to the inventory, or record one that was signed offline", Args: cobra.MaximumNArgs(1),
		Long: "FILE is PEM, DER, PKCS#7, PKCS#12 or JKS. Only certificates are sent, never keys. `csm certificate list --found` shows them with their expiry. They are kept under\n" +
			"the name of the file, or --source; importing under the same name replaces them.\n" +
			"FILE can also be the entry that `csm certificate issue-offline` wrote. Its certificate must be signed by an issuer of this system; after the import it can be found and revoked.",
		Example: "  csm certificate import corporate.p7b\n  csm certificate import shop.jks --password-file store.pass --source shop\n" +
			"  csm certificate import --remove shop\n  csm certificate import n7.entry.json"}
	c.Flags().StringVar(&f.passwordFile, "password-file", "", "file with the password of the keystore")
	c.Flags().StringVar(&f.source, "source", "", "name for these certificates (default from the file)")
	c.Flags().StringVar(&remove, "remove", "", "remove the certificates that were imported under this name")
	return a.Run(c, func(s *cli.Session, args []string) error {
		if (len(args) == 0) == (remove == "") {
			return fault.New(fault.Invalid, "usage", "the command needs a file, or --remove NAME").Do("see `csm certificate import --help`")
		}
		if remove != "" {
			return importForeign(s, remove, nil)
		}
		b, err := cli.ReadFile(s.In, args[0], certificate.MaxPiecesFile)
		if err != nil {
			return err
		}
		var e offline.Entry
		if json.Unmarshal(b, &e) != nil {
			return f.add(s, args[0], b)
		}
		if e.Kind != offline.Kind || len(e.Record) == 0 {
			return fault.New(fault.Invalid, "bad-entry", "%s is no entry of an offline certificate", args[0]).
				Do("give the file that `csm certificate issue-offline` wrote for --entry, unchanged")
		}
		return importEntry(s, e)
	})
}

func importEntry(s *cli.Session, e offline.Entry) error {
	if s.Reason == "" {
		s.Client.Reason = fmt.Sprintf("signed offline on %s at %s for %s: %s", e.Host, e.Time.Format(time.RFC3339),
			cli.Pick(e.Node, "an application"), e.Reason)
	}
	r := op.ImportCertificate(resource.Tenant(e.Tenant), api.ImportCertificateRequest{Record: e.Record})
	return cli.PrintSend(s, r, func(_ *cli.Session, v api.Certificate) term.View {
		return term.View{Text: "recorded: " + v.Name + "\n"}
	})
}
