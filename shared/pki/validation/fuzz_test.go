package validation_test

import (
	"context"
	"testing"
	"time"

	"golang.org/x/crypto/ocsp"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

// seeds are a certificate with every extension that is read, a list and an OCSP response.
func seeds(f *testing.F) (ca *authority, cert, list, answer []byte) {
	ca = newRoot(f, "root")
	cert = ca.ca("ca", everything, mapPolicy(policyID(f, "1.2.3"), policyID(f, "1.2.4"))).cert.Raw
	l := listTemplate(ca.cert)
	forPoint("http://csm.example/1.crl")(l)
	list = ca.rawList(l)
	answer, err := ocsp.CreateResponse(ca.cert, ca.cert,
		ocsp.Response{SerialNumber: ca.cert.SerialNumber, ThisUpdate: now, NextUpdate: now.Add(time.Hour), Certificate: ca.cert}, ca.key)
	if err != nil {
		f.Fatal(err)
	}
	return ca, cert, list, answer
}

func FuzzCertificate(f *testing.F) {
	ca, cert, _, _ := seeds(f)
	f.Add(cert)
	f.Add(ca.cert.Raw)
	root := parse(f, ca.cert)
	f.Fuzz(func(t *testing.T, der []byte) {
		c, err := validation.Parse(der)
		if err != nil {
			return
		}
		// Every certificate that parses must be verifiable, as target and as CA.
		r := validation.Verify(context.Background(),
			validation.Query{Target: c, Chain: append(root, c), Anchors: root, At: now, Host: "n1.example", Purpose: validation.Server})
		if r.Valid == (len(r.Failed()) > 0) {
			t.Errorf("valid = %t with %v", r.Valid, r.Failed())
		}
		validation.Verify(context.Background(),
			validation.Query{Target: root[0], Chain: []*validation.Certificate{c}, Anchors: []*validation.Certificate{c},
				At: now, Strict: true})
		_ = c.String() + c.Serial()
	})
}

func FuzzCRL(f *testing.F) {
	ca, _, list, _ := seeds(f)
	f.Add(list)
	leaf := parse(f, ca.leaf())
	f.Fuzz(func(t *testing.T, der []byte) {
		l, err := validation.ParseCRL(der)
		if err != nil {
			return
		}
		validation.Verify(context.Background(),
			validation.Query{Target: leaf[0], Anchors: parse(t, ca.cert), CRLs: []*validation.CRL{l}, At: now,
				Revocation: validation.RevocationOfAll})
	})
}

func FuzzOCSP(f *testing.F) {
	ca, _, _, answer := seeds(f)
	f.Add(answer)
	leaf := parse(f, ca.leaf())
	f.Fuzz(func(t *testing.T, der []byte) {
		a, err := validation.ParseOCSP(der)
		if err != nil {
			return
		}
		validation.Verify(context.Background(),
			validation.Query{Target: leaf[0], Anchors: parse(t, ca.cert), Answers: []*validation.OCSP{a}, At: now,
				Revocation: validation.RevocationOfAll})
	})
}
