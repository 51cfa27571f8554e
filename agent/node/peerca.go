package node

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/shared/cassandra/nodeconfig"
	"github.com/cassandra-security-manager/csm/shared/cassandra/peerca"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// anchorsOf returns what a store must trust. A peer store gets the peer CAs of its claim.
func (mv *mover) anchorsOf(s *cassandra.Store) ([]*x509.Certificate, error) {
	roots, err := mv.anchors()
	if err != nil || s.PeerTrust() == nodeconfig.NoPeerCA {
		return roots, err
	}

	peers, err := certificate.ParseAll(mv.peerAnchors)
	if err != nil {
		return nil, fmt.Errorf("read the peer CAs: %w", err)
	}
	peers = slices.DeleteFunc(peers, func(peer *x509.Certificate) bool {
		return !slices.ContainsFunc(roots, func(root *x509.Certificate) bool { return bytes.Equal(fingerprint(root.Raw), peerca.RootOf(peer)) })
	})

	switch {
	case len(peers) == 0:
		return nil, fault.New(fault.Stale, "no-target", "the controller sent no peer CA")
	case s.PeerTrust() == nodeconfig.OnlyPeerCA:
		return peers, nil
	}
	return append(roots, peers...), nil
}

// withdrawnFrom returns the withdrawn roots, and their peer CAs in the store.
func (mv *mover) withdrawnFrom(s *cassandra.Store) [][32]byte {
	out := mv.withdrawn()
	for _, c := range install.Trusted(s) {
		if root := peerca.RootOf(c); root != nil && slices.Contains(out, [32]byte(root)) {
			out = append(out, certificate.Fingerprint(c.Raw))
		}
	}
	return out
}

// removeUnusedPeerStores follows a finished step of a migration. Nothing renews such a store, and it would bring back a retired CA.
func (ck *configKeeper) removeUnusedPeerStores() {
	keystore, truststore := ck.inst.OrdinaryFiles()
	for t := nodeconfig.AcceptPeerCA; t <= nodeconfig.OnlyPeerCA; t++ {
		state := filepath.Dir(ck.installer.Record(ck.site(&cassandra.Store{Name: t.Store()})))
		if _, err := os.Stat(state); err != nil || t == ck.inst.PeerTrust() {
			continue
		}

		for _, path := range []string{t.File(keystore), t.File(truststore)} {
			if !filepath.IsAbs(path) {
				path = filepath.Join(ck.inst.WorkDir, path)
			}
			if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
				ck.log.Warn("failed to remove an unused store", "error", err)
				return
			}
		}
		if err := os.RemoveAll(state); err != nil {
			ck.log.Warn("failed to remove the state of an unused store", "error", err)
		}
	}
}
