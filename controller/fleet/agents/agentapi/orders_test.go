package agentapi

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/orders"
	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

func TestAnOrderHoldsOnlyTheNamesOfItsNode(t *testing.T) {
	isCA := pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, 19}, Value: []byte{0x30, 3, 1, 1, 0xff}}
	for name, change := range map[string]func(*x509.CertificateRequest){
		"unchanged":       func(*x509.CertificateRequest) {},
		"a further name":  func(r *x509.CertificateRequest) { r.DNSNames = append(r.DNSNames, "www.example") },
		"another name":    func(r *x509.CertificateRequest) { r.DNSNames[0] = "n2.example" },
		"a mail address":  func(r *x509.CertificateRequest) { r.EmailAddresses = []string{"ann@example.net"} },
		"another subject": func(r *x509.CertificateRequest) { r.Subject.CommonName = "www.example" },
		"an organization": func(r *x509.CertificateRequest) { r.Subject.Organization = []string{"admins"} },
		"a hidden common name": func(r *x509.CertificateRequest) {
			commonName := asn1.ObjectIdentifier{2, 5, 4, 3}
			r.Subject.ExtraNames = []pkix.AttributeTypeAndValue{{Type: commonName, Value: "admin"}, {Type: commonName, Value: "n1.example"}}
		},
		"the name as a unit": func(r *x509.CertificateRequest) { r.Subject.OrganizationalUnit = []string{"n1.example"} },
		"an extension":       func(r *x509.CertificateRequest) { r.ExtraExtensions = []pkix.Extension{isCA} },
	} {
		template := &x509.CertificateRequest{Subject: pkix.Name{CommonName: "n1.example"}, DNSNames: []string{"n1.example"}}
		change(template)
		der, err := certificate.CreateRequest(template, signertest.NewKey(t))
		if err != nil {
			t.Fatal(err)
		}
		csr, err := x509.ParseCertificateRequest(der)
		if err != nil {
			t.Fatal(err)
		}

		if got, want := asksExactly(csr, certificate.Names{DNS: []string{"n1.example"}}, nil), name == "unchanged"; got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
}

func TestAnOrderHoldsExactlyTheSubjectOfItsSigner(t *testing.T) {
	names := certificate.Names{DNS: []string{"n1.example"}}
	encode := func(text string) []byte {
		der, err := orders.Settings{Subject: text}.EncodeSubject(names)
		if err != nil {
			t.Fatal(err)
		}
		return der
	}

	for subject, want := range map[string]bool{"O=Acme": true, "": false, "O=Other": false, "O=Acme,OU=admins": false} {
		der, err := certificate.CreateRequest(&x509.CertificateRequest{Subject: pkix.Name{CommonName: "n1.example"},
			RawSubject: encode(subject), DNSNames: names.DNS}, signertest.NewKey(t))
		if err != nil {
			t.Fatal(err)
		}
		csr, err := certificate.ParseTLSRequest(der)
		if err != nil {
			t.Fatal(err)
		}

		if got := asksExactly(csr, names, encode("O=Acme")); got != want {
			t.Errorf("%q: got %t, want %t", subject, got, want)
		}
	}
}
