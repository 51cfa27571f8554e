package issuance_test

import (
	"context"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/shared/pki/algorithm"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func (w *world) person(csr []byte) issuance.Request {
	return issuance.Request{Actor: actor, Tenant: "default", Authority: w.authority, Region: "eu", CSR: csr, FromCSR: true}
}

func told(changes []issuance.Change) string {
	var out []string
	for _, c := range changes {
		out = append(out, c.Field+": "+c.Asked+" -> "+c.Issued)
	}
	return strings.Join(out, "; ")
}

func TestWhatARequestMayPutIntoTheSubjectIsBounded(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	k := key(t, algorithm.P384)
	for _, unit := range []string{strings.Repeat("x", 65), "a\nb", ""} {
		tmpl := &x509.CertificateRequest{SignatureAlgorithm: x509.ECDSAWithSHA384}
		tmpl.Subject.CommonName = "app"
		tmpl.Subject.OrganizationalUnit = []string{unit}
		der, err := x509.CreateCertificateRequest(rand.Reader, tmpl, k)
		must(t, err)
		got, err := w.issuance.Issue(context.Background(), w.person(der))
		must(t, err)
		if got.Record.Subject != "CN=app,O=default" || (len(got.Changes) == 1) != (unit != "") {
			t.Errorf("%q: %s, %s", unit, got.Record.Subject, told(got.Changes))
		}
	}
}

func TestApplicationsGetCertificatesForPostQuantumKeysAndNodesDoNot(t *testing.T) {
	w := newWorld(t, algorithm.P384, issuance.Options{})
	for _, k := range []algorithm.Key{algorithm.MLDSA44, algorithm.MLDSA65, algorithm.MLDSA87, algorithm.SLHDSASHA2128s,
		algorithm.CompositeMLDSA65P384} {
		signer := key(t, k)
		der, err := certificate.CreateRequest(&x509.CertificateRequest{Subject: pkix.Name{CommonName: "app"},
			DNSNames: []string{"app.example"}}, signer)
		must(t, err)
		got, err := w.issuance.Issue(context.Background(), w.person(der))
		if err != nil {
			t.Errorf("%s: %v", k, err)
			continue
		}
		leaf, err := certificate.Parse(got.Leaf())
		must(t, err)
		if !certificate.SameKey(certificate.KeyOf(leaf), signer.Public()) || leaf.KeyUsage != x509.KeyUsageDigitalSignature ||
			got.Record.Algorithm != string(k) || len(got.Changes) != 0 {
			t.Errorf("%s: %v, recorded as %s, changes %s", k, leaf.KeyUsage, got.Record.Algorithm, told(got.Changes))
		}
		r := w.nodeRequest(t, "post-quantum")
		r.CSR, r.Names = der, names(t, []string{"app.example"}, nil)
		_, err = w.issuance.Issue(context.Background(), r)
		wantReason(t, err, "post-quantum-key")
	}
}
