//go:build linux

package plainring

import (
	"cmp"
	"context"
	"crypto"
	"crypto/tls"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/agent/probe"
	agentv1 "github.com/cassandra-security-manager/csm/protocol/agent/v1"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
	"github.com/cassandra-security-manager/csm/test/harness/ring"
)

// Answering counts the nodes whose internode port gives a certificate this verdict.
func (s *System) Answering(ctx context.Context, c *tls.Certificate, verdict agentv1.Verdict) (nodes int) {
	for _, host := range s.Ring.Hosts() {
		q := probe.Request{Kind: agentv1.PortKind_PORT_KIND_INTERNODE, Address: host, Port: ring.StoragePort, Certificate: c, Timeout: time.Minute}
		if probe.Probe(ctx, q).Verdict == verdict {
			nodes++
		}
	}
	return nodes
}

// RunLoader streams a snapshot of the table shop.counts back to the ring. settings is the file for sstableloader's option -f.
func (s *System) RunLoader(ctx context.Context, client *tls.Config, password, settings string, flags ...string) error {
	n, table := s.Ring.Nodes[0], filepath.Join(s.Dir, "restore", "shop", "counts")
	if _, err := os.Stat(table); err != nil {
		if err := s.prepareLoader(ctx, client, table); err != nil {
			return fmt.Errorf("prepare sstableloader: %w", err)
		}
	}

	args := n.Loader(append(flags, "-d", n.Address.String(), "-u", "admin", "-pw", password, "-f", settings, "--no-progress",
		"-ks", "client.p12", "-kspw", "changeit", "-ts", "roots.p12", "-tspw", "changeit", table)...)
	c := exec.CommandContext(ctx, args[0], args[1:]...)
	c.Dir = s.Dir
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("sstableloader: %w: %.3000s", err, out)
	}
	return nil
}

func (s *System) prepareLoader(ctx context.Context, client *tls.Config, table string) error {
	n, own := s.Ring.Nodes[0], client.Certificates[0]
	if _, err := n.RunNodetool(ctx, "snapshot", "-t", "backup", "shop"); err != nil {
		return err
	}
	snapshots, err := filepath.Glob(filepath.Join(n.Dir, "data/data/shop/counts-*/snapshots/backup"))
	if len(snapshots) != 1 {
		return cmp.Or(err, fmt.Errorf("got %d snapshots, want 1", len(snapshots)))
	}

	text, err := s.CSM(ctx, "certificate", "export", certificate.Hex(certificate.Fingerprint(own.Leaf.Raw)), "--root")
	chain, unread := certificate.ReadCertificates([]byte(text))
	if err := cmp.Or(err, unread); err != nil {
		return err
	}

	last := len(chain) - 1
	keys, err := keystore.EncodeKeyStore(keystore.PKCS12, own.PrivateKey.(crypto.Signer), chain[:last], []byte("changeit"))
	roots, rootsErr := keystore.EncodeTrustStore(keystore.PKCS12, chain[last:], []byte("changeit"))
	return cmp.Or(err, rootsErr, os.CopyFS(table, os.DirFS(snapshots[0])),
		os.WriteFile(filepath.Join(s.Dir, "client.p12"), keys, 0o600), os.WriteFile(filepath.Join(s.Dir, "roots.p12"), roots, 0o600))
}
