package authoritycli

import (
	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func caExport(a *cli.App) *cobra.Command {
	var file cli.StoreFile
	c := &cobra.Command{Use: "export CA", Short: "Write the trust anchors of a CA in the format that other software reads",
		Args: cobra.ExactArgs(1), ValidArgsFunction: a.CompleteWith(a.AuthorityNames),
		Long: "truststore is PKCS#12, which Java 8u301, 11.0.12 and newer read. der holds the first anchor only.\n" +
			"With --cluster, the file also holds the roots of your own CAs that sign for that cluster's CQL ports, or are announced.",
		Example: "  csm ca export main --out root.pem\n  csm ca export main --format truststore --password-file store.pass --out trust.p12\n" +
			"  csm ca export main --format truststore-jks --alias corp-root --out trust.jks"}
	file.Flags(c, keystore.FilePEM, keystore.FileDER, keystore.FilePKCS7, keystore.FileTruststore, keystore.FileTruststoreJKS)
	return a.Run(c, func(s *cli.Session, args []string) error {
		if err := file.Prepare(s, false); err != nil {
			return err
		}
		pem, _, err := cli.Get(s, op.ExportAuthority(s.AuthorityName(args[0]), api.ExportBody{}))
		if err != nil {
			return err
		}
		roots, err := cqlRoots(s)
		if err != nil {
			return err
		}
		anchors, err := certificate.DecodePEM(append(pem, roots...))
		if err != nil {
			return err
		}
		return file.Write(s, nil, anchors)
	})
}

// cqlRoots returns, in PEM, the further roots that the clients of the cluster in --cluster need. The context's cluster does
// not count, because the file may be a truststore of a server.
func cqlRoots(s *cli.Session) (string, error) {
	if !s.Cmd.Flags().Changed("cluster") {
		return "", nil
	}

	cluster, err := s.ClusterName("")
	if err != nil {
		return "", err
	}
	v, _, err := cli.Get(s, op.GetCQLAuthority(cluster))
	return v.Roots, err
}
