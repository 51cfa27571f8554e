// Package peerscli has the command that gives sstableloader its credential.
package peerscli

import (
	"cmp"
	"crypto"
	"crypto/rand"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/controller/platform/api"
	"github.com/cassandra-security-manager/csm/controller/platform/api/op"
	"github.com/cassandra-security-manager/csm/controller/platform/cli"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/shared/term"
)

const (
	keysFile, trustFile, settingsFile = "keystore.p12", "truststore.p12", "sstableloader.yaml"

	// With TLS, sstableloader dials ssl_storage_port, where Cassandra 4.0 and later do not listen by default.
	settings = `storage_port: %[1]d
ssl_storage_port: %[1]d
server_encryption_options:
  internode_encryption: all
  optional: false
  require_client_auth: true
  store_type: PKCS12
  keystore: %[2]q
  keystore_password: %[4]q
  truststore: %[3]q
  truststore_password: %[4]q
`
)

type loader struct {
	body api.LoaderRequest
	dir  string
	port uint16
}

// Command is the verb loader-credential of the noun cluster.
func Command(a *cli.App) *cobra.Command {
	var l loader
	c := &cobra.Command{Use: "loader-credential", Short: "Give sstableloader a short-lived certificate for the internode port",
		Long: "The key stays on this host. Its holder can read and write all data until the certificate expires,\n" +
			"because Cassandra checks no revocation. The audit log records who asked, and why.",
		Example: "  csm cluster loader-credential prod-eu --ip 10.0.0.9 --out-dir loader --reason 'restore 4711'"}
	c.Flags().StringSliceVar(&l.body.IPs, "ip", nil, "address from which sstableloader connects")
	c.Flags().StringVar(&l.body.Validity, "ttl", "", "lifetime of the certificate (default 4h, at most 24h)")
	c.Flags().StringVar(&l.dir, "out-dir", "", "write the stores and "+settingsFile+" into this folder")
	c.Flags().Uint16Var(&l.port, "port", 7000, "storage_port of the cluster")
	return a.OnCluster(c, l.run)
}

func (l *loader) run(s *cli.Session, cluster string) (err error) {
	if l.dir == "" || len(l.body.IPs) == 0 || s.Reason == "" {
		return fault.New(fault.Invalid, "usage", "--ip, --out-dir and --reason are required").Do("see `csm cluster loader-credential --help`")
	}
	l.dir, err = filepath.Abs(l.dir)
	if err := cmp.Or(err, cli.Unused(l.path(keysFile)), cli.Unused(l.path(trustFile)), cli.Unused(l.path(settingsFile))); err != nil {
		return err
	}

	key, err := algorithm.Generate(algorithm.Default, rand.Reader)
	if err != nil {
		return fmt.Errorf("generate a key: %w", err)
	}
	csr, err := certificate.NewRequest(key, certificate.Names{})
	if err != nil {
		return fmt.Errorf("make the request: %w", err)
	}

	l.body.CSR, l.body.Reason = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: csr})), s.Reason
	issued, raw, err := cli.Send(s, op.IssueLoaderCertificate(cluster, l.body))
	if err != nil || s.DryRun {
		return err
	}
	if err := l.write(s, key, issued); err != nil {
		return err
	}
	return s.PrintRaw(raw, term.View{Prose: true, Text: fmt.Sprintf("Valid until %s. Give sstableloader the option -f %s\n",
		issued.ExpireTime.UTC().Format(time.RFC3339), l.path(settingsFile))})
}

func (l *loader) path(file string) string { return filepath.Join(l.dir, file) }

func (l *loader) write(s *cli.Session, key crypto.Signer, issued api.LoaderCertificate) error {
	chain, err := certificate.DecodePEM([]byte(issued.Chain))
	anchors, anchorsErr := certificate.DecodePEM([]byte(issued.Anchors))
	if err := cmp.Or(err, anchorsErr); err != nil {
		return fmt.Errorf("read the controller's answer: %w", err)
	}

	password := rand.Text()
	keys, err := keystore.EncodeKeyStore(keystore.PKCS12, key, chain, []byte(password))
	trust, trustErr := keystore.EncodeTrustStore(keystore.PKCS12, anchors, []byte(password))
	if err := cmp.Or(err, trustErr, os.MkdirAll(l.dir, 0o700)); err != nil {
		return fault.Wrap(err, fault.Invalid, "not-written", "cannot write the stores into %s", l.dir).Do("name another folder")
	}

	return cmp.Or(cli.WriteKey(s, l.path(keysFile), keys), cli.WriteKey(s, l.path(trustFile), trust),
		cli.WriteKey(s, l.path(settingsFile), fmt.Appendf(nil, settings, l.port, l.path(keysFile), l.path(trustFile), password)))
}
