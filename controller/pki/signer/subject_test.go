package signer

import (
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"github.com/cassandra-security-manager/csm/controller/pki/signer/signertest"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

func TestASubjectIsReadAsItsUsualToolsWriteIt(t *testing.T) {
	for text, want := range map[string]string{
		"":                                     "",
		"C=DE,O=Acme":                          "C=DE,O=Acme",
		" O = Acme , C = DE ":                  "C=DE,O=Acme",
		"o=Acme; c=DE":                         "C=DE,O=Acme",
		"/C=DE/O=Acme, Inc./OU=R/D/":           `C=DE,O=Acme\, Inc.,OU=R/D`,
		`C = DE, O = "Acme, Inc.", OU = A + B`: `C=DE,O=Acme\, Inc.,OU=A \+ B`,
		`OU=b,OU=a,S=Bayern,E=pki@acme.test`:   "ST=Bayern,OU=b,OU=a,emailAddress=pki@acme.test",
		`O=M\C3\BCller`:                        "O=Müller",
		"O=Müller":                             "O=Müller",
	} {
		s, err := ParseSubject(text)
		if err != nil || s.String() != want {
			t.Errorf("%q: got %q and the error %v, want %q", text, s, err, want)
		}
		if again, err := ParseSubject(s.String()); err != nil || again.String() != want {
			t.Errorf("%q, read again: got %q and the error %v, want %q", text, again, err, want)
		}
	}
}

func TestAWrongSubjectIsRefusedWithItsCause(t *testing.T) {
	for text, want := range map[string]string{
		"Acme":                              "not a subject",
		"O=Acme, Inc.":                      "not a subject",
		"/Acme":                             "not a subject",
		"CN=db,O=Acme":                      "each node's own name",
		"C=Germany":                         "two capital letters",
		"UID=7":                             "cannot have the part",
		"O=":                                "1 to 64",
		"O=" + strings.Repeat("a", 65):      "1 to 64",
		`O=a\00b`:                           "control character",
		"DC=münchen":                        "not ASCII",
		strings.Repeat("OU=a,", 12) + "O=a": "at most 12",
	} {
		if _, err := ParseSubject(text); !fault.HasReason(err, "bad-subject") || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40q: got %v, want %q", text, err, want)
		}
	}
}

func TestOnlyTheAllowedNamesMayBeAdded(t *testing.T) {
	now, csr := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), request(t)
	root := signertest.NewRoot(t, "Root", now)

	for _, c := range []struct {
		added      string
		allowed    AddedNames
		wantRemedy string
	}{
		{"www.n1.shop.example", nil, "--allow-name 'www.{name}'"},
		{"www.n1.shop.example", AddedNames{"www.{name}"}, ""},
		{"www.n2.shop.example", AddedNames{"www.{name}"}, "--allow-name 'www.n2.shop.example'"},
		{"10.0.0.1", nil, "--allow-name '{address}'"},
		{"10.0.0.1", AddedNames{"{address}"}, ""},
		{"db.shop.example", AddedNames{"DB.shop.example"}, ""},
		{"db.shop.example", AddedNames{"*.shop.example"}, "--allow-name 'db.shop.example'"},
		{"x';reboot;'", nil, "have the CA add no names"},
	} {
		leaf := root.Sign(csr, now, func(leaf *x509.Certificate) { leaf.DNSNames = []string{"n1.shop.example", c.added} })
		var got string
		for _, p := range Check(chain{leaf}, Terms{CSR: csr, Root: root.Certificate, AddedNames: c.allowed, Now: now}).Problems {
			got += p.Remedy
		}
		if !strings.HasSuffix(got, c.wantRemedy) || (got == "") != (c.wantRemedy == "") {
			t.Errorf("%s with %q: got the remedy %q, want %q", c.added, c.allowed, got, c.wantRemedy)
		}
	}
}
