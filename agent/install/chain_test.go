package install_test

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/install"
	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestAStoreEndsWithItsChainUntilARenewedOneIsProved(t *testing.T) {
	w, now := newWorld(t, keystore.PEM), time.Now()
	root := signertest.NewRoot(t, "Root", now)
	ending := root.Below("Issuing", func(c *x509.Certificate) { c.NotAfter = now.AddDate(0, 0, 60) })

	own := w.ca.Leaf()
	leaf := ending.Sign(&x509.CertificateRequest{Subject: own.Chain[0].Subject, IPAddresses: own.Chain[0].IPAddresses, PublicKey: own.Key.Public()},
		now.Add(-time.Minute), func(c *x509.Certificate) { c.ExtKeyUsage = own.Chain[0].ExtKeyUsage })
	run := func(generation uint64, issuer *x509.Certificate, wantEnd time.Time) error {
		t.Helper()
		_, err := w.installer().Run(t.Context(), install.Plan{Site: w.site(), Claim: "claim", Generation: generation, Key: own.Key,
			Chain: []*x509.Certificate{leaf, issuer}, Anchors: []*x509.Certificate{root.Certificate}})
		if got := w.installer().Facts(w.site()).NotAfter.AsTime(); !got.Equal(wantEnd) {
			t.Errorf("generation %d: got the end %s, want %s", generation, got, wantEnd)
		}
		return err
	}

	w.node.Stop()
	if err := run(1, ending.Certificate, ending.Certificate.NotAfter); err != nil {
		t.Fatal(err)
	}
	w.node.Restart(t)

	renewed := root.Certify(ending, nil).Certificate
	w.node.IgnoreReloads(true)
	if err := run(2, renewed, ending.Certificate.NotAfter); !fault.HasReason(err, "proof-wrong-leaf") {
		t.Errorf("without a reload: got %v, want proof-wrong-leaf", err)
	}
	w.node.IgnoreReloads(false)
	if err := run(2, renewed, leaf.NotAfter); err != nil {
		t.Errorf("with a reload: got %v, want no error", err)
	}
}
