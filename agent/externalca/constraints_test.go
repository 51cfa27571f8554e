package externalca_test

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/agent/cassandra"
	"github.com/cassandra-security-manager/csm/agent/externalca"
	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

func TestAStoreMustMeetCriticalConstraintsOnDirectoryNames(t *testing.T) {
	now, key := time.Now(), signertest.NewKey(t)
	root := signertest.NewRoot(t, "Root", now)
	issuing := root.Below("Issuing", signertest.OnlyOrganization("Acme", true))
	store := cassandra.Store{ExternalCA: externalca.In(t.TempDir())}
	if err := store.ExternalCA.AddRoots([][]byte{root.Certificate.Raw}); err != nil {
		t.Fatal(err)
	}

	own := []*x509.Certificate{signertest.NewRoot(t, "CSM", now).Certificate}
	for organization, wantFatal := range map[string]bool{"Acme": false, "Other": true} {
		leaf := issuing.Sign(&x509.CertificateRequest{Subject: pkix.Name{Organization: []string{organization}}, PublicKey: key.Public()}, now, nil)
		problems := store.Check(&keystore.KeyStore{Key: key, Chain: []*x509.Certificate{leaf, issuing.Certificate}}, own, keystore.Expect{Now: now})
		if got := keystore.Fatal(problems); got != wantFatal {
			t.Errorf("%s: got %v, want a fatal problem: %t", organization, problems, wantFatal)
		}
	}
}
