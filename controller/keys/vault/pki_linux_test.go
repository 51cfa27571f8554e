//go:build components

package vault_test

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/keys/vault"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

const year = 365 * 24 * time.Hour

// withRoot mounts a PKI engine whose default issuer is the root "old", and gives a request for it.
func (w *world) withRoot() vault.IntermediateRequest {
	w.t.Helper()
	w.Write("sys/mounts/pki", map[string]any{"type": "pki", "config": map[string]any{"max_lease_ttl": "87600h"}})
	w.root("generate", "old")
	key, err := algorithm.Generate(algorithm.P384, rand.Reader)
	if err != nil {
		w.t.Fatal(err)
	}
	subject := pkix.Name{Organization: []string{"db"}, CommonName: "eu"}
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{Subject: subject}, key)
	if err != nil {
		w.t.Fatal(err)
	}
	csr, err := x509.ParseCertificateRequest(der)
	if err != nil {
		w.t.Fatal(err)
	}
	return vault.IntermediateRequest{Parent: vault.Parent{Mount: "pki"}, CSR: csr, Lifetime: year}
}

func (w *world) root(verb, name string) {
	w.Write("pki/root/"+verb+"/internal", map[string]any{"common_name": name, "issuer_name": name, "key_name": name,
		"key_type": "ec", "key_bits": 384, "ttl": "87600h"})
}

// signs fails the test unless Vault's answer is a chain of these common names that ends in a root.
func signs(t *testing.T, c *vault.Client, r vault.IntermediateRequest, names ...string) vault.Intermediate {
	t.Helper()
	signed, err := c.SignIntermediate(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, c := range signed.Chain {
		got = append(got, c.Subject.CommonName)
	}
	if !slices.Equal(got, names) || slices.IndexFunc(signed.Chain, certificate.SelfSigned) != len(names)-1 {
		t.Fatalf("the chain is %v, want %v with one root", got, names)
	}
	return signed
}

func TestACAInVaultSignsAnIssuingCAAndItsCertificateIsStored(t *testing.T) {
	w := start(t)
	r, c := w.withRoot(), w.connect(w.approle())
	r.KeyID = []byte("key id of the first")
	signed := signs(t, c, r, "eu", "old")
	if ca := signed.Chain[0]; ca.Subject.String() != r.CSR.Subject.String() || !ca.MaxPathLenZero ||
		!bytes.Equal(ca.SubjectKeyId, r.KeyID) ||
		time.Until(ca.NotAfter) < year-24*time.Hour || signed.Shortened != "" {
		t.Errorf("for %s until %s, key ID %q; %s", ca.Subject, ca.NotAfter, ca.SubjectKeyId, signed.Shortened)
	}

	text := string(certificate.EncodePEM(signed.Chain[0]))
	if err := c.Store(t.Context(), "vault://secret/csm/certificates/issuer-eu", map[string]string{"certificate": text}); err != nil {
		t.Fatal(err)
	}
	reads(t, c, "vault://secret/csm/certificates/issuer-eu#certificate", text)
}

func TestAShorterLifetimeNamesItsCause(t *testing.T) {
	w := start(t)
	r := w.withRoot()
	w.Write("sys/mounts/pki/tune", map[string]any{"max_lease_ttl": "768h"})
	got := signs(t, w.connect(w.approle()), r, "eu", "old").Shortened
	if !strings.Contains(got, "from 365 to 32 days") || !strings.Contains(got, "-max-lease-ttl=8760h pki") {
		t.Error(got)
	}
}

func TestOnePathIsChosenDuringARootRotation(t *testing.T) {
	w := start(t)
	r, c := w.withRoot(), w.connect(w.approle())
	old := signs(t, c, r, "eu", "old").Chain[1]
	w.root("rotate", "new")
	w.Write("pki/root/replace", map[string]any{"default": "new"})
	anchored := r
	anchored.Root = old
	_, err := c.SignIntermediate(t.Context(), anchored)
	refused(t, err, "another-root")

	csr := w.Write("pki/intermediate/cross-sign", map[string]any{"common_name": "new", "key_ref": "new"}).Data["csr"]
	cross := w.Write("pki/issuer/old/sign-intermediate", map[string]any{"csr": csr, "common_name": "new", "ttl": "70000h"})
	w.Write("pki/intermediate/set-signed", map[string]any{"certificate": cross.Data["certificate"]})
	signs(t, c, r, "eu", "new")
	signs(t, c, anchored, "eu", "new", "old")
	r.Parent.Issuer = "old"
	signs(t, c, r, "eu", "old")
}
